"""Probes are functions that observe one part of the platform and return the observation as a value.

A probe works from a vantage point (`probes.vantage`), and never asserts, waits for a condition or modifies its
target. Network failures (refused, timed out, reset ...) are returned as values from `probes.outcomes`. If no
observation is possible, a probe raises `probes.outcomes.CannotObserve`.

A `roots` argument or attribute, here and in the code that calls probes, is a PEM file of trusted CAs, or None for the
default CAs (see `probes.pki.authorities`).
"""
