"""The former name of `clusterspec.diagnosis`."""

from clusterspec import aliases

aliases.serve(__name__, "diagnosis")
