"""A second platform, which shares no convention with the first."""
