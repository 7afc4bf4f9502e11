"""`clusterspec proxmox`, against a stand-in whose answers follow Proxmox' source (see the module under test)."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import partial
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from urllib.parse import unquote

import pytest

from clusterspec import cli
from clusterspec.core import paths
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.target.existing import ExistingProvider
from clusterspec.target.inventory import load
from clusterspec.target.inventory.needs import explain_missing_capability
from clusterspec.target.proxmox import Proxmox
from clusterspec.target.secret import Secret
from tests.unit.probes.servers import Authority, Threaded, serving
from tests.unit.probes.test_waiting import FakeClock

EXAMPLE = paths.INVENTORIES / "example-live.toml"
SECRET = "0d5c1c9e-77aa-4b6e-9d0f-3e1f0c2b8a41"
TOKEN = f"clusterspec@pve!power={SECRET}"
TASK = "UPID:atlas:000A1B2C:0012D687:6770F3A1:qmstop:2000:clusterspec@pve!power:"


@dataclass
class Host:
    """The stand-in. A task runs for one look; a machine follows after `lag` looks more, as under Proxmox' HA."""

    roots: Path
    url: str = ""
    names: dict[int, str] = field(default_factory=lambda: {2000: "talos-worker0", 100: "router"})
    status: dict[int, str] = field(default_factory=lambda: {2000: "running", 100: "running"})
    result: str = "OK"
    lag: int = 0
    instead: tuple[int, str] | None = None
    posted: list[str] = field(default_factory=list)
    task: list[str] = field(default_factory=list)
    later: list[dict[int, str]] = field(default_factory=list)

    def answer(self, method: str, path: str) -> object:
        match method, path.removeprefix("/api2/json/nodes/atlas/").split("/"):
            case "GET", ["qemu"]:
                return [
                    {"vmid": one, "name": name, "status": self.status[one]}
                    for one, name in self.names.items()
                ]
            case "GET", ["qemu", machine, "status", "current"]:
                self.status |= self.later.pop(0) if self.later and not self.task else {}
                return {"vmid": int(machine), "status": self.status[int(machine)]}
            case "POST", ["qemu", machine, "status", "start" | "stop" as verb]:
                self.posted.append(f"{verb} {machine}")
                self.task = ["running", "stopped"]
                self.later = [*[{}] * self.lag, {int(machine): "running" if verb == "start" else "stopped"}]
                return TASK
            case "GET", ["tasks", task, "status"] if unquote(task) == TASK:
                now = self.task.pop(0)
                return {"status": now} | ({"exitstatus": self.result} if now == "stopped" else {})
            case _:
                return None


@pytest.fixture
def host(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Host]:
    authority = Authority.made(tmp_path, "proxmox")
    made = Host(authority.file)

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            given = self.headers["Authorization"]
            if made.instead:
                status, body = made.instead[0], made.instead[1].replace("TOKEN", given)
            elif given != f"PVEAPIToken={TOKEN}":
                status, body = 401, ""
            else:
                data = made.answer(self.command, self.path)
                status, body = 501 if data is None else 200, json.dumps({"data": data})
            self.send_response_only(status)
            self.send_header("Location", f"{made.url}/elsewhere")
            self.end_headers()
            self.wfile.write(body.encode())

        do_POST = do_GET  # noqa: N815

    server = Threaded(("127.0.0.1", 0), Handler)
    server.socket = authority.server("127.0.0.1").wrap_socket(server.socket, server_side=True)
    monkeypatch.setenv("PROXMOX_VE_API_TOKEN", TOKEN)
    with serving(server) as port:
        made.url = f"https://127.0.0.1:{port}"
        yield made


@pytest.fixture(autouse=True)
def _without_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("clusterspec.target.proxmox.eventually", partial(eventually, clock=FakeClock()))


@pytest.fixture
def ask(host: Host, capsys: pytest.CaptureFixture[str]):
    def asked(*words: str) -> tuple[int, str]:
        options = (f"--url={host.url}", "--host=atlas", "--ids=2000,2001", f"--roots={host.roots}")
        status = cli.main(["proxmox", *options, *words])
        said = "".join(capsys.readouterr())
        assert SECRET not in said
        return status, said.strip()

    return asked


def test_example_inventory_allows_outages_once_capabilities_are_uncommented(tmp_path: Path) -> None:
    text = re.sub(r"(?m)^# (identity = .*|\[capabilities\]|\w+ = true)$", r"\1", EXAMPLE.read_text())
    (tmp_path / "inventory.toml").write_text(text)
    shipped, completed = (ExistingProvider(load(one)) for one in (EXAMPLE, tmp_path / "inventory.toml"))
    assert explain_missing_capability(shipped.capabilities, ["power"]) == "this target does not allow: power"
    assert explain_missing_capability(completed.capabilities, ["power", "reboot"]) == ""


def test_powering_on_a_running_vm_sends_no_start_request(host: Host, ask) -> None:
    """After every scenario all its nodes are switched on, and Proxmox fails to start one that runs."""
    assert (ask("on", "talos-worker0"), ask("status", "talos-worker0")) == ((0, "on"), (0, "on"))
    assert host.posted == []


def test_power_off_waits_for_a_vm_that_stops_after_its_task_ends(host: Host, ask) -> None:
    host.lag, host.result = 2, "WARNINGS: 1"
    assert (ask("off", "talos-worker0"), host.status[2000]) == ((0, "off"), "stopped")


def test_a_machine_that_does_not_stop_is_a_failure(host: Host) -> None:
    host.lag = 1000
    proxmox = Proxmox(host.url, "atlas", [2000], Secret("it", TOKEN), host.roots, Timeouts(5.0, 0.5))
    with pytest.raises(NeverHappened, match="talos-worker0 is off"):
        proxmox.switch("talos-worker0", on=False)


def test_a_failed_task_is_quoted(host: Host, ask) -> None:
    host.result = "VM is locked (backup)"
    status, said = ask("off", "talos-worker0")
    assert (status, "could not stop talos-worker0: VM is locked (backup)" in said) == (4, True)


@pytest.mark.parametrize(
    ("name", "twin", "why"),
    [
        ("router", {}, "router is the name of 100"),
        ("talos-worker9", {}, "atlas lists no machine talos-worker9"),
        ("talos-worker0", {2001: "talos-worker0"}, "is the name of 2000, 2001"),
    ],
)
def test_vm_is_switched_only_if_its_name_matches_exactly_one_allowed_id(
    host: Host, ask, name, twin, why
) -> None:
    host.names |= twin
    host.status[2001] = "running"
    status, said = ask("off", name)
    assert (status, why in said, host.posted) == (4, True, [])


@pytest.mark.parametrize(
    ("instead", "why"),
    [
        ((401, ""), "correct the token"),
        ((403, '{"data": null}'), "VM.PowerMgmt"),
        ((302, ""), "HTTP 302"),
        ((502, "<pre>Authorization: TOKEN</pre>"), "HTTP 502"),
        ((200, "<pre>Authorization: TOKEN</pre>"), "not a Proxmox response"),
        ((200, '{"data": "TOKEN"}'), "not a Proxmox response"),
    ],
)
def test_bad_api_response_is_an_error_that_hides_the_token(host: Host, ask, instead, why) -> None:
    host.instead = instead
    status, said = ask("status", "talos-worker0")
    assert (status, why in said) == (4, True), said


@pytest.mark.parametrize("token", ["", SECRET, f"{TOKEN}\nsecond line", f"PVEAPIToken={TOKEN}"])
def test_malformed_token_is_rejected_without_being_shown(ask, monkeypatch, token: str) -> None:
    monkeypatch.setenv("PROXMOX_VE_API_TOKEN", token)
    status, said = ask("status", "talos-worker0")
    assert (status, "token" in said) == (4, True)


def test_the_token_goes_only_to_a_verified_server(host: Host, ask, tmp_path: Path) -> None:
    other = Authority.made(tmp_path, "other").file
    assert "certificate not trusted" in ask("status", "talos-worker0", f"--roots={other}")[1]
    assert "not https://" in ask("status", "talos-worker0", f"--url={host.url.replace('https', 'http')}")[1]
