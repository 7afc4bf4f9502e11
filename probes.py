"""The former name of `clusterspec.probes`."""

from clusterspec.compat import imports

imports.serve(__name__, "probes")
