"""Turns input events into steps.

Each user action is one entry in a list. An event often pops the last entry and appends a better one: a click on a field
and five keystrokes become one "fills in", and two clicks become a double click.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from clusterspec._recorder.sentences import Reference, Step, Value

if TYPE_CHECKING:
    from clusterspec._recorder.naming import Replica

_CLICK, _FILL, _TYPE, _PRESS = "clicks {}", "fills in {} with {}", "types {}", "presses {}"
_ENTER_SUFFIX = " and presses Enter"
_NO_NAME = "an element was used that has neither a name nor a usable selector"


@dataclass(frozen=True, slots=True)
class Event:
    """A browser event that `listen.js` reports.

    Attributes:
        kind: A case of `Transcript.add`. "fill" has a field's whole value; "type" has text typed outside a field.
        id: Identifies the control. A label has the id of its field.
        checked: "true" or "false": the state of a checkbox after an input event, or before a click.
        is_revealed: Whether the target is only displayed while the pointer is on an ancestor.

    """

    kind: str
    id: str = ""
    text: str = ""
    checked: str = ""
    is_secret: bool = False
    has_focus: bool = False
    is_revealed: bool = False
    is_selected_by_clicks: bool = False


@dataclass(slots=True)
class _Entry:
    """The steps for one action, and the details that a later event needs to amend them."""

    steps: list[Step]
    event: Event
    reference: Reference | None = None
    as_list: Reference | None = None  # the clicked element's name as a list, if it may have opened one


class Transcript:
    """The steps of a recording."""

    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._entries: list[_Entry] = []
        self._secrets: dict[str, str] = {}
        self.is_cleanup = False

    def list_typed_secrets(self) -> list[str]:
        """Return the last value of each secret field."""
        return list(self._secrets.values())

    def list_steps(self, *, is_complete: bool) -> list[Step]:
        """Return the steps, with the clean-up before the final expectations so that it also runs if they fail.

        An incomplete recording leaves out text that is being typed, which may be the beginning of a secret.
        """
        entries = self._entries
        if not is_complete and self._last_kind in {"fill", "type"}:
            entries = entries[:-1]
        steps = [step for entry in entries for step in entry.steps]
        main = [step for step in steps if not step.is_cleanup]
        end = len(main)
        while end and main[end - 1].keyword == "Then":
            end -= 1
        return [*main[:end], *(step for step in steps if step.is_cleanup), *main[end:]]

    def add_step(self, step: Step) -> None:
        """Add a step that does not come from an input event."""
        self._append(Event("step"), step)

    def cancel_click(self) -> None:
        """Remove the click whose confirmation the user has cancelled, since the step would accept it."""
        if self._last_kind in {"click", "double-click"}:
            self._entries.pop()

    def add(self, event: Event) -> None:
        """Apply an event. The event's document, if any, must already be loaded into the replica."""
        match event.kind:
            case "click" | "right-click" | "hover":
                self._add_click(event)
            case "focus":
                self._append(event)
            case "double-click" | "drag" | "selection" if self._last_kind == "click":
                self._replace_last_click(event)
            case "fill":
                self._add_fill(event)
            case "select" | "check" | "upload":
                self._add_choice(event)
            case "type" | "key":
                self._add_key(event)
            case "expect":
                self._add_expectation(event)
            case "clean-up":
                self.is_cleanup = not self.is_cleanup
            case _:
                pass

    @property
    def _last_kind(self) -> str:
        return self._entries[-1].event.kind if self._entries else ""

    @property
    def _ends_with_tab(self) -> bool:
        return self._last_kind == "key" and self._entries[-1].event.text.endswith("Tab")

    def _append(self, event: Event, *steps: Step, reference: Reference | None = None) -> _Entry:
        # Tab only matters to a step that uses the focus, or in a field, where it may confirm a suggestion.
        while event.kind not in {"type", "key"} and self._ends_with_tab and not self._entries[-1].event.id:
            self._entries.pop()
        entry = _Entry([replace(step, is_cleanup=self.is_cleanup) for step in steps], event, reference)
        self._entries.append(entry)
        return entry

    def _add_click(self, event: Event) -> None:
        """Add a click, or "selects" for an option of the list just opened, or "checks" for an ARIA checkbox."""
        replica, hover = self._replica, list[Step]()
        if event.is_revealed and replica.choose("revealer", exact=True) and self._last_kind != "hover":
            hover = [_make_step("hovers over {}", replica.find_reference("element"))]
        if not replica.choose("target"):
            return
        previous = self._entries[-1] if self._entries else None
        if event.kind == "click" and previous and previous.as_list and replica.is_option and not hover:
            option = replica.find_name("option")
            if option and not option.near:
                self._entries.pop()
                self._append(Event("select"), Step("selects {} in {}", (option.name, previous.as_list)))
                return
        if event.kind == "click" and event.checked and (checkbox := replica.find_name("checkbox")):
            step = _make_check_step(checkbox, is_checked=event.checked != "true")
            self._append(Event("check"), *hover, step)
            return
        reference = replica.find_reference("button or link" if event.kind == "click" else "element")
        template = {"click": _CLICK, "right-click": "right-clicks {}", "hover": "hovers over {}"}[event.kind]
        entry = self._append(event, *hover, _make_step(template, reference), reference=reference)
        entry.as_list = replica.find_name("list") if event.kind == "click" and replica.opens_list else None

    def _replace_last_click(self, event: Event) -> None:
        """Turn the last click into a double click or a drag, or drop it if it only selected text."""
        entry = self._entries.pop()
        if event.kind == "double-click":
            # Use the first click's target, because that click may have changed the page.
            entry = self._entries.pop() if self._last_kind == "click" else entry
            step = _make_step("double-clicks {}", entry.reference)
            self._append(event, *entry.steps[:-1], step, reference=entry.reference)
        elif event.kind == "drag" and self._replica.choose("target", exact=True):
            step = _make_step("drags {} to {}", entry.reference, self._replica.find_reference("element"))
            self._append(event, *entry.steps[:-1], step)  # keeps a hover that preceded the click

    def _add_fill(self, event: Event) -> None:
        if event.is_secret:
            self._secrets[event.id] = event.text
        reference = None
        # One step replaces the click on the field and every earlier value.
        while self._last_kind in {"fill", "click", "focus"} and self._entries[-1].event.id == event.id:
            entry = self._entries.pop()
            reference = entry.reference if entry.event.kind == "fill" else reference
        if reference is None and self._replica.choose("target"):
            reference = self._replica.find_reference("field")
        if self._ends_with_tab:
            self._entries.pop()
        label = reference.name if reference else ""
        first, *rest = [event.text] if event.is_secret else event.text.split("\n")
        step = _make_step(_FILL, reference, Value(first, label, event.is_secret))
        self._append(event, step, *_list_typing_steps(rest, label), reference=reference)

    def _add_choice(self, event: Event) -> None:
        """Add a "select", "check" or "upload" event, in place of the preceding entry for the same control."""
        last = self._entries[-1] if self._entries else None
        is_same_control = last is not None and last.event.id == event.id
        has_target = self._replica.choose("target")
        if event.kind == "select" and has_target:
            step = _make_step("selects {} in {}", event.text, self._replica.find_reference("list"))
        elif event.kind == "check" and has_target and (is_same_control or event.has_focus):
            reference = self._replica.find_name("checkbox")
            if reference is None and is_same_control and self._last_kind == "click":
                return  # A styled checkbox may be reachable only by a click on its label.
            reference = reference or self._replica.find_selector("checkbox")
            step = _make_check_step(reference, is_checked=event.checked == "true")
        elif event.kind == "upload" and event.text:
            button = last.reference if last and last.event.kind == "click" else None
            reference = button
            if has_target:
                by_name = self._replica.find_name("file field")
                reference = by_name or button or self._replica.find_selector("file field")
            step = _make_step("uploads {} to {}", f"files/{event.text}", reference)
            step = replace(step, note=step.note or "copy the uploaded file to the suite's folder files/")
            is_same_control = is_same_control or button is not None
        else:
            return
        if is_same_control:
            self._entries.pop()
        self._append(event, step)

    def _add_key(self, event: Event) -> None:
        """Extend or shorten the text being typed, join Enter to the preceding "fills in", or add a key press."""
        last = self._entries[-1] if self._entries else None
        if last and last.event.kind == "type" and (event.kind == "type" or event.text == "Backspace"):
            self._entries.pop()
            text = last.event.text + event.text if event.kind == "type" else last.event.text[:-1]
            event = Event("type", text=text)
        if event.kind == "type":
            if steps := _list_typing_steps(event.text.split("\n"))[1:]:  # no Enter before the first line
                self._append(event, *steps)
        elif last and last.event.id == event.id and event.text == "Enter" and _has_single_step(last, _FILL):
            last.steps = [replace(last.steps[0], template=_FILL + _ENTER_SUFFIX)]
            last.event = Event("submit")
        else:
            self._append(event, Step(_PRESS, (event.text,)))

    def _add_expectation(self, event: Event) -> None:
        if not event.text:
            return
        if event.is_selected_by_clicks:  # The double or triple click is not part of the journey.
            for kind in ("click", "double-click"):
                if self._last_kind == kind:
                    self._entries.pop()
        self._append(event, Step("sees {}", (event.text,), "Then"))


def _list_typing_steps(lines: Sequence[str], label: str = "") -> list[Step]:
    """Return the steps that type each line after pressing Enter."""
    steps: list[Step] = []
    for line in lines:
        steps.append(Step(_PRESS, ("Enter",)))
        if line:
            steps.append(Step(_TYPE, (Value(line, label),)))
    return steps


def _has_single_step(entry: _Entry, template: str) -> bool:
    return [step.template for step in entry.steps] == [template]


def _make_step(template: str, *arguments: str | Value | Reference | None) -> Step:
    present = tuple(argument for argument in arguments if argument is not None)
    return Step(template, present) if len(present) == len(arguments) else Step("", note=_NO_NAME)


def _make_check_step(reference: Reference | None, *, is_checked: bool) -> Step:
    return _make_step("checks {}" if is_checked else "unchecks {}", reference)
