"""Types for repository rules and their findings. ``discover`` loads the rules from ``rules/``.

A rule is called a ``Decision``, because it enforces a design decision; ``clusterspec decisions`` runs the rules. A
rule is "enabled by name" when the user lists it explicitly instead of relying on the defaults.
"""

import importlib
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from functools import cache

from clusterspec.bootstrap.repository import rules as rules_package
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, UnreadFile
from clusterspec.core.findings.catalogue import list_repository_check_files

FLUX_API_PATTERN = "kustomize.toolkit.fluxcd.io/v"


@dataclass(frozen=True, slots=True, order=True)
class Violation:
    """A rule violation in a repository.

    Attributes:
        object: A short, stable name such as "Deployment default/web". Waivers and baselines match on it.
        found: The observation. Baselines store a hash of this text; see ``baseline`` before rewording it.
        would_satisfy: The expected state, as a noun phrase.
        aspect: The violated requirement, if the rule has several with different causes.
        cause: Violations with the same cause share a fix and are listed as one.
        unread: Input that is unreadable because of this violation. Only one of the two is listed, and
            accepting the unreadable input accepts both.
        minor: The violation is mostly harmless, and counts only if its rule is enabled by name.
        habit: A repository-wide practice, such as unpinned images. Many cases of it are listed as one.
        note: The finding is only information. It never affects the verdict, and needs no waiver.
    """

    place: FileLocation
    object: str
    found: str
    would_satisfy: str
    aspect: str = ""
    cause: str = field(default="", compare=False)
    unread: UnreadFile | None = field(default=None, compare=False, repr=False)
    minor: bool = field(default=False, compare=False)
    habit: str = field(default="", compare=False)
    note: bool = field(default=False, compare=False)

    def __str__(self) -> str:
        return f"{self.place}: {self.object}: {self.found}; expected: {self.would_satisfy}"


@dataclass(frozen=True, slots=True, order=True)
class Undetermined:
    """An object that a rule cannot check, because the files do not determine a value.

    Attributes:
        why: The reason why the object cannot be checked.
        cause: Entries with the same cause are listed as one.
        minor: Whether the entry counts only if its rule is enabled by name.
        outside: Whether the object is out of the rule's scope. It is then counted, but does not affect the verdict.

    """

    place: FileLocation
    object: str
    why: str
    cause: str = field(default="", compare=False)
    minor: bool = field(default=False, compare=False)
    outside: bool = field(default=False, compare=False)

    def __str__(self) -> str:
        return f"{self.place}: {self.object}: {self.why}"


def applies_always(_: Repository) -> str:
    """Return "", meaning that there is no reason to skip the rule. This is the default for ``Decision.applies``."""
    return ""


@dataclass(frozen=True, slots=True)
class Decision:
    """A repository rule. Its scenario in ``features/decisions/repository/`` gives the title and rationale.

    Attributes:
        slug: The rule name.
        check: Yields every violation.
        reads: The kinds of files (``values.KINDS``) that the rule needs.
        incident: The slug of the incident that the rule prevents.
        applies: Returns why the rule does not apply ("no Flux Kustomization here"), or "".
        signs: A regex that is searched for in the raw text of files that could not be parsed or rendered. A match
            means that the file could hide a violation. The empty default matches every file.
        of_flux: The rule checks only objects that Flux applies.
        optional: Disabled by default, because it is platform-specific or most owners ignore its findings.
        lenient: Minor violations are omitted.
        only_where_read: The rule covers a reference only if everything that could define it was read.
            ``Undetermined`` results do not affect the verdict.
        warns: The rule's precision on held-out repositories was under 90%. Violations are warnings, unless
            the rule is enabled by name or the change under review introduced them.
        ignores: Returns whether unread input that has the ``signs`` still cannot hide a violation.
    """

    slug: str
    check: Callable[[Repository], Iterable[Violation | Undetermined]]
    reads: tuple[str, ...] = ("yaml", "rendered")
    incident: str = ""
    applies: Callable[[Repository], str] = applies_always
    signs: str = ""
    of_flux: bool = False
    optional: bool = False
    lenient: bool = False
    only_where_read: bool = False
    warns: bool = False
    ignores: Callable[[Repository, UnreadFile], bool] | None = None

    def is_hidden_by(self, unread: UnreadFile) -> bool:
        """Whether unreadable input could hide a violation. Its ``text`` is "" if it cannot, and None if unknown."""
        if unread.kind not in self.reads or unread.text == "":
            return False
        # For a Flux rule, input that may define a Kustomization always counts; other input only if Flux applies it.
        if self.of_flux and (FLUX_API_PATTERN in unread.text if unread.text else unread.kind == "yaml"):
            return True
        if self.of_flux and (unread.elsewhere or not unread.renderer):
            return False
        return unread.text is None or bool(re.search(self.signs, unread.text))


def build_kind_pattern(*names: str) -> str:
    """Return a ``signs`` pattern that matches manifests of these kinds."""
    return rf"\bkind\W{{1,12}}(?:{'|'.join(names)})\b"


@cache
def discover() -> Mapping[str, Decision]:
    """All rules by slug, in the order of their files. Raises ``ValueError`` for a module without its rule."""
    rules: dict[str, Decision] = {}
    for file in list_repository_check_files():
        module = importlib.import_module(f"{rules_package.__name__}.{file.parent.name}.{file.stem}")
        rule, slug = getattr(module, "DECISION", None), file.stem.replace("_", "-")
        if not isinstance(rule, Decision) or rule.slug != slug:
            raise ValueError(f"{file} holds no DECISION with the slug {slug}")
        rules[rule.slug] = rule
    return rules
