"""General rules for any object.

This package defines `Finding`, `Rule` and the catalogue of all rules.
"""
