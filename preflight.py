"""The former name of `clusterspec.preflight`."""

from clusterspec.compat import imports

imports.serve(__name__, "preflight")
