"""The former name of `clusterspec.faults`."""

from clusterspec.compat import imports

imports.serve(__name__, "faults")
