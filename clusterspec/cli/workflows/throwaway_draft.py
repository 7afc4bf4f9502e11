"""The part of ``clusterspec init`` that drafts `[throwaway]` from a repository."""

import os
import shlex
from pathlib import Path

lazy import tomli_w

from clusterspec.core import userfiles
lazy from clusterspec.bootstrap.throwaway.planning.draft import ThrowawayDraft, draft_settings
lazy from clusterspec.cli.discovery import completion
lazy from clusterspec.target.inventory import ParsedInventory
lazy from clusterspec.target.inventory.problem import UserError

_COMMAND = ("pytest", "-m", "bootstrap", "--target=throwaway")
_TRY = "  first run: "


def draft_table(checkout: Path | None) -> tuple[str, list[str]]:
    """Return the table and the notes; no table for a repository that neither Flux nor Argo CD deploys."""
    if checkout is None:
        return "", []
    try:
        draft = draft_settings(checkout)
    except UserError as error:
        return "", [f"[throwaway] was not drafted: {error.says}"]
    return f"\n{draft.text}", _list_notes(draft)


def draft_without_cluster(checkout: Path, file: Path) -> tuple[str, list[str]]:
    """Return an inventory with only the repository, and the notes. Raises UserError."""
    draft = draft_settings(checkout)
    # A relative path also holds in another checkout, such as that of a pull request.
    head = tomli_w.dumps({"schema": 1, "repository": {"path": os.path.relpath(checkout, file.parent)}})
    return f"{head}\n{draft.text}", _list_notes(draft)


def _list_notes(draft: ThrowawayDraft) -> list[str]:
    selection = [f"--application={draft.first}"] if draft.first else []
    return [*draft.notes, f"{_TRY}{shlex.join([*_COMMAND, *selection])}"]


def take_command(notes: list[str]) -> list[str]:
    """Remove the first throwaway run from the notes, and return its words; without one, a run of everything."""
    for note in (note for note in notes if note.startswith(_TRY)):
        notes.remove(note)
        return shlex.split(note.removeprefix(_TRY))
    return [*_COMMAND]


def add_to_file(checkout: Path | None, existing: ParsedInventory, file: Path) -> list[str]:
    """Append the table to an inventory that lacks it. Return the notes; none if the file is unchanged."""
    if existing.throwaway is not None or existing.cluster.provider == "lab":
        return []
    table, notes = draft_table(checkout)
    if not table:
        return []
    completion.rewrite_file(file, userfiles.read_text(file).rstrip("\n") + "\n" + table)
    return notes
