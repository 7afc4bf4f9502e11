"""Steps shared by several features. Each module covers one topic and is loaded as a pytest plugin.

PYTEST_DONT_REWRITE: this file has no assertion, and may be imported before pytest starts.
"""
