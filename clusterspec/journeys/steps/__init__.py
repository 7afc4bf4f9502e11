"""The step library for users' own applications. Each module is loaded as a pytest plugin.

docs/journeys/steps.md lists the steps. PYTEST_DONT_REWRITE: this file has no assertion, and may be imported before
pytest starts.
"""
