"""The former name of `clusterspec.preflight`."""

from clusterspec import aliases

aliases.serve(__name__, "preflight")
