"""Reports a nightly run through every configured channel. The others report a channel that fails."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from clusterspec.inventory import Issues
from clusterspec.nightly import bucket, heartbeat, issues, memory, metrics, news, notifications, session
from clusterspec.nightly.delivery import tried
from clusterspec.nightly.memory import Memory
from clusterspec.nightly.order import Order
from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.provisioning.secret import Secret
from clusterspec.reports.findings import Compared, Seen

WORKS = "works"
_CHANNELS = ("notifications", "issues", "heartbeat")
_ISSUE = "issue"
"""The recipient key of the issue tracker. Other recipients are keyed by their address fingerprint."""


@dataclass
class _Books:
    """Sends a run's messages and keeps the nightly state file and metrics up to date.

    ``unread`` holds the errors from reading the state file. If there are any, the file must not be overwritten.
    """

    order: Order
    known: Memory
    unread: tuple[str, ...] = ()

    @classmethod
    def of(cls, order: Order) -> _Books:
        found = [Memory()]
        unread = tuple(tried("memory", lambda: found.append(memory.read(order.memory))))
        channels = [name for name in _CHANNELS if getattr(order.inventory.nightly, name)]
        return cls(order, found[-1].of_channels(channels), unread)

    def saved(self, night: Night | None, due: float = 0.0) -> Iterator[str]:
        """Write the metrics and the state file, and yield any errors. ``due`` is the running run's deadline."""
        order, settings = self.order, self.order.inventory.nightly
        if folder := settings.metrics:
            place = (folder, order.inventory.cluster.name, order.tier)
            yield from tried(
                "metrics", lambda: metrics.write(*place, self.known, settings.budgets, night, due)
            )
        yield from self.unread or tried("memory", lambda: memory.write(order.memory, self.known))

    def sent(self, channel: str, night: Night, send: Callable[[], object]) -> list[str]:
        """Send through a channel, record the delivery in the state, and return any errors."""
        problems = [*tried(channel, send)]
        known = self.known
        self.known = known.with_failure(channel) if problems else known.with_delivery(channel, night.finished)
        return problems

    def notify(self, name: str, night: Night) -> None:
        """Notify each address that has not yet received this outcome, these findings or the pins reminder.

        Raises ``NotDelivered`` or ``Problem``.
        """
        addresses, word = notifications.listed(self.order.key(name)), night.outcome.word
        told = {address.fingerprint: self.known.last_told(address.fingerprint) for address in addresses}
        unheard = {reader: self._news(reader, night) for reader in told}
        due: dict[Compared[Seen], list[Secret]] = {}
        for address in addresses:
            found = unheard[address.fingerprint]
            if told[address.fingerprint] != word:
                due.setdefault(Compared[Seen](), []).append(address)
            elif found.new or found.mended:
                due.setdefault(found, []).append(address)
            elif night.to_pin and night.to_pin != self.known.to_pin:
                due.setdefault(Compared[Seen](), []).append(address)
        failed: dict[Secret, str] = {}
        for found, readers in due.items():
            failed |= notifications.announce(readers, news.told(night, found))
        waiting = {address.fingerprint for address in failed}
        kept = {
            reader: found for reader, found in self.known.findings.items() if reader in {*waiting, _ISSUE}
        }
        self.known = replace(
            self.known,
            told={reader: before if reader in waiting else word for reader, before in told.items()},
            announced=self.known.announced if failed else word,
            to_pin=self.known.to_pin if failed or not night.run_id else night.to_pin,
            findings=kept
            | {reader: news.still_open(unheard[reader]) for reader in told if reader not in waiting},
        )
        notifications.raise_for(failed)

    def track(self, tracker: Issues, night: Night) -> None:
        """Open, comment on or close the issue. Raises ``NotDelivered`` or ``Problem``."""
        found = self._news(_ISSUE, night)
        comment = news.told(night, found) if found.new or found.mended else None
        issues.update(tracker, self.order.key(tracker.credential), night, comment)
        if night.outcome in {Outcome.RED, Outcome.GREEN}:
            self.known = replace(self.known, findings={**self.known.findings, _ISSUE: news.still_open(found)})

    def _news(self, reader: str, night: Night) -> Compared[Seen]:
        """Compare the findings with those that a recipient already received.

        State files from earlier releases list no findings, so their recipients are assumed to know the current ones.
        """
        return news.since(self.known.findings.get(reader, night.findings), night)


def begin(order: Order, started: float | None = None) -> Iterator[str]:
    """Report that a nightly run has started. Yield an error message for each channel that fails.

    ``started`` is the Unix start time, by default now. It must equal `Night.started`, because Healthchecks matches
    the end of a run to its start.
    """
    books, settings = _Books.of(order), order.inventory.nightly
    now = time.time() if started is None else started
    books.known = books.known.begun(now)
    yield from books.saved(None, now + settings.deadline + session.GRACE)
    if beat := settings.heartbeat:
        yield from tried("heartbeat", lambda: heartbeat.begin(beat, order.key(beat.credential), now))


def end(order: Order, night: Night) -> Iterator[str]:
    """Report the outcome of a nightly run. Yield an error message for each channel that fails.

    A run in a maintenance window is only recorded, and its heartbeat repeats the previous state.
    """
    books, settings = _Books.of(order), order.inventory.nightly
    before = books.known
    books.known = before.after(night)
    problems = [*books.saved(night)]
    senders: dict[str, Callable[[], object]] = {}
    if name := settings.notifications:
        senders["notifications"] = lambda: books.notify(name, night)
    if tracker := settings.issues:
        senders["issues"] = lambda: books.track(tracker, night)
    for channel, send in senders.items():
        if not night.maintenance:
            problems += books.sent(channel, night, send)
        elif before.delivered.get(channel, before.finished) >= before.finished:
            books.known = books.known.with_delivery(channel, night.finished)
    if beat := settings.heartbeat:
        others = tuple(problems)
        well = not (before.alarmed or others) if night.maintenance else heartbeat.is_well(night, others)
        books.known = replace(books.known, alarmed=not well)
        problems += books.sent(
            "heartbeat",
            night,
            lambda: heartbeat.end(beat, order.key(beat.credential), night, others, well=well),
        )
    yield from dict.fromkeys([*problems, *books.saved(night)])


def test(order: Order) -> Mapping[str, str]:
    """Send a test message through every channel, and return each channel's result."""
    found = _tested(order)
    if beat := order.inventory.nightly.heartbeat:
        found["heartbeat"] = (
            "not tried: Gatus counts every message as a result"
            if beat.kind == "gatus"
            else _result("heartbeat", lambda: heartbeat.test(beat, order.key(beat.credential)))
        )
    return found


def first_heartbeat(order: Order) -> Mapping[str, str]:
    """Test every channel and, if all work, start the timers of the heartbeat monitor and the alerts.

    Return each channel's result. An alarm raised by an earlier run is not cleared.
    """
    settings, found = order.inventory.nightly, _tested(order)
    folders = {"metrics": settings.metrics, "pages": settings.pages, "saved runs": order.out}
    found |= {name: _result(name, partial(_write_to, each)) for name, each in folders.items() if each}
    beat = settings.heartbeat
    if not settings.channels:
        return {**found, "heartbeat": "The heartbeat failed: the inventory has no [nightly.heartbeat]."}
    if set(found.values()) != {WORKS}:
        return {**found, "heartbeat": "not sent"} if beat else found
    books, said = _Books.of(order), f"Nightly runs of {order.inventory.cluster.name} are installed."
    well = not books.known.alarmed
    if beat:
        found["heartbeat"] = _result(
            "heartbeat", lambda: heartbeat.arm(beat, order.key(beat.credential), said, well=well)
        )
    if set(found.values()) == {WORKS} and not books.known.finished:
        books.known = books.known.begun(time.time())
        found["saved runs"] = next(books.saved(None), WORKS)
    return found


def _tested(order: Order) -> dict[str, str]:
    settings, tests = order.inventory.nightly, dict[str, Callable[[], object]]()
    if name := settings.notifications:
        title = f"Test message from the nightly runs of {order.inventory.cluster.name}"
        tests["notifications"] = lambda: notifications.send(order.key(name), title, "Nothing is wrong.")
    if tracker := settings.issues:
        tests["issues"] = lambda: issues.test(tracker, order.key(tracker.credential))
    if place := settings.bucket:
        tests["bucket"] = lambda: bucket.test(order, place)
    return {channel: _result(channel, send) for channel, send in tests.items()}


def _result(channel: str, send: Callable[[], object]) -> str:
    return next(tried(channel, send), WORKS)


def _write_to(folder: Path) -> None:
    tempfile.TemporaryFile(dir=folder).close()
