"""Installs the nights of a cluster, as a timer of systemd or as a CronJob."""
