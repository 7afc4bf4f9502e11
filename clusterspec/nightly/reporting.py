"""Reports a night by every channel of the inventory. One that fails is reported by the others."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace

from clusterspec.nightly import bucket, heartbeat, issues, memory, metrics, notifications
from clusterspec.nightly.memory import Memory
from clusterspec.nightly.order import Order
from clusterspec.nightly.outcome import Night
from clusterspec.nightly.sending import tried


def begin(order: Order) -> Iterator[str]:
    """Report that a night begins; yield a sentence for each channel that fails."""
    known = memory.read(order.memory).begun(time.time())
    settings = order.inventory.nightly
    yield from _saved(order, known, None)
    if beat := settings.heartbeat:
        yield from tried(
            "heartbeat", lambda: heartbeat.begin(beat, order.key(beat.credential), known.started)
        )


def end(order: Order, night: Night) -> Iterator[str]:
    """Report the outcome of a night; yield a sentence for each channel that fails."""
    known = memory.read(order.memory).after(night)
    settings = order.inventory.nightly
    problems = [*_saved(order, known, night)]
    channels: dict[str, Callable[[], object]] = {}
    if (name := settings.notifications) and known.announced != night.outcome.word:
        channels["notifications"] = lambda: notifications.notify(order.key(name), night)
    if tracker := settings.issues:
        channels["issues"] = lambda: issues.update(tracker, order.key(tracker.credential), night)
    failed = {channel: [*tried(channel, send)] for channel, send in channels.items()}
    problems += [each for sentences in failed.values() for each in sentences]
    if beat := settings.heartbeat:
        key = beat.credential
        failed["heartbeat"] = [
            *tried("heartbeat", lambda: heartbeat.end(beat, order.key(key), night, tuple(problems)))
        ]
        problems += failed["heartbeat"]
    yield from problems
    # Without a change there was nothing to notify of.
    for channel in {*failed, *(["notifications"] if settings.notifications else [])}:
        known = known if failed.get(channel) else known.with_delivery(channel, night.finished)
    if not failed.get("notifications"):
        known = replace(known, announced=night.outcome.word)
    yield from _saved(order, known, night)


def test(order: Order) -> Mapping[str, str]:
    """Send a test message by every channel; return the result of each."""
    settings, found = order.inventory.nightly, dict[str, str]()

    def attempt(channel: str, send: Callable[[], object]) -> None:
        found[channel] = next(iter(tried(channel, send)), "works")

    if name := settings.notifications:
        title = f"A test of the nights of {order.inventory.cluster.name}"
        attempt("notifications", lambda: notifications.send(order.key(name), title, "Nothing is wrong."))
    if tracker := settings.issues:
        attempt("issues", lambda: issues.opened(tracker, order.key(tracker.credential), ""))
    if place := settings.bucket:
        attempt("bucket", lambda: bucket.test(order, place))
    if beat := settings.heartbeat:
        if beat.kind == "gatus":
            found["heartbeat"] = "not tried: Gatus counts every message as a result"
        else:
            attempt("heartbeat", lambda: heartbeat.test(beat, order.key(beat.credential)))
    return found


def _saved(order: Order, known: Memory, night: Night | None) -> Iterator[str]:
    """Write the memory and the figures."""
    settings, cluster = order.inventory.nightly, order.inventory.cluster.name

    def figures() -> None:
        if settings.metrics is not None:
            metrics.write(settings.metrics, cluster, order.tier, known, settings.budgets, night)

    yield from tried("metrics", figures)
    yield from tried("memory", lambda: memory.write(order.memory, known))
