"""Read ``clusterspec-decisions.toml``, which enables and disables rules for a repository.

::

    schema = 1
    enable = ["no-rejected-storage"]   # rules that are off by default; "all" for every one
    disable = ["rwo-means-recreate"]
    exclude = ["vendor/*"]             # files whose findings do not count
    provided = ["Secret shop/*"]       # objects that get into the cluster by other means
"""

import difflib
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.bootstrap.repository import stored
from clusterspec.bootstrap.repository.decision import Decision
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.core.state.formats import Format

FILE_NAME = "clusterspec-decisions.toml"
FORMAT = Format("file of settings")
ALL = "all"
_LISTS = ("enable", "disable", "exclude", "provided")


def disabled_reason(_: Repository) -> str:
    """Return the skip reason of a disabled rule."""
    return f"the rule is switched off; {FILE_NAME} in the repository can enable it"


@dataclass(frozen=True, slots=True)
class Settings:
    """The enabled and disabled rules, and glob patterns of excluded files and externally provided objects."""

    enable: tuple[str, ...] = ()
    disable: tuple[str, ...] = ()
    exclude: tuple[str, ...] = ()
    provided: tuple[str, ...] = ()

    def is_on(self, rule: Decision) -> bool:
        """Whether a rule is checked."""
        is_enabled = not rule.optional or rule.slug in self.enable or ALL in self.enable
        return is_enabled and rule.slug not in self.disable

    def configure_rules(self, rules: Iterable[Decision]) -> tuple[Decision, ...]:
        """Return the rules with these settings applied. Disabled rules remain, but are always skipped."""
        return tuple(map(self._configure_rule, rules))

    def _configure_rule(self, rule: Decision) -> Decision:
        """Apply the settings to one rule. An explicitly enabled rule fails on any violation, even a minor one."""
        if not self.is_on(rule):
            return replace(rule, reads=(), applies=disabled_reason)
        by_default = {rule.slug, ALL}.isdisjoint(self.enable)
        return replace(rule, lenient=by_default, warns=rule.warns and by_default)


def load(path: Path, rules: Collection[str]) -> Settings:
    """Read the settings. Raises ``stored.BadFile``."""
    document = stored.read_versioned_toml(path, FILE_NAME, FORMAT)[0]
    errors = [
        f"the key {key!r} is not known; valid keys are {', '.join(_LISTS)}{stored.suggest_key(key, _LISTS)}"
        for key in document
        if key not in _LISTS
    ]
    for key in _LISTS:
        entries = document.get(key, [])
        if not isinstance(entries, list) or not all(isinstance(entry, str) for entry in entries):
            errors.append(f"{key!r} is not a list of strings")
        elif key == "provided":
            errors += (
                f'{entry!r} in provided must have the form "Secret shop/login"'
                for entry in entries
                if " " not in entry
            )
        elif key != "exclude":
            errors += report_unknown_rules(
                [entry for entry in entries if (key, entry) != ("enable", ALL)], rules
            )
    if errors:
        raise stored.BadFile("\n".join(f"{FILE_NAME}: {error}" for error in errors))
    return Settings(**{key: tuple(value) for key, value in document.items()})


def report_unknown_rules(names: Iterable[str], rules: Collection[str]) -> Iterator[str]:
    """Yield an error message for each unknown rule name."""
    for name in names:
        if name not in rules:
            similar = difflib.get_close_matches(name, rules, n=1)
            yield f"there is no rule {name!r}" + (f"; did you mean {similar[0]}?" if similar else "")
