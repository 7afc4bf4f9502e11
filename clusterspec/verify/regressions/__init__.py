"""Regressions: endpoints and monitoring data that worked in an earlier run, and errors that are new."""
