"""The former name of `clusterspec.resources`."""

from clusterspec import aliases

aliases.serve(__name__, "workbench")
