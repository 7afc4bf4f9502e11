"""The lab's bootstrap units: one file per unit, one folder per layer.

A unit is one bootstrap step, with its dependencies and a readiness check (its gate).
"""
