"""The former name of `clusterspec.repository`."""

from clusterspec import aliases

aliases.serve(__name__, "repository")
