"""Parses kubectl's JSON or YAML output, tolerating truncation and surrounding text.

Terminal noise is removed first. Each document is then parsed separately, and a damaged list keeps its intact items.
"""

import json
import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any, cast

import yaml

from clusterspec.check.health.fields import WORKLOAD_KINDS
from clusterspec.check.health.snapshots.archives import Unreadable
from clusterspec.check.health.snapshots.deduplication import PodFieldDeduplicator
from clusterspec.core.jsonobjects import list_or_empty, mapping_or_empty

ALWAYS_WITH_STATUS = frozenset({*WORKLOAD_KINDS, "Job", "Node", "PersistentVolumeClaim", "Pod"})
ENDS_EARLY = "ends early"
_NOISE = re.compile(r"(?m)^(?:Warning: |[EIW]\d{4} \d|```|\$ |Cluster info dumped to |No resources found).*")
"""Matches lines pasted from a terminal or chat: kubectl messages, code fences and prompts.

Similar text inside an object is indented, so it does not match.
"""
_ERROR = re.compile(
    r"(?m)^(?:[Ee]rror: |Error from server|Unable to connect to the server|The connection to the server |\^C).*"
)
_HARMLESS_ERROR = re.compile(r"\(NotFound\)|doesn't have a resource type")
# The first line that looks like JSON or YAML decides the format.
_FIRST_SYNTAX = re.compile(
    r'(?m)^[ \t]*(?:(?P<json>\{(?!\{)|\[[\[\s]*(?:["{\]]|\Z)|"\w+": .*[,{\[]$)|---|- |[a-z]\w*:(?:\s|\Z))'
)
_NON_WHITESPACE = re.compile(r"\S")
_JSON_START = re.compile(r'\{\s*(?:["}]|\Z)|\[[\[\s]*(?:["{\]]|\Z)')
_JSON_FRAGMENT = re.compile(r'"[^"\n]*": |[}\]],?\s*$')
_JSON_ITEMS = re.compile(r'"items"\s*:\s*\[')
_JSON_COMMA = re.compile(r"\s*,?\s*")
_MAX_ERRORS = 20
"""Limits recovery attempts, because each JSON error rescans the preceding text."""
_TOP_LEVEL = re.compile(r"(?m)^(?:---(?=\s|\Z)|([a-z]\w*):(?=\s))")  # `---`, or an unindented key
# An unindented line that is not a YAML key, list item or comment.
_FOREIGN_LINE = re.compile(r"(?m)^(?![\s#]|-(?:\s|\Z)|[a-z]\w*:(?:\s|\Z)).+")
_YAML_ITEMS = re.compile(r"(?m)(?:^items:[ \t]*\n|\A)(?:[ \t]*(?:#.*)?\n)*(?=( *)- )")
_ALIAS = re.compile(r"[:\[,-] *\*\w")


class _Loader(yaml.CSafeLoader):
    """A YAML loader that keeps timestamps and "=" as strings, as JSON does."""


for _tag in ("timestamp", "value"):
    cast("Any", _Loader).add_constructor(f"tag:yaml.org,2002:{_tag}", lambda _, node: node.value)  # pyright: ignore[reportUnknownLambdaType, reportUnknownMemberType]


class Partial(dict[str, Any]):
    """A truncated Kubernetes list that holds only the intact items."""


@dataclass
class Parsed:
    """The result of parsing a file.

    Attributes:
        damage: A phrase that says why objects may be missing, such as "ends early"; "" if none are.
        line: The number of the first line with a syntax error; 0 if there is none.
        foreign_lines: The number of lines outside any document.

    """

    documents: list[Any] = field(default_factory=list[Any])
    damage: str = ""
    line: int = 0
    foreign_lines: int = 0

    def record_syntax_error(self, line: int, *, at_end: bool) -> None:
        """Record a syntax error."""
        self.line = self.line or line
        self.damage = self.damage or (ENDS_EARLY if at_end else f"is damaged at line {line}")


def parse(text: str, *, cut: bool = False) -> Parsed:
    """Return the documents in a text. `cut` means that it is known to be truncated. Raises `Unreadable`."""
    parsed = Parsed()
    if errors := _ERROR.findall(text):
        text, parsed.foreign_lines = _ERROR.subn("", text)
        if not all(map(_HARMLESS_ERROR.search, errors)):
            parsed.damage = "contains a kubectl error"
    text = _NOISE.sub("", text)
    first = _FIRST_SYNTAX.search(text)
    if first and first["json"]:
        _parse_json(text, parsed)
    else:
        _parse_yaml(text, parsed, cut=cut)
    return parsed


def parse_json_documents(text: str) -> Iterator[Any]:
    """Yield each of the concatenated JSON documents in a text. Raises ValueError on invalid JSON."""
    decoder, end = json.JSONDecoder(object_hook=PodFieldDeduplicator()), 0
    while start := _NON_WHITESPACE.search(text, end):
        document, end = decoder.raw_decode(text, start.start())
        yield document


def _parse_json(text: str, parsed: Parsed) -> None:
    """Decode one document after another. After an error, keep the list's intact items and resume on the next line."""
    decoder, end, errors = json.JSONDecoder(object_hook=PodFieldDeduplicator()), 0, 0
    while (next_char := _NON_WHITESPACE.search(text, end)) and errors < _MAX_ERRORS:
        start = next_char.start()
        if not _JSON_START.match(text, start):
            end = _end_of_line(text, start)
            if not parsed.line and _JSON_FRAGMENT.match(text, start, end):
                parsed.record_syntax_error(text.count("\n", 0, start) + 1, at_end=False)
            parsed.foreign_lines += not parsed.line
            continue
        try:
            document, end = decoder.raw_decode(text, start)
        except json.JSONDecodeError as error:
            errors, end = errors + 1, _end_of_line(text, error.pos)
            parsed.record_syntax_error(error.lineno, at_end=not _NON_WHITESPACE.search(text, end))
            parsed.documents += _recover_json_items(text, start, error.pos, decoder)
            continue
        # After a syntax error, indented JSON may be only a fragment of an object, such as a PVC template.
        if not parsed.line or text[start - 1] == "\n" or mapping_or_empty(document, "metadata").get("uid"):
            parsed.documents.append(document)


def _end_of_line(text: str, start: int) -> int:
    return text.find("\n", start) + 1 or len(text)


def _recover_json_items(text: str, start: int, stop: int, decoder: json.JSONDecoder) -> list[Partial]:
    """Recover the intact items of the list between `start` and `stop`; [] if it is not a list."""
    if text[start] == "[":
        listing, end = Partial(items=[]), start + 1
    elif opening := _JSON_ITEMS.search(text, start, stop):
        try:
            listing, end = Partial(json.loads(f"{text[start : opening.end()]}]}}")), opening.end()
        except ValueError:
            return []
    else:
        return []
    with suppress(ValueError):
        while comma := _JSON_COMMA.match(text, end):
            item, end = decoder.raw_decode(text, comma.end())
            listing["items"].append(item)
    return [listing]


def _parse_yaml(text: str, parsed: Parsed, *, cut: bool) -> None:
    lines_before = 0
    for chunk, is_last in _split_yaml_documents(text):
        try:
            document = _load_ignoring_noise(chunk, parsed)
        except Unreadable:
            raise
        except (ValueError, yaml.YAMLError) as error:
            line = getattr(getattr(error, "problem_mark", None), "line", 0)
            parsed.record_syntax_error(
                lines_before + line + 1, at_end=is_last and line >= chunk.rstrip().count("\n")
            )
            document = _recover_yaml_items(chunk)
        else:
            if is_last and (cut or _is_truncated(document, chunk)):
                parsed.damage = parsed.damage or ENDS_EARLY
                document = _recover_yaml_items(chunk)
        parsed.documents += [document] if document else []
        lines_before += chunk.count("\n")


def _split_yaml_documents(text: str) -> Iterator[tuple[str, bool]]:
    """Yield each YAML document and whether it is the last. Also split outputs appended without `---`."""
    start, first_key = 0, ""
    for line in _TOP_LEVEL.finditer(text):
        key = line[1]
        if not key:  # `---`
            yield text[start : line.start()], False
            start, first_key = line.end(), ""
        elif key == first_key:  # a repeated first key starts the next output
            yield text[start : line.start()], False
            start = line.start()
        elif not first_key:
            first_key = key
    yield text[start:], True


def _load_yaml(text: str) -> Any:
    # Reject aliases: kubectl never writes them, and a few can expand to gigabytes.
    if _ALIAS.search(text) and any(
        isinstance(event, yaml.AliasEvent) for event in cast("Any", yaml).parse(text, _Loader)
    ):
        raise Unreadable("it has YAML aliases, which kubectl does not write")
    return yaml.load(text, _Loader)  # noqa: S506 - a SafeLoader


def _load_ignoring_noise(text: str, parsed: Parsed) -> Any:
    """Load a YAML document, ignoring unrelated lines before, inside and after it."""
    try:
        return _load_yaml(text)
    except yaml.YAMLError:
        if not (foreign := _FOREIGN_LINE.search(text)):
            raise
    if "metadata:" in text[foreign.start() :]:
        text, count = _FOREIGN_LINE.subn("", text)
    else:
        text, count = text[: foreign.start()], len(text[foreign.start() :].strip().splitlines())
    document = _load_yaml(text)
    parsed.foreign_lines += count
    return document


def _is_truncated(document: Any, text: str) -> bool:
    """Whether valid YAML is truncated. kubectl sorts keys, so a list's kind and a status come last."""
    root = last = mapping_or_empty(document)
    is_list = "items" in root
    if is_list:
        items = root["items"]
        if [*root] == ["apiVersion", "items"] and items != []:  # the list has lost its kind
            return True
        last = mapping_or_empty(items[-1]) if list_or_empty(items) and [*root][-1] == "items" else {}
    # The last object is truncated if it ends before its name, or comes from a cluster but lacks its status.
    metadata, ends_mid_line = mapping_or_empty(last, "metadata"), not text.endswith("\n")
    if ends_mid_line and "apiVersion" in last and "items" not in last and not metadata.get("name"):
        return is_list or [*last][-1] in {"apiVersion", "kind", "metadata"}
    is_from_cluster = metadata.get("creationTimestamp") and (ends_mid_line or metadata.get("resourceVersion"))
    return bool(is_from_cluster) and str(last.get("kind")) in ALWAYS_WITH_STATUS and "status" not in last


def _recover_yaml_items(text: str) -> Partial | None:
    """Recover the intact items of a damaged YAML list; None if the text is not a list."""
    if not (opening := _YAML_ITEMS.search(text)):
        return None
    closing = _TOP_LEVEL.search(text, opening.end())
    listing = Partial()
    with suppress(ValueError, yaml.YAMLError):
        listing.update(
            mapping_or_empty(
                _load_yaml(text[: opening.start()] + (text[closing.start() :] if closing else ""))
            )
        )
    item_start = re.compile(rf"(?m)^{opening[1]}-(?:\s|\Z)")
    starts = item_start.finditer(text, opening.end(), closing.start() if closing else len(text))
    listing["items"] = []
    for start, end in pairwise([match.start() for match in (*starts, closing) if match]):
        with suppress(ValueError, yaml.YAMLError):
            listing["items"] += _load_yaml(text[start:end])
    return listing
