"""Metrics, alerts, logs, traces and dashboards."""
