"""The former name of `clusterspec.nightly`."""

from clusterspec.compat import imports

imports.serve(__name__, "nightly")
