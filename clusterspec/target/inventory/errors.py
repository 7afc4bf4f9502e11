"""The errors of an inventory, reported all at once: file, key, value found and values allowed."""

from collections.abc import Iterable
from dataclasses import dataclass

from clusterspec.core.redaction import names
from clusterspec.core.text import pluralize
from clusterspec.target.inventory.problem import UserError

_PRIVATE_SECTION = "credentials"
MISSING_KEY_PREFIX = "the inventory has no "
"""The prefix of every message about an omitted section or key."""
_MAX_VALUE_LENGTH = 60
_MAX_PRINTED_NUMBER = 10**18
"""Larger numbers are not printed, because Python cannot format integers of more than 4300 digits."""


@dataclass(frozen=True, slots=True, order=True)
class InventoryError:
    """A validation error in an inventory file.

    `key` is empty if the error concerns the whole file. `found` and `allowed` describe the actual and allowed
    values.
    """

    file: str
    key: str
    found: str
    allowed: str

    def __str__(self) -> str:
        location = f"{self.file}: {self.key}" if self.key else self.file
        return f"{location}: found {self.found}; allowed: {self.allowed}"


class InventoryErrors(UserError):
    """Every error of one inventory, in the order of the file's sections."""

    def __init__(self, errors: Iterable[InventoryError]) -> None:
        self.errors = tuple(errors)
        super().__init__(
            f"the inventory has {pluralize(len(self.errors), 'error')}",
            "correct the listed keys; inventories/README.md explains every key",
        )

    def __str__(self) -> str:
        return "\n".join([f"{self.says}:", *(f"  {error}" for error in self.errors)])


class LeftOut(LookupError):
    """Raised on access to a part that the inventory omits, such as "[dns]" or "second worker"."""

    def __init__(self, what: str) -> None:
        super().__init__(f"{MISSING_KEY_PREFIX}{what}")


def looks_secret(key: str) -> bool:
    """Whether a key's name suggests that its value is a secret."""
    return names.is_credential(key, anywhere=True)


def format_value(key: str, raw: object) -> str:
    """Format a value for an error: truncated, or reduced to its type if it may be a secret."""
    if names.may_be_secret(key) or key.partition(".")[0] == _PRIVATE_SECTION:
        return f"{_describe_type(raw)} (not shown)"
    if isinstance(raw, str) and "@" in raw:
        return "a string with an @ (not shown)"  # as in user:password@host
    if isinstance(raw, str):
        clipped = raw if len(raw) <= _MAX_VALUE_LENGTH else raw[:_MAX_VALUE_LENGTH] + "…"
        return f'"{clipped}"' if raw else "an empty string"
    if isinstance(raw, bool):
        return str(raw).lower()
    if isinstance(raw, int | float):
        return "a huge number" if abs(raw) >= _MAX_PRINTED_NUMBER else str(raw)
    return _describe_type(raw)


def _describe_type(raw: object) -> str:
    return next((name for kind, name in _TYPES if isinstance(raw, kind)), "a date or time")


_TYPES: tuple[tuple[type[object], str], ...] = (
    # A boolean is also an int in Python, so it comes first.
    (bool, "a boolean"),
    (int, "a number"),
    (float, "a number"),
    (str, "a string"),
    (list, "a list"),
    (dict, "a table"),
)
