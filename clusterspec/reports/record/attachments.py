"""Stores a scenario's attachments in the run folder, redacted and limited in size."""

import itertools
import json
import re
from dataclasses import replace
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Attachment, Scenario

INLINE_LIMIT = 2 * 1024
"""Maximum length, in characters, of a text that is stored inside ``run.json``."""
TEXT_LIMIT = 256 * 1024
BINARY_LIMIT = 4 * 1024 * 1024
SCENARIO_LIMIT = 16 * 1024 * 1024
"""Bytes of evidence that one scenario may write."""
_TEXT_TYPES = re.compile(
    r"text/.*|application/(?:.*\+)?(?:json|xml|yaml|x-yaml|toml|javascript|x-ndjson)|image/svg\+xml"
)
_SUFFIX = re.compile(r"\.[A-Za-z0-9]{1,8}$")
_INERT_SUFFIXES = (
    *(".txt", ".log", ".json", ".yaml", ".yml", ".csv", ".png", ".jpg", ".jpeg", ".gif", ".webp"),
    *(".zip", ".gz", ".bin"),
)
_SUFFIXES = {
    "image/png": ".png",
    "image/jpeg": ".jpg",
    "image/gif": ".gif",
    "image/webp": ".webp",
    "image/svg+xml": ".svg",
    "application/json": ".json",
    "application/zip": ".zip",
}


class AttachmentWriter:
    """Writes attachments below one run's folder.

    Several processes can write to the same run at once, if the evidence of one scenario comes from one process.
    """

    def __init__(self, folder: Path, redactor: Redactor) -> None:
        self._folder = folder
        self._redactor = redactor
        self._bytes_by_scenario: dict[str, int] = {}
        self._number = itertools.count(1)

    def attach(
        self, scenario_id: str, name: str, content: str | bytes, media_type: str = "text/plain"
    ) -> Attachment:
        """Store the content as evidence of a scenario; the attachment's note says what is missing, and why.

        Text is redacted, then truncated to ``TEXT_LIMIT`` characters. Zip files are rewritten with redacted
        texts, PNG files without their text chunks. Any other file is withheld if it is larger than
        ``BINARY_LIMIT`` or holds a known secret. Bad content never raises an exception.
        """
        name = self._redactor.text(name)
        length = len(content) if isinstance(content, bytes) else len(content.encode("utf-8", "replace"))
        attachment = Attachment(name=name, media_type=media_type, size=length)
        if isinstance(content, str) or is_text(media_type):
            return self._keep_text(attachment, scenario_id, content)
        return self._keep_bytes(attachment, scenario_id, content)

    def _keep_text(self, attachment: Attachment, scenario_id: str, content: str | bytes) -> Attachment:
        full_text, valid = text.decode_utf8(content) if isinstance(content, bytes) else (content, True)
        # Redact before truncating: half a secret is not recognised.
        stored_text, truncation_note = text.truncate_middle(
            _redact_text(full_text, attachment.media_type, self._redactor), TEXT_LIMIT
        )
        notes = [] if valid else ["The attachment is not valid UTF-8; invalid bytes are written as \\xff."]
        notes += [truncation_note] if truncation_note else []
        attachment = replace(attachment, note=" ".join(notes))
        if len(stored_text) <= INLINE_LIMIT:
            return replace(attachment, text=stored_text)
        return self._write(attachment, scenario_id, stored_text.encode("utf-8", "backslashreplace"))

    def _keep_bytes(self, attachment: Attachment, scenario_id: str, content: bytes) -> Attachment:
        if len(content) > BINARY_LIMIT:
            limit = text.format_size(BINARY_LIMIT)
            return replace(
                attachment, note=f"Not kept: {text.format_size(len(content))} exceeds the limit of {limit}."
            )
        try:
            content = redact_content(content, attachment.media_type, self._redactor)
        except Exception:  # noqa: BLE001 - what cannot be unpacked cannot be checked
            return replace(attachment, note="Withheld: the attachment could not be checked for secrets.")
        attachment = replace(attachment, size=len(content))
        if secret_names := self._redactor.leaks_packed(content):
            return replace(
                attachment,
                note=f"Withheld because it contains a secret ({text.join_with_and(list(secret_names))}).",
            )
        return self._write(attachment, scenario_id, content)

    def _write(self, attachment: Attachment, scenario_id: str, content: bytes) -> Attachment:
        total_bytes = self._bytes_by_scenario.get(scenario_id, 0) + len(content)
        if total_bytes > SCENARIO_LIMIT:
            limit = text.format_size(SCENARIO_LIMIT)
            return replace(attachment, note=f"Not kept: the evidence of this scenario has reached {limit}.")
        path = Path("evidence") / text.make_slug(scenario_id) / self._file_name(attachment)
        try:
            store.write(self._folder / path, content, self._redactor, lambda: [scenario_id])
        except store.SecretFound as leak:
            return replace(
                attachment,
                note=f"Withheld because it contains a secret ({text.join_with_and(list(leak.names))}).",
            )
        except OSError as problem:
            return replace(
                attachment, note=f"Not kept: the attachment could not be written ({problem.strerror})."
            )
        self._bytes_by_scenario[scenario_id] = total_bytes
        return replace(attachment, path=path.as_posix())

    def _file_name(self, attachment: Attachment) -> str:
        if suffix := _SUFFIX.search(attachment.name):
            ending = suffix[0]
        else:
            ending = _SUFFIXES.get(attachment.media_type, ".txt" if is_text(attachment.media_type) else "")
        name = f"{next(self._number):03d}-{text.make_slug(attachment.name.removesuffix(ending), 40)}{ending.lower()}"
        return name if is_inert(name) else f"{name}{'.txt' if is_text(attachment.media_type) else '.bin'}"


def is_inert(path: str) -> bool:
    """Whether a browser shows or saves a file with this name without running anything in it, unlike HTML or SVG."""
    return path.endswith(_INERT_SUFFIXES)


def redact_content(content: bytes, media_type: str, redactor: Redactor) -> bytes:
    """Redact a text, zip or PNG; return other content unchanged. Raises if an archive cannot be unpacked."""
    if is_text(media_type):
        return _redact_text(text.decode_utf8(content)[0], media_type, redactor).encode(
            "utf-8", "backslashreplace"
        )
    return redactor.redact_archive(content) or content


def _redact_text(full_text: str, media_type: str, redactor: Redactor) -> str:
    return redactor.document(full_text) if "json" in media_type else redactor.text(full_text)


def is_text(media_type: str) -> bool:
    """Whether content of this media type is text, which can be redacted and displayed."""
    return _TEXT_TYPES.fullmatch(media_type.partition(";")[0].strip().lower()) is not None


def read_content(folder: Path, attachment: Attachment) -> bytes | None:
    """The content of an attachment; None if it was withheld, is gone, or lies outside the run's folder."""
    if not attachment.path:
        return attachment.text.encode("utf-8", "backslashreplace") if attachment.text else None
    path = (folder / attachment.path).resolve()
    if not path.is_relative_to(folder.resolve()):
        return None
    try:
        return path.read_bytes()
    except OSError:
        return None


def list_attachments(scenario: Scenario) -> list[Attachment]:
    """All attachments of a scenario, those of its steps first."""
    return [attachment for step in scenario.steps for attachment in step.attachments] + list(
        scenario.attachments
    )


def pretty_print(media_type: str, shown: str) -> str:
    """Indented JSON; any other text unchanged."""
    if "json" not in media_type:
        return shown
    try:
        return json.dumps(json.loads(shown), indent=2, ensure_ascii=False)
    except ValueError:
        return shown
