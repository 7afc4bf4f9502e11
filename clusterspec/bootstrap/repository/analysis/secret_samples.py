"""Recognise values that look like secrets but protect nothing: samples, placeholders and chart defaults."""

import re
from typing import Any

from clusterspec.bootstrap.repository.analysis.words import is_off
from clusterspec.bootstrap.repository.reading.paths import file_name_of
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation
from clusterspec.core.jsonobjects import walk_values
from clusterspec.core.redaction import names

_NAMED_AS_SAMPLE = re.compile(r"(?:^|[._-])(?:dist|example|sample|template|tmpl|tpl)[._-]", re.IGNORECASE)
_FILLER = re.compile(
    r"(?:un|not?[-_ ]?)(?:used|needed|required|set|key)(?:[-_ ][a-z_ -]+)?"
    r"|n/?a|none|null|empty|ignored|disabled|0?123456789abcdef.*",
    re.IGNORECASE,
)
CHANGE_ME_PATTERN = re.compile(
    r".*change.?(?:me|this).*|(?:my[a-z_-]*)?(?:password|secret|token)", re.IGNORECASE
)
"""Matches placeholders such as "changeme"."""
_ALLOWLIST_COMMENT = re.compile(r"#\s*(?:pragma: allowlist secret|gitleaks:allow|trufflehog:ignore|ggignore)")
_PEM = re.compile(r"-----BEGIN [A-Z ]+-----(.*?)(?:-----END|\Z)", re.DOTALL)
_BASE64_LINE = re.compile(r"[A-Za-z0-9+/]{40}")
_COMMENT = re.compile(r"[ \t]*(?:#|//)\s.*|\s*")
_WORDS = re.compile(r"[A-Za-z][a-z]*+(?:[-_ A-Z][a-z]{2,}+)*+(?:123(?:456?|4)?)?")
_ORDINARY_VALUE = re.compile(
    r"[A-Za-z]{1,15}(?:[-_/., :]{1,2}[A-Za-z]{1,15})*|[\d.:/, ]{1,20}[A-Za-z]{0,2}|(?:/[\w.-]+)+/?"
)
"""Matches an ordinary configuration value: words, a number with a unit, an address or a path."""
_MIN_EMPTY_VALUES_IN_COPY = 20


def is_named_as_sample(file: str) -> bool:
    """Whether a file name marks the file as an example or template."""
    return bool(_NAMED_AS_SAMPLE.search(file_name_of(file)))


def is_allowed(repo: Repository, place: FileLocation) -> bool:
    """Whether a line has a secret scanner's allowlist comment."""
    lines = repo.once(f"lines of {place.file}", lambda: (repo.files.read_lossy(place.file) or "").split("\n"))
    return any(map(_ALLOWLIST_COMMENT.search, lines[place.line - 1 : place.line]))


def is_setting(key: str, value: str) -> bool:
    """Whether an entry of a Secret is ordinary configuration rather than a credential.

    Such entries are common when a pod loads all its environment variables from one Secret.
    """
    may_be_secret = names.is_secret_parameter(key) or key.lower().endswith(("code", "value"))
    return not may_be_secret and bool(_ORDINARY_VALUE.fullmatch(value.strip()))


def is_filler(value: str) -> bool:
    """Whether a value is a filler such as "unused", only comments, or PEM markers without a key."""
    if pem_block := _PEM.search(value):
        return not _BASE64_LINE.search(pem_block[1])
    return bool(_FILLER.fullmatch(value.strip())) or all(map(_COMMENT.fullmatch, value.splitlines()))


def _is_copy_of_defaults(values: Any) -> bool:
    """Whether Helm values were copied from the chart's values.yaml, as many empty settings suggest."""
    return sum(value in ("", [], {}) for _, value in walk_values(values)) >= _MIN_EMPTY_VALUES_IN_COPY


def is_default(values: Any, path: tuple[str | int, ...], value: str) -> bool:
    """Whether a value looks like a chart default: plain words, in copied defaults or a disabled section."""
    return bool(_WORDS.fullmatch(value)) and (is_off(values, path) or _is_copy_of_defaults(values))
