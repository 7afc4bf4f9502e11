"""The registry of application adapters, keyed by their names in the inventory."""

import ast
import importlib
import re
from collections.abc import Iterator, Mapping
from pathlib import Path

from clusterspec.probes import products
lazy from clusterspec.probes.products.application import Application

_LITERAL_COOKIES = re.compile(r'\bcookies=(\((?:\s*"[^"]+",?)+\s*\)),')


class _Adapters(Mapping[str, "Application"]):
    """Imports an adapter when it is first used."""

    def __getitem__(self, name: str) -> Application:
        if name not in self:
            raise KeyError(name)
        return importlib.import_module(f"{products.__name__}.{name}").APPLICATION

    def __contains__(self, name: object) -> bool:
        return name in products.NAMES

    def __iter__(self) -> Iterator[str]:
        return iter(products.NAMES)

    def __len__(self) -> int:
        return len(products.NAMES)


APPLICATIONS: Mapping[str, Application] = _Adapters()


def list_session_cookies() -> list[str]:  # pyright: ignore[reportUnusedFunction]
    """Return the `cookies` of all adapters. Every run redacts them, so they are read without the slow imports."""
    cookies: list[str] = []
    for name in products.NAMES:
        source = Path(__file__).with_name(name).joinpath("__init__.py").read_text(encoding="utf-8")
        if literal := _LITERAL_COOKIES.search(source):
            cookies += ast.literal_eval(literal[1])
        elif "cookies" in source:
            cookies += APPLICATIONS[name].cookies
    return cookies
