"""Finds the PVCs and databases of a cluster, their backups, and problems with those backups.

`tools.toml` describes each backup tool's fields. `plans` reads them into `Backup` objects, which hold the configured
sources and the evidence of completed backups. `data` decides which evidence counts, `problems` reports findings, and
`table` builds the overview. A plan is the object that configures a backup, such as a Velero Schedule or a CronJob, and
a run is one execution of a plan. A dataset is a PVC, a database or an inline volume.
"""
