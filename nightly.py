"""The former name of `clusterspec.nightly`."""

from clusterspec import aliases

aliases.serve(__name__, "nightly")
