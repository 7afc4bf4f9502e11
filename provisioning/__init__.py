"""Build the cluster that an inventory file describes, or connect to it if it already exists."""

from clusterspec.compat import imports

# Keep this package importable under its former top-level name.
imports.serve(__name__, "provisioning")
