"""Check a cluster's published hosts as an anonymous visitor, and trace any failures."""
