"""pytest plugins that run the specification: options, scheduling, verdicts and scenario records.

The `fixtures` package builds on this one.
"""
