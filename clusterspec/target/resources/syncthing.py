"""Shares a test folder between the cluster's Syncthing and a temporary instance, using their REST APIs."""

import secrets
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from clusterspec.core.jsonobjects import require_object_list
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.target.resources import web
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.guests import RemoteProgram, RemotePrograms
from clusterspec.target.secret import Secret

CREDENTIAL = "syncthing-api"
PORT = 22099
"""The temporary instance's sync port. It avoids the default port, which the machine may already use."""
_API_PORT = 8399
_FILE = "note.txt"
_SETTINGS = """\
<configuration version="36">
  <gui enabled="true" tls="false"><address>127.0.0.1:{pages}</address><apikey>{key}</apikey></gui>
  <options>
    <listenAddress>tcp://0.0.0.0:{port}</listenAddress>
    <globalAnnounceEnabled>false</globalAnnounceEnabled>
    <localAnnounceEnabled>false</localAnnounceEnabled>
    <relaysEnabled>false</relaysEnabled>
    <natEnabled>false</natEnabled>
    <crashReportingEnabled>false</crashReportingEnabled>
    <urAccepted>-1</urAccepted>
    <autoUpgradeIntervalH>0</autoUpgradeIntervalH>
  </options>
</configuration>
"""


@dataclass(frozen=True, slots=True)
class Client:
    """A Syncthing API client.

    `place` returns where the API currently listens: a vantage point, and a port on its localhost.
    """

    place: Callable[[], tuple[Vantage, int]]
    key: Secret

    def ask(self, method: str, path: str, body: object = None) -> Any:
        """Send a request, and return the JSON response, or None if not found. Raises CannotObserve."""
        vantage, port = self.place()
        url, headers = f"http://localhost:{port}/rest/{path}", {"X-API-Key": self.key.reveal()}
        status, response = web.request_json(vantage, method, url, body, headers, timeout=20.0)
        if status not in {HTTPStatus.OK, HTTPStatus.NOT_FOUND}:
            raise CannotObserve(f"{path} of Syncthing", vantage.name, f"HTTP {status}")
        return response

    def share(self, folder: str, path: str, device: str, address: str) -> None:
        """Add a device named after the folder, and share the folder with only that device. Raises CannotObserve."""
        # Add the device paused. A connection made before the folder is shared is dropped, and retried only a minute
        # later.
        device_config = {"deviceID": device, "name": folder, "addresses": [address], "paused": True}
        self.ask("POST", "config/devices", device_config)
        self.ask("POST", "config/folders", {"id": folder, "path": path, "devices": [{"deviceID": device}]})
        self.ask("PATCH", f"config/devices/{device}", {"paused": False})


@dataclass(frozen=True, slots=True)
class Laptop:
    """A temporary Syncthing instance that simulates a user's laptop.

    `guest` is the Syncthing process and its working directory on another machine.
    """

    guest: RemoteProgram

    def text(self) -> str:
        """Return the text of the folder's file; "" if it is not there. Raises CannotObserve."""
        self.guest.must_run()
        return self.guest.read(f"folder/{_FILE}")

    def leave(self) -> None:
        """Stop the instance."""
        self.guest.stop()


class Folders(NamedResourceFactory[str]):
    """Creates folders and devices in the cluster's Syncthing."""

    gone = "Syncthing has removed the scenario's folder"

    def __init__(
        self, cluster: Client, shell: Callable[[], Vantage], guests: RemotePrograms, address: str
    ) -> None:
        """Create a folder factory.

        `shell` returns a `Vantage` in the container of the cluster's Syncthing. `guests` starts the simulated laptops
        on the machine at `address`.
        """
        super().__init__(guests.run)
        self._cluster, self._shell, self._guests, self._address = cluster, shell, guests, address

    def make(self) -> str:
        """Reserve a unique folder name, register it for cleanup, and return it."""
        return self._note(self.run.new_name())

    def join(self, folder: str, text: str = "") -> Laptop:
        """Start a simulated laptop that shares the folder, with `text` in a file if given. Raises CannotObserve."""
        guest, key = self._guests.make("syncthing"), Secret("the laptop's key", secrets.token_hex(16))
        guest.shell("mkdir -m 700 home folder")
        guest.write(
            "home/config.xml", _SETTINGS.format(pages=_API_PORT, port=PORT, key=key.reveal()).encode()
        )
        if text:
            guest.write(f"folder/{_FILE}", text.encode())
        guest.start("serve", "--home=home", "--no-browser", "--no-restart", "--no-upgrade")
        laptop = Client(lambda: (guest.machine, _API_PORT), key)
        guest.wait("the laptop's Syncthing responds", lambda: laptop.ask("GET", "system/ping"))
        laptop_id, cluster_id = (
            client.ask("GET", "system/status")["myID"] for client in (laptop, self._cluster)
        )
        laptop.share(folder, f"{guest.folder}/folder", cluster_id, "dynamic")
        self._cluster.share(folder, self._resolve_path(folder), laptop_id, f"tcp://{self._address}:{PORT}")
        return Laptop(guest)

    def state(self, folder: str) -> str:
        """Return why the file has not reached the cluster yet, or "" if it has. Raises CannotObserve."""
        status = self._cluster.ask("GET", f"db/status?folder={folder}")
        if not status:
            return "Syncthing has no such folder"
        if status["localFiles"]:
            return ""
        return (
            f"the folder has no file; the folder's state is {status['state'] or 'paused'} "
            f"{status.get('error', '')}"
        ).strip()

    def _resolve_path(self, folder: str) -> str:
        parent = self._cluster.ask("GET", "config/defaults/folder")["path"] or "~"
        if parent.startswith("~"):
            parent = self._cluster.ask("GET", "system/status")["tilde"] + parent[1:]
        return f"{parent.rstrip('/')}/{folder}"

    def _found(self) -> Iterable[str]:
        """List the device names. Each test device is named after its folder."""
        return {device["name"] for device in require_object_list(self._cluster.ask("GET", "config/devices"))}

    def _take_away(self, name: str) -> None:
        """Remove a folder, its files and its devices from the cluster's Syncthing."""
        self._cluster.ask("DELETE", f"config/folders/{name}")
        shell = self._shell()
        if (process := shell.run(["rm", "-rf", self._resolve_path(name)])).returncode:
            raise CannotObserve(f"the removal of the folder {name}", shell.name, str(process))
        for device in require_object_list(self._cluster.ask("GET", "config/devices")):
            if device["name"] == name:
                self._cluster.ask("DELETE", f"config/devices/{device['deviceID']}")
