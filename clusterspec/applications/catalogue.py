"""The registry of application adapters, keyed by their names in the inventory."""

from __future__ import annotations

import importlib
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from clusterspec import applications

if TYPE_CHECKING:
    from clusterspec.applications.application import Application


class _Adapters(Mapping[str, "Application"]):
    """Imports an adapter when it is first used."""

    def __getitem__(self, name: str) -> Application:
        if name not in self:
            raise KeyError(name)
        return importlib.import_module(f"{applications.__name__}.{name}").APPLICATION

    def __contains__(self, name: object) -> bool:
        return name in applications.NAMES

    def __iter__(self) -> Iterator[str]:
        return iter(applications.NAMES)

    def __len__(self) -> int:
        return len(applications.NAMES)


APPLICATIONS: Mapping[str, Application] = _Adapters()
