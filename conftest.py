"""Registers the project's plugin, and with it the fixtures and the shared steps."""

pytest_plugins = ["clusterspec.plugin"]
collect_ignore = ["clusterspec"]  # it links to steps/
