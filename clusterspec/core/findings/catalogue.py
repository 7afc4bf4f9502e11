"""Discovers all rules from their top-level declarations: ``NAME = Rule("Reason", …)``.

The source files are scanned as text, and a module is imported only when one of its rules is requested. No central
list is needed, and `clusterspec check` can look up a reason without loading probes or steps.
"""

import importlib
import os
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from clusterspec.core import paths
from clusterspec.core.findings import slugs
from clusterspec.core.findings.rule import Rule

SNAPSHOT_PACKAGES = ("core/findings", "check/health")
"""The packages whose rules need only a snapshot, and no request or step."""
PACKAGES = (
    *SNAPSHOT_PACKAGES,
    *(
        "check/diagnosis",
        "check/tracing",
        "check/websites",
        "verify/regressions",
        "verify/changes",
        "reports",
    ),
    *("probes", "target/resources", "journeys", "runner"),
)
"""All packages that may declare rules, in the order of the manual."""
_DECLARATION = re.compile(r'^(_?[A-Z][A-Z0-9_]*) = Rule\(\s*"(\w+)".*\n(?: .*\n)*', re.MULTILINE)
_STEP_RULES = "clusterspec.journeys.rules"
"""In this package, each module is a topic of its own."""
_TITLE_END = re.compile(r"[:.](?:\s|$)")


@dataclass(frozen=True, slots=True)
class _Declaration:
    """A rule declaration in a source file: the module, the constant's name, the reason and the source text."""

    module: str
    name: str
    reason: str
    source: str

    def rule(self) -> Rule:
        return getattr(importlib.import_module(self.module), self.name)


@cache
def _scan_package(package: str) -> tuple[_Declaration, ...]:
    declarations: list[_Declaration] = []
    for folder, folders, files in os.walk(paths.PACKAGE / package):
        folders[:] = sorted(name for name in folders if Path(folder, name, "__init__.py").is_file())
        for file in (Path(folder, name) for name in sorted(files) if name.endswith(".py")):
            if b" = Rule(" in (source := file.read_bytes()):
                module = ".".join(file.relative_to(paths.PACKAGE.parent).with_suffix("").parts)
                matches = _DECLARATION.finditer(source.decode())
                declarations += (_Declaration(module, match[1], match[2], match[0]) for match in matches)
    return tuple(declarations)


def _iter_declarations(packages: Iterable[str] = PACKAGES) -> Iterator[_Declaration]:
    return (declaration for package in packages for declaration in _scan_package(package))


def list_reasons() -> list[str]:
    """Return the reason of every rule, without importing any rule's module."""
    return [declaration.reason for declaration in _iter_declarations()]


@cache
def all_rules() -> Mapping[str, Rule]:
    """Return all rules, keyed by reason. Raises ValueError if two rules share a reason."""
    by_reason: dict[str, _Declaration] = {}
    for declaration in _iter_declarations():
        if (other := by_reason.setdefault(declaration.reason, declaration)) is not declaration:
            raise ValueError(f"{other.module} and {declaration.module} both declare {declaration.reason}")
    return {reason: declaration.rule() for reason, declaration in by_reason.items()}


@cache
def load_snapshot_rules() -> Mapping[str, Rule]:
    """Return the rules that need only a snapshot, keyed by reason."""
    return {declaration.reason: declaration.rule() for declaration in _iter_declarations(SNAPSHOT_PACKAGES)}


def group_rules_by_topic(packages: Iterable[str] = PACKAGES) -> dict[str, tuple[Rule, ...]]:
    """Group the rules by package. The title is the package docstring up to the first colon or full stop."""
    topics: dict[str, tuple[Rule, ...]] = {}
    for declaration in _iter_declarations(packages):
        package = declaration.module.rpartition(".")[0]
        topic = importlib.import_module(declaration.module if package == _STEP_RULES else package)
        title = _TITLE_END.split(topic.__doc__ or topic.__name__)[0]
        topics[title] = (*topics.get(title, ()), declaration.rule())
    return topics


@cache
def find_rule(reason: str) -> Rule | None:
    """Return the rule that is named `reason`, or None if no rule reports that reason.

    A snapshot rule also matches if `reason` is in its `own_reasons`, the reasons that it passes on from
    Kubernetes or another product.
    """
    for declaration in _iter_declarations():
        if declaration.reason == reason:
            return declaration.rule()
    candidates = (declaration.rule() for declaration in _find_mentions(reason, SNAPSHOT_PACKAGES))
    return next((rule for rule in candidates if reason in rule.own_reasons), None)


def find_rule_by_slug(slug: str) -> Rule | None:
    """Return the rule of a known issue; None for a repository check or an unknown slug."""
    return find_rule(slugs.RULE_NAMES[slug]) if slug in slugs.RULE_NAMES else None


def list_names(reason: str, rule: Rule | None = None, slug: str = "") -> set[str]:
    """Return every name by which ``--disable`` and ``[[accepted]]`` can refer to a finding."""
    rule_name = rule.reason if rule else slugs.format_reason(reason)
    former = rule.former_reasons if rule else list_former_reasons(rule_name)
    return {reason, slug, rule_name, slugs.ALIASES.get(rule_name, ""), *former} - {""}


def list_repository_checks() -> list[str]:
    """Return the names of the repository checks, each of which is named after its module."""
    return [file.stem.replace("_", "-") for file in list_repository_check_files()]


def list_repository_check_files() -> list[Path]:
    """Return the module of each repository check, sorted by name."""
    files = (paths.PACKAGE / "bootstrap/repository/rules").glob("*/[a-z]*.py")
    return sorted(files, key=lambda file: file.name)


def list_former_reasons(reason: str) -> tuple[str, ...]:
    """Return the names that earlier releases used for a reason."""
    renamed = (declaration for declaration in _iter_declarations() if "former_reasons" in declaration.source)
    return next((candidate.rule().former_reasons for candidate in renamed if candidate.reason == reason), ())


def find_rules_by_name(word: str) -> list[Rule]:
    """Return the rules that report or used to report a reason, ignoring case. An exact name comes first."""
    word = word.lower()
    rules = (declaration.rule() for declaration in _find_mentions(word, PACKAGES))
    matches = (rule for rule in rules if word in map(str.lower, rule.names))
    return sorted(matches, key=lambda rule: rule.reason.lower() != word)


def _find_mentions(word: str, packages: Iterable[str]) -> Iterator[_Declaration]:
    literal = f'"{word.lower()}"'
    return (
        declaration for declaration in _iter_declarations(packages) if literal in declaration.source.lower()
    )
