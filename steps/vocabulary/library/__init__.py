"""The step library for users' own applications. Each module is loaded as a pytest plugin; see docs/steps.md."""
