"""Stores the state that one verification passes to the next, in one file per cluster.

Saved runs cannot serve this purpose: frequent checks prune them, and they do not contain the verdict of ``verify``.
"""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field, fields
from functools import cache
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.core.state.formats import Format
from clusterspec.reports.evaluation.findings import get_finding_key, is_among
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Cause
from clusterspec.verify.changes.model import BoundVolume
from clusterspec.verify.memory.change_records import ObjectRecord
from clusterspec.verify.memory.original_values import OriginalValues

_FOLDER = "verify"
FORMAT = Format("verification state")


@dataclass(frozen=True, slots=True)
class OpenProblem:
    """A problem or a warning that a change has caused, and that has not been fixed.

    Attributes:
        cause: The finding, with the change to which it was first attributed.
        scenarios: The ids of the scenarios that reported it.
        baseline: The id of the baseline run of the verification that first reported it.
        last_seen: The id of the newest run at the time when the problem was last observed.
        original_specs: A digest of each responsible object before the change. Only earlier releases write it.
        original_values: The values that the responsible changes have replaced, by which a revert is recognized.
        commits: The ids of the commits that may have made those changes.
        is_on_path: Whether the failing object is known to depend on those changes.
        is_older: Whether the problem already existed in the baseline.
        attempts: The ids of the commits that have edited the responsible objects since the problem was last observed.

    """

    cause: Cause
    scenarios: tuple[str, ...] = ()
    baseline: str = ""
    last_seen: str = ""
    original_specs: Mapping[str, str] = field(default_factory=dict[str, str])
    original_values: OriginalValues = field(default_factory=dict[str, Mapping[str, str]])
    commits: tuple[str, ...] = ()
    is_on_path: bool = True
    is_older: bool = False
    attempts: tuple[str, ...] = ()

    def matches(self, scenario: str, cause: Cause) -> bool:
        """Whether a finding is this problem. The reason may differ, as it does for a crashing pod."""
        if cause.object and is_among(cause, [self.cause]):
            return True
        if cause.warning:
            return False
        has_same_subject = get_finding_key(cause)[0] == get_finding_key(self.cause)[0] or (
            cause.reason == self.cause.reason and cause.object in self.cause.effects
        )
        return has_same_subject and scenario in self.scenarios and cause.latent == self.cause.latent


@dataclass(frozen=True, slots=True)
class VerificationState:
    """The content of the state file.

    Attributes:
        last_settled: The id of the newest run at the end of the last verification in which the cluster settled.
        volumes: The PVCs that are expected to keep their volumes, including those whose loss is not yet allowed.
        allowed_losses: The PVCs and volumes whose loss the user has allowed.
        records: The changed objects that have not been exercised, reverted or accepted.
        warnings: The regressions that are only warnings.
        fixes: The ids of the latest commits after which a problem was checked again and had gone.
        possible_fixes: The ids of the latest commits that have overwritten an edit which was never checked, and may
            have been faulty. Releases up to 0.4.0 lack this key, and their `fixes` need correcting.

    """

    last_settled: str = ""
    problems: tuple[OpenProblem, ...] = ()
    volumes: tuple[tuple[str, BoundVolume], ...] = ()
    allowed_losses: tuple[tuple[str, BoundVolume], ...] = ()
    records: tuple[ObjectRecord, ...] = ()
    warnings: tuple[OpenProblem, ...] = ()
    fixes: tuple[str, ...] = ()
    possible_fixes: tuple[str, ...] | None = None


def locate_state(out: Path, cluster: str) -> Path:
    """Return the state file of a cluster, given its UID or name. ``out`` holds the saved runs."""
    return out / _FOLDER / f"{text.make_slug(cluster)}.json"


def list_state_files(out: Path) -> list[Path]:
    """Return the state files of all clusters."""
    return sorted((out / _FOLDER).glob("*.json"))


def load_state(file: Path) -> VerificationState:
    """Read the state; it is empty if the file is missing or damaged. Raises `formats.Newer`."""
    state = FORMAT.recall(file, _build_adapter().validate_python)
    return state or VerificationState()


def require_readable(out: Path) -> None:
    """Raise `formats.Newer` if a newer release wrote a state file, whose open problems would be overlooked."""
    for file in list_state_files(out):
        load_state(file)


@cache
def _build_adapter() -> TypeAdapter[VerificationState]:
    return TypeAdapter(VerificationState)


def save_state(file: Path, state: VerificationState, redactor: Redactor) -> None:
    """Replace the state file. Raises OSError or `SecretFound`."""
    store.write(file, json.dumps(FORMAT.add_version(_encode(state)), default=_encode), redactor, list)


def _encode(record: Any) -> dict[str, object]:
    # `dataclasses.asdict` would also convert each `Ref`, which must remain a string.
    return {member.name: getattr(record, member.name) for member in fields(record)}
