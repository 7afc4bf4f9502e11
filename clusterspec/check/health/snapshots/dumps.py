"""Extracts objects and logs from the files of a cluster dump or support bundle.

`read` parses the files, then `split_objects_and_logs` matches log files to pods and records everything it skips.
`parse`, `extract_objects` and `extract_logs` do the same for a plain mapping of files, without that record.
"""

import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, NamedTuple, cast

from clusterspec.check.health.logs import crashes
from clusterspec.check.health.logs.paths import LogPathMatcher, Match, is_log_path
from clusterspec.check.health.logs.sources import Run
from clusterspec.check.health.snapshots import archives, documents, stored_objects
from clusterspec.check.health.snapshots.archives import SAVE_OBJECTS_HINT, Files, Unreadable
from clusterspec.check.health.snapshots.documents import Parsed, parse_json_documents
from clusterspec.check.health.snapshots.omissions import Omissions, Omitted
from clusterspec.core import userfiles
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject

_LOG_START = "==== START logs"
_DUMPED_LOG = re.compile(rf"(?m)^{_LOG_START} for container (\S+) of pod ([^\s/]+)/(\S+) ====\n")
"""The log marker of `kubectl cluster-info dump`. A log's last line may have no newline."""
_LOG_END = re.compile(r"==== END logs for container .*")
_NO_LOG = (
    "Request log error: ",
    "Create log request error: ",
    "Error from server",
    "unable to retrieve container logs",
    "Name:  ",
)
"""Prefixes of text that is not a log: retrieval errors and `kubectl describe` output."""
_CLUSTER_STATE = re.compile(
    r'(?m)\b(?:uid|resourceVersion)"?: *"?\w|creationTimestamp"?: *["\']?\d|'
    r'^items:|\A\s*\{\s*"(?:apiVersion|kind|items)"'
)
"""Identifies dumped cluster state, as opposed to a manifest or configuration file next to it."""
_END_OF_LIST = re.compile(rb'(?m)^(?: {4}"kind": "List",|kind: List)\s+"?metadata')
_NEVER_NULL = re.compile(r"""(?:continue|creationTimestamp|resourceVersion)"?: ?["']null""")
_EMPTY = re.compile(r"""[:-] ?(?:""|'')""")
_SUPPORT_BUNDLE_KIT_PATH = re.compile(r"(?:^|/)yamls/(?:cluster|namespaced)/")


@dataclass
class Contents:
    """The parsed content of a dump.

    Attributes:
        documents: (file name, document) pairs.
        unread: for each unreadable kind in a support bundle, the reason.
        logs: the logs embedded by `kubectl cluster-info dump`.
        errors: for each file that is not valid JSON or YAML, the reason.
        dumps: the names of the files with embedded logs.
        essential: the files with cluster state, whose damage means that objects are missing.

    """

    documents: list[tuple[str, Any]] = field(default_factory=list[tuple[str, Any]])
    unread: dict[str, str] = field(default_factory=dict[str, str])
    logs: dict[Run, str] = field(default_factory=dict[Run, str])
    errors: dict[str, str] = field(default_factory=dict[str, str])
    parsed: dict[str, Parsed] = field(default_factory=dict[str, Parsed])  # by file name
    dumps: set[str] = field(default_factory=set[str])
    essential: set[str] = field(default_factory=set[str])


def read(files: Files) -> Contents:
    """Parse the documents. A single plain JSON file is removed from `files` to free its memory early."""
    contents = Contents()
    if [*files.documents] == [""] and not files.cut and is_plain_json(files.documents[""]):
        text = _decode_text(files.documents.pop(""))
        try:
            contents.documents = [
                ("", document) for document in _repair_nulls("", text, [*parse_json_documents(text)])
            ]
        except ValueError:
            _parse_file(contents, "", text, cut=False)
        return contents
    for name, content in files.documents.items():
        # A support bundle has most custom resources as both JSON and YAML. Read only the JSON.
        has_json_copy = name.endswith(".yaml") and f"{name.removesuffix('.yaml')}.json" in files.documents
        if not (has_json_copy and stored_objects.BUNDLE_RESOURCES_DIR in name):
            _parse_file(contents, name, _decode_text(content), cut=name in files.cut)
    return contents


def _parse_file(contents: Contents, name: str, text: str, *, cut: bool) -> None:
    if _LOG_START in text:
        contents.dumps.add(name)
    text, dumped, ends_in_log = _split_logs(text)
    contents.logs.update(dumped)
    try:
        parsed = documents.parse(text, cut=cut and not ends_in_log)
    except (Unreadable, RecursionError) as error:
        if not name:
            raise
        contents.errors[name] = f"{name}: {error}"
        parsed = Parsed(damage="is not valid kubectl output")
    if cut or ends_in_log:
        parsed.damage = parsed.damage or ("ends within a log" if ends_in_log else documents.ENDS_EARLY)
    if parsed.line:
        contents.errors[name] = f"{name or 'it'} is neither JSON nor YAML (line {parsed.line})"
    contents.documents += [(name, document) for document in _repair_nulls(name, text, parsed.documents)]
    kind, folder, rest_of_name = stored_objects.parse_bundle_path(name)
    if name in contents.errors and (kind or folder == "custom-resources"):
        contents.unread[kind.name if kind else rest_of_name.partition("/")[0]] = contents.errors[name]
    contents.parsed[name] = parsed
    if not name or cut or name in contents.dumps or _CLUSTER_STATE.search(text):
        contents.essential.add(name)


def _decode_text(content: bytes) -> str:
    """Decode leniently: logs can contain any bytes, and truncation can split a character."""
    with suppress(userfiles.Unreadable):
        return userfiles.decode_text(content)
    if b"\0" in content[:4]:
        for dropped_bytes in range(1, 4):
            with suppress(userfiles.Unreadable):
                return userfiles.decode_text(content[:-dropped_bytes])
    return content.decode("utf-8-sig", "replace").replace("\r\n", "\n")


def _split_logs(text: str) -> tuple[str, dict[Run, str], bool]:
    """Separate the embedded logs from `kubectl cluster-info dump` output.

    Returns the text with blank lines in place of the logs, the logs, and whether any log is truncated.
    """
    starts = [*_DUMPED_LOG.finditer(text)] if _LOG_START in text else []
    rest: list[str] = []
    logs_by_run: dict[Run, str] = {}
    position, is_truncated = 0, False
    for number, start in enumerate(starts, 1):
        limit = starts[number].start() if number < len(starts) else len(text)
        end = _LOG_END.search(text, start.end(), limit)
        is_truncated |= not end
        # Drop a truncated last line, which may end in the middle of a secret.
        log = text[start.end() : end.start() if end else text.rfind("\n", 0, limit) + 1]
        if not log.startswith(_NO_LOG) and (end or log):
            logs_by_run[Run(Ref("Pod", start[2], start[3]), start[1])] = log
        limit = end.end() if end else limit
        rest += (text[position : start.start()], "\n" * text.count("\n", start.start(), limit))
        position = limit
    last_line = text[max(text.rfind("\n") + 1, position) :]
    if last_line and _LOG_START.startswith(last_line[: len(_LOG_START)]):  # it ends in a start marker
        return "".join((*rest, text[position : -len(last_line)])), logs_by_run, True
    return "".join((*rest, text[position:])), logs_by_run, is_truncated


def _repair_nulls(name: str, text: str, parsed_documents: list[Any]) -> list[Any]:
    """Restore the empty strings and nulls that the Harvester and Longhorn collector writes as "null"."""
    has_null = '"null"' in text or "'null'" in text
    # Recognize that collector by its paths, by "null" in a field that is never null, or by the lack of any "".
    if has_null and (
        _SUPPORT_BUNDLE_KIT_PATH.search(name) or _NEVER_NULL.search(text) or not _EMPTY.search(text)
    ):
        _replace_null_strings(parsed_documents)
    return parsed_documents


def _replace_null_strings(value: Any) -> None:
    if not isinstance(value, dict | list):
        return
    holder = cast("Any", value)
    for key, inner in [*(holder.items() if isinstance(value, dict) else enumerate(holder))]:
        if inner != "null":
            _replace_null_strings(inner)
        elif str(key).endswith(("Timestamp", "Time")):
            del holder[key]
        # "null" is a real name for the Alertmanager receiver that drops alerts.
        elif key != "name":
            holder[key] = ""


def split_objects_and_logs(
    files: Files, contents: Contents
) -> tuple[list[stored_objects.Listing], dict[Run, str]]:
    """Return the objects and the logs of a dump, and record everything else in `files.omissions`."""
    omissions, listings = files.omissions, stored_objects.extract_listings(contents.documents)
    may_have_log_files = files.texts or len(files.documents) > 1
    objects = (item for listing in listings for item in listing.items)
    matcher = LogPathMatcher(objects if may_have_log_files else ())
    # A log may contain Kubernetes objects that a program printed. They are not cluster state.
    logs_with_objects = {
        name: archives.tail_log(content)
        for name, content in files.documents.items()
        if not name.endswith(archives.DOCUMENT_SUFFIXES)
        and name not in contents.dumps
        and is_log_path(name)
        and matcher.match(name)
    }
    listings = [listing for listing in listings if listing.file not in logs_with_objects]
    for listing in listings:
        for reason, name in listing.left_out:
            omissions.add(reason, name)
    used_files = contents.dumps | {
        listing.file for listing in listings if listing.items or listing.whole or listing.left_out
    }
    for name, parsed in contents.parsed.items():
        if name in logs_with_objects:
            continue
        if parsed.damage and name in contents.essential:
            omissions.record_damage(name, parsed.damage)
        if name in used_files:
            omissions.add(Omitted.FOREIGN_LINE, *[name] * parsed.foreign_lines)
        if name not in used_files or (name in contents.errors and name not in contents.essential):
            omissions.add(Omitted.DAMAGED if name in contents.errors else Omitted.NO_OBJECTS, name)
    return listings, _match_log_files(files.texts | logs_with_objects, matcher, omissions) | contents.logs


class _LogFile(NamedTuple):
    name: str
    text: str
    match: Match


def _read_log_file(name: str, content: bytes, paths: LogPathMatcher) -> _LogFile | None:
    if not (match := paths.match(name)):
        return None
    text = _decode_text(content)
    if text.startswith(_NO_LOG) or (match.is_ambiguous and not crashes.error_lines(text)):
        return None
    return _LogFile(name, text, match)


def _match_log_files(
    texts: Mapping[str, bytes], paths: LogPathMatcher, omissions: Omissions
) -> dict[Run, str]:
    log_files: list[_LogFile] = []
    for name, content in texts.items():
        if log_file := _read_log_file(name, content, paths):
            log_files.append(log_file)
            continue
        omissions.add(Omitted.STRAY_LOG if is_log_path(name) else Omitted.NO_OBJECTS, name)
        # sosreport keeps only the end of long output.
        if _END_OF_LIST.search(content[-200:]) and not is_log_path(name):
            omissions.record_damage(name, "lacks its beginning")
    logs_by_run: dict[Run, str] = {}
    # If several files hold the same log, prefer a non-empty one, then the best path match, then the longest.
    for file in sorted(log_files, key=lambda file: (not file.text, file.match.doubt[0], -len(file.text))):
        kept_text = logs_by_run.setdefault(file.match.run, file.text)
        if file.text and file.text != kept_text:
            omissions.add(Omitted.STRAY_LOG, file.name)
    return logs_by_run


def explain_empty(files: Files, contents: Contents) -> str:
    """Return the error message for a dump in which no object was found."""
    is_single_file = len(contents.parsed) + len(files.texts) == 1
    if errors := [
        error_message
        for name, error_message in contents.errors.items()
        if is_single_file or name in contents.essential
    ]:
        return errors[0] + SAVE_OBJECTS_HINT
    if incomplete := files.omissions.incomplete:
        return f"it is damaged or incomplete, and has no intact object: {incomplete}"
    return f"it has no Kubernetes object{SAVE_OBJECTS_HINT}"


def is_plain_json(content: bytes) -> bool:
    """Whether a file is UTF-8 JSON without embedded logs, so it can be parsed without copying its text."""
    return content[:1] == b"{" and content[1:2] != b"\0" and _LOG_START.encode() not in content


def parse(files: Mapping[str, bytes]) -> Contents:
    """Parse JSON and YAML files. Raises `Unreadable` if a file with cluster state cannot be parsed."""
    contents = read(Files({name: content for name, content in files.items() if not name.endswith(".log")}))
    for name, error_message in contents.errors.items():
        if name in contents.essential and error_message not in contents.unread.values():
            raise Unreadable(error_message + SAVE_OBJECTS_HINT)
    return contents


def extract_objects(documents: Iterable[tuple[str, Any]]) -> tuple[list[JsonObject], dict[str, set[str]]]:
    """Return the objects, and a map from each kind to the namespaces in which it is listed completely."""
    listings = stored_objects.extract_listings(documents)
    items = [item for listing in listings for item in listing.items]
    return items, stored_objects.infer_complete_from_paths(listings)


def extract_logs(files: Mapping[str, bytes], items: Iterable[JsonObject]) -> dict[Run, str]:
    """Return the embedded logs, and the log files whose paths name one of the pods in `items`."""
    dumped = {name: _split_logs(_decode_text(content))[1] for name, content in files.items()}
    others = {name: content for name, content in files.items() if not dumped[name]}
    logs_by_run = _match_log_files(others, LogPathMatcher(items), Omissions())
    return logs_by_run | {run: log for file_logs in dumped.values() for run, log in file_logs.items()}
