"""All rules, found where they are declared: ``NAME = Rule(…)`` at the top of any module of the package.

The sources are searched before they are imported. So no list names them, and the look-up of one reason does not load
every probe.
"""

from __future__ import annotations

import importlib
import os
import re
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path

from clusterspec import paths
from clusterspec.findings.rule import Rule

_DECLARATION = re.compile(r"^([A-Z][A-Z0-9_]*) = Rule\(", re.MULTILINE)
_IMPORT = b"from clusterspec.findings.rule import "
_WITHOUT_RULES = frozenset({"__pycache__", "deploy", "features", "out", "platform", "provisioning"})


@cache
def _sources() -> Mapping[str, str]:
    """The text of each module that declares a rule."""
    sources: dict[str, str] = {}
    for folder, folders, files in os.walk(paths.PACKAGE, followlinks=True):
        folders[:] = (name for name in folders if name not in _WITHOUT_RULES)
        for file in (Path(folder, name) for name in files if name.endswith(".py")):
            if _IMPORT in (source := file.read_bytes()) and _DECLARATION.search(text := source.decode()):
                sources[".".join(file.relative_to(paths.PACKAGE.parent).with_suffix("").parts)] = text
    return dict(sorted(sources.items()))


def _declared_in(module: str) -> Iterator[Rule]:
    names = vars(importlib.import_module(module))
    return (names[name] for name in _DECLARATION.findall(_sources()[module]))


@cache
def by_topic(package: str = "clusterspec") -> Mapping[str, tuple[Rule, ...]]:
    """Return the rules of each folder in a package, under the first line of the folder's docstring."""
    topics: dict[str, tuple[Rule, ...]] = {}
    for module in (module for module in _sources() if module.startswith(f"{package}.")):
        folder = importlib.import_module(module.rpartition(".")[0])
        title = (folder.__doc__ or folder.__name__).splitlines()[0].removesuffix(".")
        topics[title] = (*topics.get(title, ()), *_declared_in(module))
    return topics


@cache
def all_rules(package: str = "clusterspec") -> Mapping[str, Rule]:
    """Return the rules in a package by their reason. Raises ValueError if two have the same."""
    catalogue: dict[str, Rule] = {}
    for rule in (rule for topic in by_topic(package).values() for rule in topic):
        if catalogue.setdefault(rule.reason, rule) is not rule:
            raise ValueError(f"two rules have the reason {rule.reason}")
    return catalogue


@cache
def rule_of(reason: str) -> Rule | None:
    """Return the rule whose findings have this reason, if it is known to any."""
    naming = (module for module, text in _sources().items() if f'"{reason}"' in text)
    rules = [rule for module in naming for rule in _declared_in(module)]
    return next((rule for rule in rules if rule.reason == reason), None) or next(
        (rule for rule in rules if reason in rule.own_reasons), None
    )
