"""The former name of `clusterspec.applications`."""

from clusterspec import aliases

aliases.serve(__name__, "applications")
