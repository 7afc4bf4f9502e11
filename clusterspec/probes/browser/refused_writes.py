"""Decides from a `DataRecord` which writes the application has refused. All functions are pure."""

import re
from dataclasses import dataclass
from http import HTTPStatus

from clusterspec.core.redaction import excerpts
from clusterspec.probes.browser.data_record import SOCKET, Alert, DataRecord, Sighting, Write
from clusterspec.probes.browser.page_text import has_words
from clusterspec.probes.web.error_text import extract_error_text

_IDLE_STATUSES = frozenset({0, HTTPStatus.BAD_GATEWAY, HTTPStatus.GATEWAY_TIMEOUT})
"""How a proxy ends a connection that has been idle for too long. 0 stands for no response."""
_PROBE_STATUSES = frozenset({HTTPStatus.NOT_FOUND, HTTPStatus.METHOD_NOT_ALLOWED, HTTPStatus.GONE})
"""The responses to a page that tries an optional feature, or that deletes what is gone already."""
_MIN_LONG_POLL_SECONDS, _MAX_ALERT_DELAY_SECONDS, _MAX_QUOTE_LENGTH = 1.0, 10.0, 200
_FAILURE_WORDS = re.compile(
    r"(?<!no )(?<!\b0 )(?<!without )\b(?:errors?|failed|failure)\b(?!:? 0)|could ?n.t|unable to|denied|invalid"
    r"|went wrong|refused|rejected|exceeded|is full|no space|already exists|not (?:been )?(?:saved|stored|allowed)"
    r"|^can ?n?.t\b|can ?n?.t (?:be )?(?:save|store|create|write|written|upload|add|sen[dt])",
    re.IGNORECASE,
)


@dataclass(frozen=True, slots=True)
class Refusal:
    """A refused write, with the error alert that answered it, if any."""

    write: Write
    alert: Alert | None = None

    @property
    def message(self) -> str:
        """The application's own words, unredacted. An alert has less boilerplate than the page around it."""
        return self.alert.text if self.alert else extract_error_text(self.write.response)

    @property
    def may_be_retried(self) -> bool:
        """Whether the page may still repeat the write by itself."""
        return bool(self.write.failure) and not self.write.is_form

    def __str__(self) -> str:
        text = " ".join(excerpts.make_page_excerpt(self.message, _MAX_QUOTE_LENGTH).split())
        text += " …" if len(self.message) > _MAX_QUOTE_LENGTH else ""
        if not self.write.failure:
            return f"the alert “{text}” after {self.write.summary}"
        return f"{self.write.summary} “{text}”" if text else self.write.summary


def list_refusals(record: DataRecord, *, with_allowed: bool = False) -> list[Refusal]:
    """Return the refusals that fail the scenario, the most telling last. `with_allowed` adds those it expects."""
    refusals = [
        refusal
        for refusal in _list_lasting_failures(record)
        if not (refusal.write.is_cleanup or _is_background(record, refusal)) and _counts(record, refusal)
    ]
    if not with_allowed:
        refusals = [refusal for refusal in refusals if not _is_allowed(record, refusal)]
    return sorted(refusals, key=lambda refusal: bool(refusal.write.texts))


def list_background_failures(record: DataRecord) -> list[Refusal]:
    """Return the server errors of requests that a page also sends without any action."""
    return [
        refusal
        for refusal in _list_lasting_failures(record)
        if _is_background(record, refusal)
        and _is_broken(record, refusal.write)
        and not _is_allowed(record, refusal)
    ]


def list_refused_deletions(record: DataRecord) -> list[Refusal]:
    """Return the deletions of the clean-up that the server has refused."""
    return [
        refusal
        for refusal in _list_lasting_failures(record)
        if (write := refusal.write).is_cleanup and write.deletes is not None and write.is_own and write.action
        if write.failure and write.status not in _PROBE_STATUSES and not _is_long_poll(record, write)
        if not (_is_background(record, refusal) or _is_allowed(record, refusal))
    ]


def needs_fresh_load(record: DataRecord, refusal: Refusal) -> bool:
    """Return whether a fresh load could still withdraw a refusal, by showing that its evidence is unrelated."""
    is_indirect = not refusal.write.failure or _is_only_suspected(record, refusal.write)
    since = refusal.alert.time if refusal.alert else refusal.write.ended_at
    is_checked = any(load.time >= since for load in record.loads)
    return is_indirect and not is_checked and not _quotes_own_text(refusal)


def list_possible_texts(record: DataRecord, write: Write) -> set[str]:
    """Return the texts that a write carries, or may carry in an encoding that cannot be read."""
    if write.texts or not (write.action and write.is_own):
        return {*write.texts}
    return {
        typed.text
        for typed in record.typed
        if typed.text in record.unsent_texts and typed.kind != "search" and typed.time <= write.started_at
        # An editor sends a text over its socket key by key.
        if write.size is None or write.size >= len(typed.text) or write.method == SOCKET
    }


def is_about(sighting: Sighting, text: str) -> bool:
    """Return whether a sighting concerns a typed text, a part of it, or a sentence around it."""
    return has_words(sighting.text, text) or has_words(text, sighting.text)


def is_read_back(record: DataRecord, text: str, since: float) -> bool:
    """Return whether a page that the server sent after a time has shown a text outside its messages."""
    return any(
        sighting.place == "content" and sighting.loaded_at >= since and is_about(sighting, text)
        for sighting in record.sightings
    )


def _list_lasting_failures(record: DataRecord) -> list[Refusal]:
    """Return each write that has failed or got an error alert, and that was not repeated successfully."""
    alerts = _match_alerts(record)
    return [
        Refusal(write, alerts.get(write))
        for index, write in enumerate(record.writes)
        if write.failure or write in alerts
        if not any(later.has_succeeded and later.repeats(write) for later in record.writes[index + 1 :])
    ]


def _match_alerts(record: DataRecord) -> dict[Write, Alert]:
    """Return the error alert that answered each write. An alert that was there before any write answers none."""
    answers: dict[Write, Alert] = {}
    unprovoked: set[str] = set()
    for alert in record.alerts:
        earlier = [
            write
            for write in record.writes
            if write.action == alert.action > 0 and (write.is_own or write.texts)
            if write.started_at <= alert.time <= (write.ended_at or alert.time) + _MAX_ALERT_DELAY_SECONDS
        ]
        if not earlier:
            unprovoked.add(alert.text)
        elif alert.text not in unprovoked and _reports_error(record, alert):
            write = max(earlier, key=lambda write: (bool(write.texts), bool(write.failure), write.started_at))
            candidates = filter(None, (answers.get(write), alert))
            answers[write] = max(candidates, key=lambda each: (each.is_message + each.is_red, len(each.text)))
    return answers


def _reports_error(record: DataRecord, alert: Alert) -> bool:
    words = alert.text
    for typed in record.typed:  # the user's own words are not the application's
        words = re.sub(rf"(?<!\w){re.escape(typed.text)}(?!\w)", " ", words)
    return bool(_FAILURE_WORDS.search(words) or (alert.is_red and re.search(r"[^\W\d]{2}", words)))


def _counts(record: DataRecord, refusal: Refusal) -> bool:
    write = refusal.write
    if _is_blocking_queue(record, write):
        return True
    # Analytics on other hosts also get typed text, but then the application has it too.
    if not write.is_own and (
        not write.texts or any(other.is_own and other.texts & write.texts for other in record.writes)
    ):
        return False
    if not write.failure:
        return _is_answered_with_error(record, refusal)
    if write.texts or _is_broken(record, write):
        return True
    if _is_only_suspected(record, write) and not _is_long_poll(record, write):
        texts = list_possible_texts(record, write)
        return not any(is_read_back(record, text, write.started_at) for text in texts)
    return bool(write.action) and not _is_long_poll(record, write) and _is_intended(record, refusal)


def _is_only_suspected(record: DataRecord, write: Write) -> bool:
    return not (write.texts or _is_broken(record, write)) and bool(list_possible_texts(record, write))


def _is_intended(record: DataRecord, refusal: Refusal) -> bool:
    """Return whether a write without typed text was the purpose of its action. Pages also read with POST."""
    write = refusal.write
    is_explicit = write.is_form or write.method not in {"POST", SOCKET} or "mutation" in write.endpoint[-1]
    if is_explicit or refusal.alert or write.failure == "login" or write.deletes is not None:
        return True
    is_alone = not any(other.action == write.action and other.has_succeeded for other in record.writes)
    return is_alone and write.failure == "status" and write.status not in _PROBE_STATUSES


def _is_answered_with_error(record: DataRecord, refusal: Refusal) -> bool:
    """Return whether an alert is the answer to a write with a good status, rather than a part of the next page."""
    write, alert = refusal.write, refusal.alert
    if alert is None or _quotes_own_text(refusal):
        return alert is not None
    texts = list_possible_texts(record, write)
    is_stored = any(is_read_back(record, text, write.started_at) for text in texts)
    if not alert.is_message and (is_stored or not texts):
        return False  # a red label
    is_standing = any(load.time >= alert.time and has_words(load.text, alert.text) for load in record.loads)
    is_only_echoed = not is_stored and any(
        sighting.is_expected and sighting.place == "content" and is_about(sighting, text)
        for sighting in record.sightings
        for text in texts
    )
    return is_only_echoed or not is_standing


def _quotes_own_text(refusal: Refusal) -> bool:
    alert = refusal.alert
    return bool(
        alert and alert.is_message and any(has_words(alert.text, text) for text in refusal.write.texts)
    )


def _is_broken(record: DataRecord, write: Write) -> bool:
    is_error = write.failure == "connection" or write.status >= HTTPStatus.INTERNAL_SERVER_ERROR
    return is_error and write.is_own and bool(write.action) and not _is_long_poll(record, write)


def _is_long_poll(record: DataRecord, write: Write) -> bool:
    return (
        write.status in _IDLE_STATUSES
        and write.ended_at - write.started_at >= _MIN_LONG_POLL_SECONDS
        and any(other.was_held and not other.action and other.repeats(write) for other in record.writes)
    )


def _is_background(record: DataRecord, refusal: Refusal) -> bool:
    write = refusal.write
    return (
        not write.texts
        and any(other.failure and not other.action and write.repeats(other) for other in record.writes)
        and not _is_blocking_queue(record, write)
    )


def _is_blocking_queue(record: DataRecord, write: Write) -> bool:
    """A page that saves through a queue never sends the typed text if an older entry keeps failing, and says so."""
    if not (write.failure and write.is_own and record.unsent_texts) or write.is_cleanup:
        return False
    # A client error is often routine, so an alert must quote it. Any error will do for other failures.
    is_routine = write.failure != "connection" and write.status < HTTPStatus.INTERNAL_SERVER_ERROR
    quotes = (str(write.status or ""), extract_error_text(write.response))
    return any(
        (not is_routine and _reports_error(record, alert))
        or any(has_words(alert.text, quote) for quote in quotes)
        for alert in record.alerts
        if alert.time >= write.started_at
    )


def _is_allowed(record: DataRecord, refusal: Refusal) -> bool:
    """Return whether the scenario allows a refusal, or expects its message. A server error must be allowed by name."""
    write = refusal.write
    if any(pattern.matches(write) for pattern in record.allowed):
        return True
    if _is_broken(record, write) or (write.texts and write.failure in {"status", "connection"}):
        return False
    messages = [refusal.message, *(alert.text for alert in record.alerts if alert.action == write.action)]
    messages = [refusal.message, *(text for text in messages if _FAILURE_WORDS.search(text))]
    for sighting in record.sightings:
        if not sighting.is_expected or sighting.time < write.started_at:
            continue
        if sighting.place == "nowhere":
            if any(is_about(sighting, text) for text in write.texts):
                return True
        elif not any(has_words(typed.text, sighting.text) for typed in record.typed) and any(
            has_words(message, sighting.text) for message in messages
        ):
            return True
    return any(denied_at >= write.started_at for denied_at in record.denials)
