"""The former name of `clusterspec.repository`."""

from clusterspec.compat import imports

imports.serve(__name__, "repository")
