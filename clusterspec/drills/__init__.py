"""Restore drills: a backup is restored into a scenario's namespace, and the application is asked on the copy.

`drill.Drill` joins the parts. `restorers` chooses how a backup is read; `site.Site` is all that they may change.
"""
