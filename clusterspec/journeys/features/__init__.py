"""Parses feature files, and generates the example rows that come from the inventory."""
