"""Applies the conclusions of a scenario's `DataRecord`: it waits for the evidence, and reports the findings."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Sequence
from urllib.parse import unquote, urlsplit

lazy from playwright.sync_api import Locator

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.redaction import excerpts
from clusterspec.core.text import join_with_and
from clusterspec.journeys.steps.polling import Evaluation
from clusterspec.probes import deadlines
from clusterspec.probes.browser import data_verdicts, fresh_loads, interactions, refused_writes, rows
from clusterspec.probes.browser.page_text import has_words
from clusterspec.probes.browser.session import host_of, strip_query
from clusterspec.probes.browser.urls import format_url
lazy from clusterspec.probes.browser.data_record import DataRecord, Sighting
lazy from clusterspec.probes.browser.refused_writes import Refusal
lazy from clusterspec.probes.browser.screens import Window

WRITE_FAILED = Rule(
    "WriteFailed",
    summary="An application has refused a change that a page sent: with an error status, an error message or a "
    "redirect to a login. The write was not repeated successfully.",
    remediation="Fix the error that the application reports. Its log at the time of the request has the details.",
)
WRITE_NOT_STORED = Rule(
    "WriteNotStored",
    summary="A page shows the scenario's own data, but a fresh load does not. This is a problem if the fresh load "
    "has the other items of the same list, and otherwise a warning.",
    remediation="Check the application's storage. If another page lists the data, open it and expect the text there.",
)
TEXT_NOT_SENT = Rule(
    "TextNotSent",
    summary="A scenario has typed a text or chosen a file, but no request has carried it to a server.",
    remediation="Add the step that saves the form. If it is there, read the page's errors in the browser's console.",
)
_MAX_RETRY_SECONDS = 15.0
_IDENTIFIER = re.compile(r"[\w-]*\d[\w-]*")
_MAX_QUOTE_LENGTH = 60


def find_refusal(window: Window) -> Refusal | None:
    """Return the most telling refused write. An alert that may be a part of the page is checked by a fresh load."""
    record = window.activity.record
    refusals = refused_writes.list_refusals(record)
    doubtful = [refusal for refusal in refusals if refused_writes.needs_fresh_load(record, refusal)]
    if doubtful and (url := fresh_loads.find_safe_url(window)):
        texts = {text for each in doubtful for text in refused_writes.list_possible_texts(record, each.write)}
        fresh_loads.load_again(window, url, sorted(texts))
        refusals = refused_writes.list_refusals(record)
    return refusals[-1] if refusals else None


def find_final_refusal(window: Window, seconds: float) -> Refusal | None:
    """Return a refused write that the page has had the time to repeat, which is at most `seconds`."""
    record = window.activity.record
    if not refused_writes.list_refusals(record) or (refusal := find_refusal(window)) is None:
        return None
    first = next(
        write
        for write in record.writes
        if write is refusal.write or (write.failure and refusal.write.repeats(write))
    )
    base_wait = min(seconds, _MAX_RETRY_SECONDS if refusal.may_be_retried else interactions.QUIET_SECONDS)
    since = max(first.ended_at, refusal.alert.time if refusal.alert and not refusal.may_be_retried else 0)
    return (
        refusal
        if time.time() >= max(since, window.activity.acted_at) + deadlines.scale_timeout(base_wait)
        else None
    )


def forget_allowed_failure(window: Window) -> None:
    """Keep a write that the scenario allows to fail from marking the page as incomplete."""
    record = window.activity.record
    for write in record.writes if window.failed_script_request else ():
        if strip_query(write.url) == window.failed_script_request and any(
            pattern.matches(write) for pattern in record.allowed
        ):
            window.failed_script_request = ""


def wait_for_delayed_write(window: Window) -> None:
    """Let the page send the last change. Many pages show a change at once, and send it after a delay."""
    activity = window.activity
    quiet_at = activity.acted_at + deadlines.scale_timeout(interactions.QUIET_SECONDS)
    interactions.wait_briefly(window, lambda: time.time() >= quiet_at or not activity.may_send_more)


def wait_for_refusal(window: Window, seconds: float) -> Refusal | None:
    """Let the page finish saving, and return a write that it does not repeat successfully within `seconds`."""
    activity = window.activity
    wait_for_delayed_write(window)

    def is_decided() -> bool:
        activity.scan_alerts()
        if refused_writes.list_refusals(activity.record):
            return find_final_refusal(window, seconds) is not None
        return not activity.is_sending

    interactions.wait_briefly(window, is_decided, min(seconds, _MAX_RETRY_SECONDS))
    return find_refusal(window)


def describe_refusal(refusal: Refusal) -> Evaluation:
    """Quote a refused write, and the step that would allow it."""
    path = excerpts.hide_possible_secrets(urlsplit(refusal.write.url).path, "*")
    return Evaluation(
        is_met=False, description=f'{refusal}; if that is intended, add `a write to "{path}" may fail`'
    )


def find_lost_data(window: Window, own: Sequence[Sighting], seconds: float) -> Sighting | None:
    """Confirm a window's `own` sightings with fresh loads, and return one whose data the server evidently lacks."""
    record, started_at = window.activity.record, time.monotonic()
    while True:
        unconfirmed = [each for each in data_verdicts.list_unconfirmed(record) if each in own and each.url]
        for url in dict.fromkeys(sighting.url for sighting in unconfirmed):
            fresh_loads.load_again(window, url, [each.text for each in unconfirmed if each.url == url])
        lost = [
            each for each in data_verdicts.list_unconfirmed(record) if data_verdicts.is_lost(record, each)
        ]
        # An index or a replica may need a moment.
        if not any(each in own for each in lost) or time.monotonic() - started_at >= min(
            seconds, _MAX_RETRY_SECONDS
        ):
            return next((each for each in lost if each in own), None)


def describe_loss(sighting: Sighting) -> Evaluation:
    """Say which text a fresh load lacks."""
    text, url = _quote(sighting.text), format_url(sighting.url)
    description = f"the page showed {text}, but a fresh load of {url} lists only the other items"
    return Evaluation(is_met=False, description=description)


def list_warnings(record: DataRecord, subject: Ref) -> Iterator[Finding]:
    """Yield what a scenario that has passed leaves in doubt."""
    for refusal in refused_writes.list_background_failures(record)[-1:]:
        host = Ref("Host", "", host_of(refusal.write.url))
        yield Finding.of(
            WRITE_FAILED, host, f"a request fails even before any action: {refusal}", level="warning"
        )
    if unsent := data_verdicts.list_unsent_texts(record):
        message = f"no request has carried {join_with_and([_quote(text) for text in unsent], 3)} to a server"
        yield Finding.of(TEXT_NOT_SENT, subject, message, level="warning")
    elif unconfirmed := data_verdicts.list_unconfirmed(record):
        text, url = _quote(unconfirmed[0].text), format_url(unconfirmed[0].url)
        reason = (
            f"a fresh load of {url} does not"
            if url
            else "it cannot be loaded again without repeating the write"
        )
        yield Finding.of(WRITE_NOT_STORED, subject, f"the page showed {text}, but {reason}", level="warning")


def _quote(text: str) -> str:
    return repr(excerpts.make_page_excerpt(text, _MAX_QUOTE_LENGTH))


def names_own_data(record: DataRecord, text: str, saved_values: Sequence[str]) -> bool:
    """Return whether a step's text names something that the scenario has stored, by any kind of step."""
    is_written = any(has_words(step, text) for _, step in record.other_writes)
    own_texts = (*data_verdicts.list_own_texts(record), *saved_values)
    return bool(text) and (
        record.unique in text.lower() or is_written or any(has_words(text, own) for own in own_texts)
    )


def inspect_target(
    window: Window, control: Locator, saved_values: Sequence[str], *, is_named: bool, follows_own_step: bool
) -> tuple[bool, data_verdicts.Target]:
    """Return whether a control deletes, and the evidence for whose item it deletes."""
    record = window.activity.record
    facts = rows.describe_target(control, data_verdicts.list_own_texts(record))
    deletes, is_in_dialog = facts.pop("deletes"), facts.pop("is_in_dialog")
    facts["is_on_own_page"] |= _is_own_url(window, saved_values)
    # The next control belongs to another item, unless it confirms the deletion.
    is_deleted = record.deletes is not None and any(
        write.has_succeeded and write.deletes is not None and write.started_at >= window.activity.acted_at
        for write in record.writes
    )
    follows_own_step &= not is_deleted or is_in_dialog or not window.loaded_at
    return deletes, data_verdicts.Target(is_named=is_named, follows_own_step=follows_own_step, **facts)


def _is_own_url(window: Window, saved_values: Sequence[str]) -> bool:
    """Return whether the page's URL has `{unique}`, is saved, or has a saved identifier."""
    url = window.page.url
    address = unquote(url.split("/", 3)[-1])
    return window.activity.record.unique in address.lower() or not {
        url,
        *_IDENTIFIER.findall(address),
    }.isdisjoint(saved_values)
