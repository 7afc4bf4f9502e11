"""Makes this folder a clusterspec suite."""  # noqa: INP001

pytest_plugins = ["clusterspec.plugin"]
