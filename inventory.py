"""The former name of `clusterspec.inventory`."""

from clusterspec.compat import imports

imports.serve(__name__, "inventory")
