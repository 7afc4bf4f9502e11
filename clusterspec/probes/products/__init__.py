"""Adapters for the applications that use SSO. Each subpackage is discovered by its name."""

import pkgutil

NAMES = tuple(sorted(module.name for module in pkgutil.iter_modules(__path__) if module.ispkg))
"""The subpackage names, which are also the keys of the inventory's ``[relying_parties]`` table."""
