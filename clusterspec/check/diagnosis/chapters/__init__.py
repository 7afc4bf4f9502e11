"""Snapshot collectors (`diagnosis.snapshot`) and known issues (`diagnosis.known_issue`) for each category.

For example, the module `dns` collects the state of DNS after a scenario fails, and `dns_issues` defines the known
issues that are matched against that state.
"""
