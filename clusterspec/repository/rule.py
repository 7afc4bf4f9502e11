"""Rules and their findings; ``discover`` loads all modules of ``rules/``."""

from __future__ import annotations

import importlib
import pkgutil
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import cache

from clusterspec.repository import rules as rules_room
from clusterspec.repository.repository import Repository
from clusterspec.repository.values import Place


@dataclass(frozen=True, slots=True, order=True)
class Finding:
    """A violation: its place and object, what was found, and what would satisfy the decision.

    ``object`` is a short stable name ("Deployment default/web", "Kustomization flux-system/vault"): waivers use it.
    ``aspect`` names the requirement that is violated, where a rule has several with different causes.
    """

    place: Place
    object: str
    found: str
    would_satisfy: str
    aspect: str = ""

    def __str__(self) -> str:
        return f"{self.place}: {self.object}: {self.found}; {self.would_satisfy} would satisfy"


@dataclass(frozen=True, slots=True, order=True)
class Unsure:
    """An object that a rule cannot judge, because the files leave a value open."""

    place: Place
    object: str
    why: str

    def __str__(self) -> str:
        return f"{self.place}: {self.object}: {self.why}"


def applies_always(_: Repository) -> str:
    """The rule applies to every repository."""
    return ""


@dataclass(frozen=True, slots=True)
class Rule:
    """The check of one decision.

    Its scenario in ``features/decisions/repository/`` has the decision and the reason. ``incident`` is the slug of the
    incident that it prevents. ``reads``: the kinds of files (``values.KINDS``) that it needs. ``applies`` returns why
    the rule does not apply ("no Flux Kustomization here"), or "". ``check`` yields every violation.
    """

    slug: str
    check: Callable[[Repository], Iterable[Finding | Unsure]]
    reads: tuple[str, ...] = ("yaml", "rendered")
    incident: str = ""
    applies: Callable[[Repository], str] = applies_always


@cache
def discover() -> Mapping[str, Rule]:
    """All rules by slug, in the order of their files. Raises ``ValueError`` for a module without its rule."""
    found: dict[str, Rule] = {}
    for module in pkgutil.iter_modules(rules_room.__path__):
        if module.name.startswith("_"):
            continue
        rule = getattr(importlib.import_module(f"{rules_room.__name__}.{module.name}"), "RULE", None)
        slug = module.name.replace("_", "-")
        if not isinstance(rule, Rule) or rule.slug != slug:
            raise ValueError(f"repository/rules/{module.name}.py holds no RULE with the slug {slug}")
        found[rule.slug] = rule
    return found
