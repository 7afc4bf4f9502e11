"""Stores the record of each canary: that it was created, and the values that identify its data.

A canary is test data whose survival later runs check. Its record has two copies, because either can be lost: a
ConfigMap that every machine testing the cluster shares, and a state file that survives a rebuild of the cluster.
"""

import contextlib
import hashlib
import json
import os
import re
from collections.abc import Callable
from dataclasses import asdict, dataclass, replace
from http import HTTPStatus
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.state.formats import Document, Format, Newer, Unreadable
from clusterspec.probes.cluster import rights
from clusterspec.probes.cluster.kubeapi import RUN_ID_LABEL, Api, format_api_error
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.settings.recorded import CANARY_PREFIX

FORMAT = Format("canary record", indented=True)
_CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
_DATA_KEY = "record.json"
# The run label keeps the records out of the comparison of two bootstraps.
_LABELS = {"app.kubernetes.io/managed-by": "clusterspec", RUN_ID_LABEL: "canaries"}


@dataclass(frozen=True, slots=True)
class CanaryRecord:
    """The evidence that a canary was created.

    Attributes:
        scenario: The scenario's id, with the row of an outline.
        cluster_identity: The UID of `kube-system` when the canary was created.
        created: An RFC 3339 timestamp.
        values: `unique`, and the saved values that the checking steps use.
        is_reset: Whether the user asked for this canary to replace any earlier one.

    """

    scenario: str
    cluster_identity: str
    created: str
    values: dict[str, Any]
    is_reset: bool = False


def decode_record(document: Document) -> CanaryRecord:
    """Validate a stored record. Raises ValueError."""
    return TypeAdapter(CanaryRecord).validate_python(document)


def get_state_folder(cluster_name: str) -> Path:
    """Return the folder of a cluster's records. Unlike its identity, a cluster's name survives a rebuild."""
    state_home = os.environ.get("XDG_STATE_HOME") or Path.home() / ".local/state"
    return Path(state_home) / "clusterspec/canaries" / cluster_name


def format_data_name(unique: object) -> str:
    """Return the name of a built-in canary's data. It does not match the names that clean-up removes."""
    return f"{CANARY_PREFIX}{unique}"


def _format_record_name(scenario: str) -> str:
    slug = re.sub(r"[^a-z0-9]+", "-", scenario.lower())[:60].strip("-")
    return f"clusterspec-canary-{slug}-{hashlib.sha256(scenario.encode()).hexdigest()[:8]}"


def _parse_config_map(config_map: JsonObject) -> CanaryRecord:
    source = Path(f"ConfigMap default/{config_map['metadata']['name']}")

    def load(_source: Path) -> object:
        return json.loads(get_mapping(config_map, "data")[_DATA_KEY])

    return replace(FORMAT, load=load).read(source, decode_record)


def _try_read(read_copy: Callable[[], CanaryRecord | None]) -> CanaryRecord | Unreadable | None:
    """Return the error of a damaged copy instead of raising it. Raises Newer."""
    try:
        return read_copy()
    except Newer:
        raise
    except Unreadable as error:
        return error


def read_cluster_record(api: Api, scenario: str) -> CanaryRecord | None:
    """Return the record in the cluster, if there is one. Raises CannotObserve or Unreadable."""
    path = f"{_CONFIG_MAPS}/{_format_record_name(scenario)}"
    config_map = api.get(f"the record of the canary {scenario}", path, optional=True)
    return None if config_map is None else _parse_config_map(config_map)


@dataclass(frozen=True, slots=True)
class CanaryStore:
    """Both copies of one canary's record, or only the file if `api` is None. A failed request raises CannotObserve."""

    api: Api | None
    state_folder: Path
    cluster_identity: str
    scenario: str

    @property
    def lock_file(self) -> Path:
        """The lock that a run on this machine holds while it creates the canary."""
        return self._file.with_name("lock")

    @property
    def _file(self) -> Path:
        return self.state_folder / _format_record_name(self.scenario) / f"{self.cluster_identity}.json"

    def load(self) -> CanaryRecord | None:
        """Return the record, normally from the ConfigMap, and restore a missing or damaged copy from the other one.

        None means that neither copy exists. Raises Unreadable if no copy is intact, or Newer.
        """
        if (api := self.api) is None:
            return self._read_local_record()
        rights.record_permissions(*rights.list_request_permissions("POST", _CONFIG_MAPS, {}))
        rights.record_permissions(*rights.list_request_permissions("PATCH", f"{_CONFIG_MAPS}/record", {}))
        in_cluster = _try_read(lambda: read_cluster_record(api, self.scenario))
        local = _try_read(self._read_local_record)
        if isinstance(in_cluster, CanaryRecord):
            if isinstance(local, CanaryRecord) and local != in_cluster and not in_cluster.is_reset:
                # A machine without the old record has created a second canary, which must not hide a loss.
                return local
            # An unwritable state directory is no reason to leave the data unchecked.
            with contextlib.suppress(OSError):
                FORMAT.write(self._file, asdict(in_cluster))
            return in_cluster
        if isinstance(local, CanaryRecord):
            with contextlib.suppress(CannotObserve):
                self._write_config_map(local, overwrite=in_cluster is not None)
            return local
        if read_error := in_cluster or local:
            raise read_error
        return None

    def require_writable(self, record: CanaryRecord) -> None:
        """Raise CannotObserve if the cluster would reject the record, so that no unrecorded data is created."""
        self._write_config_map(record, overwrite=record.is_reset, query="?dryRun=All")

    def save(self, record: CanaryRecord) -> CanaryRecord:
        """Store a new record. Return it, or the record of another machine that finished first. Raises OSError."""
        try:
            if self.api and not self._write_config_map(record, overwrite=record.is_reset):
                record = read_cluster_record(self.api, self.scenario) or record
        finally:
            FORMAT.write(self._file, asdict(record))
        return record

    def _read_local_record(self) -> CanaryRecord | None:
        """Read the record for this cluster identity or, after a rebuild, the one that was used last."""
        try:
            files = [file for file in self._file.parent.iterdir() if file.suffix == ".json"]
            latest = max(files, key=lambda file: (file == self._file, file.stat().st_mtime_ns), default=None)
        except FileNotFoundError:
            return None
        except OSError as error:
            raise Unreadable(error.strerror or str(error), self._file.parent) from None
        return FORMAT.read(latest, decode_record) if latest else None

    def _write_config_map(self, record: CanaryRecord, *, overwrite: bool, query: str = "") -> bool:
        """Return False if the ConfigMap exists and was left unchanged."""
        if self.api is None:
            return True
        name, what = _format_record_name(self.scenario), f"the record of the canary {self.scenario}"
        body = {
            "metadata": {"name": name, "labels": _LABELS},
            "data": {_DATA_KEY: json.dumps(FORMAT.add_version(asdict(record)))},
        }
        reply = self.api.request("POST", _CONFIG_MAPS + query, what=what, body=body, kind="application/json")
        if not isinstance(reply, NetworkFailure) and reply.status == HTTPStatus.CONFLICT:
            if not overwrite:
                return False
            path = f"{_CONFIG_MAPS}/{name}{query}"
            reply = self.api.request("PATCH", path, what=what, body=body, kind="application/merge-patch+json")
        if isinstance(reply, NetworkFailure):
            raise CannotObserve(what, self.api.vantage.name, str(reply))
        if reply.status not in {HTTPStatus.OK, HTTPStatus.CREATED}:
            raise CannotObserve(what, self.api.vantage.name, format_api_error(reply))
        return True


def copy_records(api: Api, state_folder: Path, cluster_identity: str) -> None:
    """Copy the cluster's readable records to this machine before a destroy. Raises CannotObserve."""
    for config_map in api.list(
        "the canary records", _CONFIG_MAPS, labelSelector=f"{RUN_ID_LABEL}={_LABELS[RUN_ID_LABEL]}"
    ):
        with contextlib.suppress(Unreadable):
            CanaryStore(api, state_folder, cluster_identity, _parse_config_map(config_map).scenario).load()
