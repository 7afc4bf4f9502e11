"""The applications that users sign in to at the identity provider: one folder each, found by its name."""

import pkgutil

NAMES = tuple(sorted(each.name for each in pkgutil.iter_modules(__path__) if each.ispkg))
"""Their folders, which are also their names in the inventory's ``[relying_parties]``."""
