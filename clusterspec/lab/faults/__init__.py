"""Fault injection: break a target cluster in a defined way, then restore it.

The target is the cluster under test. A fault (`faults.fault`) is a deliberate defect in the target. Fault-injection
tests use faults to verify that the scenarios fail when they should, and report the correct root cause.
"""
