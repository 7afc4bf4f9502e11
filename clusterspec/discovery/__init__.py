"""Drafts an inventory from what a running cluster contains. It reads, and changes nothing."""
