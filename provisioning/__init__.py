"""Build a target from an inventory, or attach to it."""

from clusterspec import aliases

aliases.serve(__name__, "provisioning")
