"""Benchmarks of lab builds, logins, repository checks, zone transfers and websites."""
