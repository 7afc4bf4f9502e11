"""The former name of `clusterspec.workbench`."""

from clusterspec import aliases

aliases.serve(__name__, "workbench")
