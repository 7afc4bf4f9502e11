"""Snapshot collectors (`diagnosis.snapshot`) and known issues (`diagnosis.known_issue`) for each category.

A category ("chapter") is a group of features, such as DNS. The module `dns` collects the state of DNS after a
scenario fails, and `dns_issues` defines the known causes that are matched against that state.
"""
