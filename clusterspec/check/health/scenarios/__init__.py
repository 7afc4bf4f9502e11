"""The health scenarios that evaluate a snapshot, and the findings that each one reports."""
