"""Restore tests: restore a backup into a scenario's namespace and query the application on the restored data.

A restore test is called a "drill" in identifiers and in the inventory.
`drill.RestoreTest` coordinates a test, `restorers` selects the restore method, and `site.RestoreNamespace` makes all
cluster changes. In this package, "copy" means the restored data and "original" means the production data.
"""
