"""Snapshot collectors (`diagnosis.snapshot`) and known issues (`diagnosis.known_issue`) for each category."""
