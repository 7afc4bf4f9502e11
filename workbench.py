"""The former name of `clusterspec.resources`."""

from clusterspec.compat import imports

imports.serve(__name__, "workbench")
