"""Probes observe one part of the platform from one vantage point and return the observation as a value.

A probe never asserts, waits for a condition or modifies its target. Network failures (refused, timed out, reset ...)
are returned as values from `probes.outcomes`. If no observation is possible, a probe raises
`probes.outcomes.CannotObserve`.
"""
