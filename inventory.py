"""The former name of `clusterspec.inventory`."""

from clusterspec import aliases

aliases.serve(__name__, "inventory")
