"""Finds the PVCs and databases of a cluster, their backups, and problems with those backups.

`tools.toml` describes each backup tool's fields. `plans` reads them into `Backup` objects, which hold the configured
sources and the evidence of completed backups. `data` decides which evidence counts, `problems` reports findings, and
`table` builds the overview.
"""
