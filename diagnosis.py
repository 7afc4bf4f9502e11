"""The former name of `clusterspec.diagnosis`."""

from clusterspec.compat import imports

imports.serve(__name__, "diagnosis")
