"""The former name of `clusterspec.discovery`."""

from clusterspec.compat import imports

imports.serve(__name__, "discovery")
