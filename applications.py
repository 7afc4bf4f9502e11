"""The former name of `clusterspec.applications`."""

from clusterspec.compat import imports

imports.serve(__name__, "applications")
