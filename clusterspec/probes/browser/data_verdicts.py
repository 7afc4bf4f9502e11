"""Derives from a `DataRecord` the fate of each text, and from that the verdict, the warnings and the clean-up.

All functions are pure. `refused_writes` decides which writes were refused.
"""

import enum
import re
from dataclasses import dataclass
from http import HTTPStatus

from clusterspec.probes.browser import refused_writes
from clusterspec.probes.browser.data_record import DataRecord, Sighting, Typed, Write
from clusterspec.probes.browser.page_text import has_words
from clusterspec.probes.browser.refused_writes import is_about, is_read_back, list_possible_texts

_ONLY_READS = re.compile(
    r"(?<![a-z])(?:preview|search|suggest|autocomplete|validate)(?![a-z])", re.IGNORECASE
)
"""Matches the endpoints of requests that carry a text without storing it."""
_UNDECIDED_STATUSES = frozenset({0, HTTPStatus.BAD_GATEWAY, HTTPStatus.GATEWAY_TIMEOUT})
"""The application may have stored a write whose response is missing, or comes from a proxy."""
_MIN_OWN_LENGTH = 3
_MIN_PAGE_SIZE = 10
"""A list with this many items may continue on another page."""


class Fate(enum.Enum):
    """What has happened to a typed text."""

    NOT_SENT = "not sent"
    QUERIED = "sent only in a search or a preview"
    REFUSED = "refused"
    UNDECIDED = "sent, but not answered"
    ACCEPTED = "accepted"
    READ_BACK = "read back"
    REMOVED = "removed"

    @property
    def may_be_stored(self) -> bool:
        """Whether the application may have the text now."""
        return self in {Fate.UNDECIDED, Fate.ACCEPTED, Fate.READ_BACK}


@dataclass(frozen=True, slots=True)
class Target:
    """The control that a step of the clean-up is about to use. "Own" means that it has a text of `list_own_texts`.

    Attributes:
        is_named: Whether the step names the control or its row by an own text.
        is_in_own_item: Whether its row or its dialog is own.
        is_in_other_item: Whether it is in a row that has other text, and no own text.
        is_beside_other_text: Whether such text is on its line, as in an unmarked row or a bar for selected items.
        explains_deletion: Whether that other text describes a deletion, as in a "danger zone".
        is_on_own_page: Whether the page's URL, title, main heading or a field is own.
        follows_own_step: Whether the steps since the page was opened have selected an own item, which still exists.

    """

    is_named: bool = False
    is_in_own_item: bool = False
    is_in_other_item: bool = False
    is_beside_other_text: bool = False
    explains_deletion: bool = False
    is_on_own_page: bool = False
    follows_own_step: bool = False


def get_fate(record: DataRecord, typed: Typed, *, deletions_before: float = float("inf")) -> Fate:
    """Return what has happened to a text. Only the deletions before a time count as complete."""
    carriers = _list_carriers(record, typed.text)
    refused = {refusal.write for refusal in refused_writes.list_refusals(record, with_allowed=True)}
    stores = [write for write in carriers if not _only_reads(write) and typed.kind != "search"]
    if not stores:
        is_sent = bool(carriers) or typed.text not in record.unsent_texts
        return Fate.QUERIED if is_sent else Fate.NOT_SENT
    if is_read_back(record, typed.text, stores[0].started_at):
        fate = Fate.READ_BACK
    elif any(write.has_succeeded and write not in refused for write in stores):
        fate = Fate.ACCEPTED
    elif any(write.status in _UNDECIDED_STATUSES for write in stores):
        fate = Fate.UNDECIDED
    else:
        return Fate.REFUSED
    companions = {typed.text, *(text for write in stores for text in write.texts)}
    return Fate.REMOVED if _is_removed(record, companions, stores[-1].started_at, deletions_before) else fate


def _list_carriers(record: DataRecord, text: str) -> list[Write]:
    writes = [
        write
        for write in record.writes
        if not write.is_cleanup and write.deletes is None and text in list_possible_texts(record, write)
    ]
    return [write for write in writes if write.is_own] or writes


def _only_reads(write: Write) -> bool:
    operation = " ".join((write.endpoint[0].rstrip("/").rpartition("/")[2], *write.endpoint[1:]))
    return write.endpoint[-1].lstrip().startswith(("query", "{")) or bool(_ONLY_READS.search(operation))


def _is_removed(record: DataRecord, texts: set[str], since: float, before: float) -> bool:
    """Return whether a deletion of the item with these texts was accepted, and no page has shown it since."""
    refused = {refusal.write for refusal in refused_writes.list_refusals(record, with_allowed=True)}
    times = [
        write.started_at
        for write in record.writes
        if write.deletes is not None and write.has_succeeded and write not in refused
        if since < write.started_at < before
        if not write.deletes
        or any(has_words(write.deletes, text) or has_words(text, write.deletes) for text in texts)
    ]
    sightings = [
        sighting
        for sighting in record.sightings
        if times and sighting.time > times[-1] and any(is_about(sighting, text) for text in texts)
    ]
    return bool(times) and not (sightings and sightings[-1].place == "content")


def list_unsent_texts(record: DataRecord) -> list[str]:
    """Return the texts that should have reached the server, but that no request has carried."""
    texts = (
        typed.text
        for typed in record.typed
        if typed.kind == "text" and get_fate(record, typed) is Fate.NOT_SENT
    )
    return list(dict.fromkeys(texts))


def list_unconfirmed(record: DataRecord) -> list[Sighting]:
    """Return where steps have seen their own data, although no fresh load has shown that the server has it.

    A search, a preview and a message make no such claim, and a later write may have changed the data on purpose.
    """
    unconfirmed: dict[str, Sighting] = {}
    for sighting in record.sightings:
        texts = [
            typed for typed in record.typed if typed.time <= sighting.time and is_own_text(typed, sighting)
        ]
        fates = {get_fate(record, typed) for typed in texts if typed.kind == "text"}
        is_open = bool(fates) and fates <= {Fate.NOT_SENT, Fate.UNDECIDED, Fate.ACCEPTED}
        is_outdated = any(
            write.action and write.started_at > sighting.time and (write.texts or write.deletes is not None)
            for write in record.writes
            if not any(typed.text in write.texts for typed in texts)
        )
        if sighting.is_expected and sighting.place == "content" and is_open and not is_outdated:
            unconfirmed[sighting.text] = sighting
    return [
        sighting
        for sighting in unconfirmed.values()
        if not is_read_back(record, sighting.text, sighting.time)
    ]


def is_own_text(typed: Typed, sighting: Sighting) -> bool:
    """Return whether a sighting is of a typed text that is long enough not to match by accident."""
    return min(len(typed.text), len(sighting.text)) >= _MIN_OWN_LENGTH and is_about(sighting, typed.text)


def is_lost(record: DataRecord, sighting: Sighting) -> bool:
    """Return whether a fresh load has the list that showed an unconfirmed item, but not the item.

    The other items are the positive control. Without them, the page may just as well have shown a preview.
    """
    loads = [load for load in record.loads if load.url == sighting.url and load.time >= sighting.time]
    return (
        bool(loads)
        and record.unique in sighting.text.lower()
        and 0 < len(sighting.neighbours) < _MIN_PAGE_SIZE
        and not has_words(loads[-1].text, sighting.text)
        and all(has_words(loads[-1].text, neighbour) for neighbour in sighting.neighbours)
    )


def list_own_texts(record: DataRecord) -> list[str]:
    """Return the texts that mark an item as the scenario's own. Without `{unique}`, a text must have been stored."""
    stored = (
        typed.text
        for typed in record.typed
        if typed.kind == "text" and len(typed.text) >= _MIN_OWN_LENGTH
        if get_fate(record, typed) in {Fate.ACCEPTED, Fate.READ_BACK}
    )
    return [record.unique, *stored]


def may_delete(record: DataRecord, target: Target) -> bool:
    """Return whether a control is shown to delete the scenario's own item, and no other."""
    if target.is_named or target.is_in_own_item:
        return True
    # A page also repeats a text that it has failed to store.
    is_on_own_page = target.is_on_own_page and may_have_leftovers(record, is_named=False)
    if target.is_in_other_item:
        return is_on_own_page and target.explains_deletion
    return target.follows_own_step or (
        is_on_own_page and (target.explains_deletion or not target.is_beside_other_text)
    )


def may_have_leftovers(record: DataRecord, *, is_named: bool, deletions_before: float = float("inf")) -> bool:
    """Return whether the application may still have something that the scenario has stored.

    If the data `is_named` by `{unique}`, a write without typed text counts only if it evidently stores something.
    """
    if any(
        get_fate(record, typed, deletions_before=deletions_before).may_be_stored for typed in record.typed
    ):
        return True
    refused = {refusal.write for refusal in refused_writes.list_refusals(record, with_allowed=True)}
    times = [stored_at for stored_at, _ in record.other_writes]
    times += (
        write.started_at
        for write in record.writes
        if write.action and write.is_own and not (write.texts or write.is_cleanup) and write.deletes is None
        if write.status in _UNDECIDED_STATUSES or (write.has_succeeded and write not in refused)
        if not is_named or write.status == HTTPStatus.CREATED
    )
    # A link or a form may also store something with a GET request.
    typed_at = record.typed[0].time if record.typed else 0.0
    times += (
        sighting.time
        for sighting in record.sightings
        if sighting.place == "content" and sighting.loaded_at > typed_at and sighting.url
        if record.unique in sighting.text.lower() and record.unique not in sighting.url.lower()
    )
    return bool(times) and not _is_removed(record, {record.unique}, max(times), deletions_before)


def has_removed_data(record: DataRecord) -> bool:
    """Return whether the scenario's own steps have deleted what they stored."""
    return any(
        write.deletes is not None and write.has_succeeded and not write.is_cleanup for write in record.writes
    )
