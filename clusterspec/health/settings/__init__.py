"""What the owner says of a cluster: what is expected, accepted or switched off."""
