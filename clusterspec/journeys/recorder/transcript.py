"""Turns input events into steps.

Each user action is one entry in a list. An event often pops the last entry and appends a better one: a click on a field
and five keystrokes become one "fills in", and two clicks become a double click.
"""

import base64
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from clusterspec.journeys.recorder.sentences import CLICK, SEES, Reference, Step, Trace, Value
from clusterspec.probes.browser import page_secrets
lazy from clusterspec.journeys.recorder.naming import Replica

_FILL, _TYPE, _PRESS = "fills in {} with {}", "types {}", "presses {}"
_ENTER_SUFFIX = " and presses Enter"
_NO_NAME = "an element was used that has neither a name nor a usable selector"


@dataclass(frozen=True, slots=True)
class Event:
    """A browser event that `listen.js` reports.

    Attributes:
        kind: A case of `Transcript.add`. "fill" has a field's whole value; "type" has text typed outside a field.
        id: Identifies the control. A label has the id of its field.
        checked: "true" or "false": the state of a checkbox after an input event, or before a click.
        names: The labels and other names of a field, one per line.
        is_revealed: Whether the target is only displayed while the pointer is on an ancestor.
        own_texts: The lines with the unique word that identify the target's row or section.
        own_row: The tag of that row, if it is a row of a table or a list.
        is_own_row: Whether they identify one item among others, rather than the subject of the page.
        url: The page's URL. `Trace` explains it and the remaining fields.

    """

    kind: str
    id: str = ""
    text: str = ""
    checked: str = ""
    names: str = ""
    is_secret: bool = False
    has_focus: bool = False
    is_revealed: bool = False
    is_selected_by_clicks: bool = False
    has_more: bool = False
    own_texts: str = ""
    own_row: str = ""
    is_own_row: bool = False
    url: str = ""
    shows_own_data: bool = False
    is_about_own_data: bool = False
    is_in_overlay: bool = False


@dataclass(slots=True)
class _Entry:
    """The steps for one action, and the details that a later event needs to amend them."""

    steps: list[Step]
    event: Event
    reference: Reference | None = None
    as_list: Reference | None = None  # the clicked element's name as a list, if it may have opened one
    opens_chooser: bool = False


class Transcript:
    """The steps of a recording. `store_file` copies an uploaded file into the suite, and returns its path or ""."""

    def __init__(self, replica: Replica, store_file: Callable[[str, bytes], str] = lambda *_: "") -> None:
        self._replica, self._store_file = replica, store_file
        self._trace = Trace()
        self._entries: list[_Entry] = []
        self._secrets: dict[str, str] = {}
        self.is_cleanup = False

    def list_typed_secrets(self) -> list[str]:
        """Return the last value of each secret field."""
        return list(self._secrets.values())

    def list_steps(self, *, is_complete: bool) -> list[Step]:
        """Return the steps in the order of the actions.

        An incomplete recording leaves out text that is being typed, which may be the beginning of a secret.
        """
        entries = self._entries
        if not is_complete and self._last_kind in {"fill", "type"}:
            entries = entries[:-1]
        return [step for entry in entries for step in entry.steps]

    def add_write(self, *, has_own_data: bool = False) -> None:
        """Note that the last action has caused a write, or was confirmed in a dialog."""
        steps = self.list_steps(is_complete=True)
        if action := next((step for step in reversed(steps) if step.keyword == "When"), None):
            action.trace.has_written = not action.trace.is_opening
            action.trace.has_sent_own_data |= has_own_data and not action.trace.is_opening

    def add_step(self, step: Step) -> None:
        """Add a step that does not come from an input event."""
        self._append(Event("step"), step)

    def cancel_click(self) -> None:
        """Remove the click whose confirmation the user has cancelled, since the step would accept it."""
        if self._last_kind in {"click", "double-click"}:
            self._entries.pop()

    def add(self, event: Event) -> None:  # noqa: C901 - one case for each kind
        """Apply an event. The event's document, if any, must already be loaded into the replica."""
        self._note_scene(event)
        match event.kind:
            case "click" | "right-click" | "hover":
                self._add_click(event)
            case "focus":
                self._append(event)
            case "double-click" | "drag" | "selection" if self._last_kind == "click":
                self._replace_last_click(event)
            case "fill":
                self._add_fill(event)
            case "select" | "check":
                self._add_choice(event)
            case "chooser" | "upload" | "file" | "dropped-file":
                self._add_file_event(event)
            case "undo":
                self._undo()
            case "type" | "key":
                self._add_key(event)
            case "expect":
                self._add_expectation(event)
            case "clean-up":
                self.is_cleanup = not self.is_cleanup
            case _:
                pass

    def _note_scene(self, event: Event) -> None:
        self._trace.url = event.url
        if event.kind in {"click", "right-click", "hover", "select", "check", "upload"} or (
            event.kind == "fill" and self._last_kind != "fill"
        ):
            self._trace = Trace(
                event.url,
                shows_own_data=event.shows_own_data,
                is_about_own_data=event.is_about_own_data,
                is_in_overlay=event.is_in_overlay,
            )
        # The only row of a list has unambiguous names now, but in another run that row may be somebody else's.
        is_bound = event.is_own_row or self.is_cleanup
        self._replica.set_own_section(event.own_texts.splitlines() if is_bound else (), event.own_row)

    def _undo(self) -> None:
        while self._entries and not self._entries.pop().steps:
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
        traced = [
            replace(
                step, is_cleanup=self.is_cleanup, trace=step.trace if step.trace.url else replace(self._trace)
            )
            for step in steps
        ]
        entry = _Entry(traced, event, reference)
        self._entries.append(entry)
        return entry

    def _add_click(self, event: Event) -> None:
        """Add a click, or "selects" for an option of the list just opened, or "checks" for an ARIA checkbox."""
        replica, hover = self._replica, list[Step]()
        if event.is_revealed and replica.choose("revealer", exact=True) and self._last_kind != "hover":
            hover = [_make_step("hovers over {}", replica.find_reference("element"))]
        if not replica.choose("target"):
            return  # the margin of the page, outside its body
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
        template = {"click": CLICK, "right-click": "right-clicks {}", "hover": "hovers over {}"}[event.kind]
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
        if page_secrets.Field(event.text, event.names.splitlines(), event.is_secret).is_secret:
            event = replace(event, is_secret=True)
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
        """Add a "select" or "check" event, in place of the preceding entry for the same control."""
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
        else:
            return
        if is_same_control:
            self._entries.pop()
        self._append(event, step)

    def _add_file_event(self, event: Event) -> None:
        """Add an upload in place of the clicks that opened the file chooser. Its content follows in another event."""
        if event.kind == "chooser" and self._last_kind == "click":
            self._entries[-1].opens_chooser = True
        elif event.kind == "dropped-file":
            self.add_step(Step("", note="a file was dropped here; write an `uploads` step for it"))
        elif event.kind == "upload" and event.text:
            reference = None
            while self._entries and self._entries[-1].opens_chooser:  # the user may have cancelled it before
                button = self._entries.pop().reference
                reference = reference or (button and replace(button, kind="file field", tag=""))
            if reference is None and self._replica.choose("target"):
                reference = self._replica.find_reference("file field")
            step = _make_step("uploads {} to {}", f"files/{event.text}", reference)
            others = (
                [Step("", note="only the first of the chosen files is uploaded")] if event.has_more else []
            )
            note = step.note or "copy the uploaded file to the suite's folder files/"
            self._append(event, replace(step, note=note), *others)
        elif event.kind == "file":
            uploads = [
                entry for entry in self._entries if (entry.event.kind, entry.event.id) == ("upload", event.id)
            ]
            with suppress(
                IndexError, ValueError
            ):  # the upload was undone, or a script of the page sent the event
                upload = uploads[-1]
                step, path = (
                    upload.steps[0],
                    self._store_file(upload.event.text, base64.b64decode(event.text)),
                )
                if path and step.template:
                    upload.steps[0] = replace(step, arguments=(path, step.arguments[1]), note="")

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
        self._append(event, Step(SEES, (event.text,), "Then"))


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
