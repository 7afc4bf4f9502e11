"""Step definitions for `features/`: one module per feature, in which each step is a short call to a probe.

PYTEST_DONT_REWRITE: this module has no assertions, and the rule catalogue may import it before pytest runs.
"""
