"""The former name of `clusterspec.faults`."""

from clusterspec import aliases

aliases.serve(__name__, "faults")
