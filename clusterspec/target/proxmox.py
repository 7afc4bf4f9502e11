"""Powers VMs on and off through the Proxmox VE API, for the commands in an inventory's ``[power]``.

Paths and responses follow `PVE/API2/Qemu.pm` (qemu-server 9.2) and `PVE/API2/Tasks.pm` (pve-manager).
"""

import re
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlsplit

from clusterspec.core.jsonobjects import JsonShape, require_shape
from clusterspec.probes.outcomes import NetworkFailure, Untrusted
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.probes.web import http
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.secret import Secret

_LOCAL_MACHINE = LocalVantage("this machine")
_TOKEN = re.compile(r"[\w.@+-]+@[\w.-]+![\w.-]+=[\w-]+", re.ASCII)
_SUCCEEDED = re.compile(r"OK|WARNINGS: \d+")
_PERMISSIONS_ADVICE = "give the token VM.Audit and VM.PowerMgmt on /vms/ID"
_ADVICE_BY_HTTP_STATUS = {401: "correct the token, or renew it", 403: _PERMISSIONS_ADVICE}
_POWER_CHANGE_TIMEOUTS = Timeouts(within=40.0)
"""Shorter than the one-minute timeout of ``[power]`` commands."""


@dataclass(frozen=True, slots=True)
class Proxmox:
    """A Proxmox VE host. Every method raises UserError if an API request fails.

    Attributes:
        url: The API's base URL, "https://HOST:PORT".
        host: The host's node name in Proxmox.
        ids: The IDs of the only VMs that may be powered on or off.
        token: The API token, "USER@REALM!NAME=SECRET".
        timeouts: How long to wait for a Proxmox task, and for the VM to reach the new state.

    """

    url: str
    host: str
    ids: Collection[int]
    token: Secret
    roots: Path | None = None
    timeouts: Timeouts = _POWER_CHANGE_TIMEOUTS

    def __post_init__(self) -> None:
        address = urlsplit(self.url)
        if address.scheme != "https" or not address.hostname or "@" in address.netloc:
            raise UserError("the Proxmox URL is not https://HOST[:PORT]", "correct --url")
        # An HTTP client would repeat a malformed header in its error.
        if not _TOKEN.fullmatch(self.token.reveal()):
            raise UserError("the Proxmox token is not USER@REALM!NAME=SECRET", "use this format, on one line")

    def is_on(self, name: str) -> bool:
        """Return whether the machine with this name runs."""
        return self._is_running(self._find_vm_id(name))

    def switch(self, name: str, *, on: bool) -> None:
        """Start or hard-stop a VM, and wait until it has reached that state.

        Raises:
            NeverHappened: the task or the machine timed out.

        """
        vm_id, verb = self._find_vm_id(name), "start" if on else "stop"
        if self._is_running(vm_id) == on:
            return
        task = self._request("POST", f"qemu/{vm_id}/status/{verb}", str)
        task_status = eventually(
            lambda: self._request("GET", f"tasks/{quote(task, safe='')}/status", {"status": str}),
            lambda status: status["status"] == "stopped",
            expected=f"the Proxmox task to {verb} {name} finishes",
            timeouts=self.timeouts,
        )
        if not _SUCCEEDED.fullmatch(result := str(task_status.get("exitstatus"))):
            raise UserError(f"Proxmox could not {verb} {name}: {result}", f"read the log of the task {task}")
        # For a VM under Proxmox HA, the task only forwards the request.
        eventually(
            lambda: self._is_running(vm_id),
            lambda is_running: is_running == on,
            expected=f"{name} is {'on' if on else 'off'}",
            timeouts=self.timeouts,
        )

    def _find_vm_id(self, name: str) -> int:
        vms = self._request("GET", "qemu", [{"vmid": int | str}])
        matching_ids = [int(vm["vmid"]) for vm in vms if vm.get("name") == name]
        allowed = [vm_id for vm_id in matching_ids if vm_id in self.ids]
        if not matching_ids:
            raise UserError(
                f"{self.host} lists no machine {name}", f"correct the name, or {_PERMISSIONS_ADVICE}"
            )
        if len(allowed) != 1:
            raise UserError(
                f"{name} is the name of {', '.join(map(str, matching_ids))}, and --ids must have exactly one of them",
                "correct --ids, or rename the VMs",
            )
        return allowed[0]

    def _is_running(self, vm_id: int) -> bool:
        status = self._request("GET", f"qemu/{vm_id}/status/current", {"status": str})["status"]
        if status not in {"running", "stopped"}:
            raise UserError(
                f"the machine {vm_id} is neither running nor stopped", "check the VM's status in Proxmox"
            )
        return status == "running"

    def _request(self, method: str, path: str, shape: JsonShape) -> Any:
        url = f"{self.url.rstrip('/')}/api2/json/nodes/{quote(self.host, safe='')}/{path}"
        headers = {"Authorization": f"PVEAPIToken={self.token.reveal()}"}
        response = http.request(_LOCAL_MACHINE, method, url, verify=self.roots or True, headers=headers)
        if isinstance(response, NetworkFailure):
            advice = (
                "pass its CA certificate with --roots" if isinstance(response, Untrusted) else "correct --url"
            )
            raise UserError(f"{method} {url}: {response}", advice)
        # No part of the body is shown: the error page of a proxy may repeat the request.
        if response.status != 200:  # noqa: PLR2004
            advice = _ADVICE_BY_HTTP_STATUS.get(
                response.status, "check --url and --host, and the log of pveproxy"
            )
            raise UserError(f"{method} {url}: HTTP {response.status}", advice)
        try:
            return require_shape(response.json(), {"data": shape})["data"]
        except ValueError as error:
            raise UserError(f"{method} {url}: not a Proxmox response: {error}", "correct --url") from None
