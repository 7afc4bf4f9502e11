"""Build a target from an inventory, or attach to it."""

from clusterspec.compat import imports

imports.serve(__name__, "provisioning")
