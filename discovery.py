"""The former name of `clusterspec.discovery`."""

from clusterspec import aliases

aliases.serve(__name__, "discovery")
