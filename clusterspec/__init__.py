"""The executable specification of a self-hosted Kubernetes platform."""

from clusterspec.compat import imports

imports.install()
