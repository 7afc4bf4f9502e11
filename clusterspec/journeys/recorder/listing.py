"""Lists the controls and headings of a page as steps."""

import time
from contextlib import suppress
from dataclasses import dataclass, field

from clusterspec.journeys.recorder.naming import ListedControl, Replica, wrap_script
from clusterspec.journeys.recorder.sentences import Step, Value, Writer
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.page_text import list_loaded_frames
lazy from clusterspec.probes.browser.screens import Window

MAX_CONTROLS = 150
_STABLE_SECONDS = 1.0
_MAX_WAIT_SECONDS = 20.0


@dataclass(slots=True)
class Listing:
    """The steps for a page, and the number of controls beyond `MAX_CONTROLS`."""

    steps: list[Step] = field(default_factory=list[Step])
    left_out: int = 0


def list_steps(window: Window, replica: Replica, writer: Writer) -> Listing:
    """Wait until the page stops changing, and return a step for each of its controls."""
    _wait_until_stable(window)
    listing, remaining = Listing(), MAX_CONTROLS
    for frame in list_loaded_frames(window.page):
        with suppress(BrowserError):  # the frame is gone
            if frame.parent_frame and not frame.frame_element().is_visible():
                continue
            replica.load(frame.evaluate(wrap_script("return copyDocument(new Map());")), frame)
            controls = replica.list_controls()
            steps = (_make_step(replica, writer, control) for control in controls[:remaining])
            listing.steps += filter(None, steps)
            listing.left_out += len(controls[remaining:])
            remaining -= len(controls[:remaining])
    listing.steps = sorted(dict.fromkeys(listing.steps), key=lambda step: step.keyword == "Then")
    return listing


def _wait_until_stable(window: Window) -> None:
    started_at = changed_at = time.monotonic()
    previous = None
    while (now := time.monotonic()) < min(changed_at + _STABLE_SECONDS, started_at + _MAX_WAIT_SECONDS):
        screen = window.read_screen()
        is_blank = screen is None or not (screen.lines or screen.controls)
        if is_blank or screen != previous or window.is_awaiting_content:
            previous, changed_at = screen, now


def _make_step(replica: Replica, writer: Writer, control: ListedControl) -> Step | None:
    kind = control.kind
    if kind == "text":
        is_usable = control.text and writer.can_name(control.text)
        return Step("sees {}", (control.text,), "Then") if is_usable else None
    if not (replica.choose(control.mark) and (reference := replica.find_reference(kind))):
        return None
    template, arguments = {
        "field": ("fills in {} with {}", (reference, Value("TEXT", reference.name, replica.is_secret_field))),
        "list": ("selects {} in {}", (control.text or "OPTION", reference)),
        "checkbox": ("checks {}", (reference,)),
        "file field": ("uploads {} to {}", ("files/NAME", reference)),
    }.get(kind, ("clicks {}", (reference,)))
    return Step(template, arguments)
