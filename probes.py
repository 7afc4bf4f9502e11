"""The former name of `clusterspec.probes`."""

from clusterspec import aliases

aliases.serve(__name__, "probes")
