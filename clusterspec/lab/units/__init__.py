"""The lab's bootstrap units: one file per unit, one folder per layer.

Each module defines a `target.graph.Unit` as `UNIT`, or several as `UNITS`.
"""
