"""Applies the rule of `page_secrets` to a Playwright trace, which holds copies of the pages."""

import io
import re
import zipfile
from pathlib import PurePosixPath
from typing import override

from clusterspec.core.redaction import excerpts, traces
from clusterspec.core.redaction.redactor import Redactor

_OWN_IDENTIFIER = re.compile(r"[a-z-]+@[0-9a-f]{32}")
_WORD = re.compile(r"[\w+=-]{20,}", re.ASCII)
_PICTURE = re.compile(r"\.(?:png|jpe?g|gif|webp|svg)$", re.IGNORECASE)
_EMBEDDED_PICTURE = re.compile(r"data:image/[^\"')\s]+")


class _PageRedactor(Redactor):
    """Also replaces each word that may be a token. Equal words get the same number, so that styles still apply."""

    def __init__(self, redactor: Redactor, file_names: set[str]) -> None:
        super().__init__()
        self._redactor, self._file_names = redactor, file_names
        self._numbers: dict[str, int] = {}

    @override
    def text(self, value: str) -> str:
        if value in self._file_names or _OWN_IDENTIFIER.fullmatch(value):
            return value
        return _WORD.sub(self._replace, _EMBEDDED_PICTURE.sub("data:,", self._redactor.text(value)))

    def _replace(self, word: re.Match[str]) -> str:
        if not excerpts.has_possible_secret(word[0]):
            return word[0]
        return f"not-shown-{self._numbers.setdefault(word[0], len(self._numbers))}"


def redact_page_trace(trace: bytes, redactor: Redactor) -> bytes:
    """Return a trace without secrets or pictures, which may be QR codes. Raises ValueError for another file."""
    buffer = io.BytesIO()
    try:
        with zipfile.ZipFile(io.BytesIO(trace)) as old, zipfile.ZipFile(buffer, "w") as new:
            kept = [name for name in old.namelist() if not _PICTURE.search(name)]
            for name in kept:
                new.writestr(name, old.read(name))
    except zipfile.BadZipFile as error:
        raise ValueError(str(error)) from error
    file_names = {*kept, *(PurePosixPath(name).name for name in kept)}
    return traces.redact_trace(buffer.getvalue(), _PageRedactor(redactor, file_names))
