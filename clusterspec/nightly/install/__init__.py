"""Schedules nightly runs with a systemd timer or a Kubernetes CronJob."""
