"""Fault kinds that change a tailnet and its Headscale control server.

The VPS reaches the cluster through Tailscale subnet routers. In addition to the selectors in `faults.hosts`, the `on`
field accepts `ACTIVE_ROUTER` (the router that the VPS currently uses), `ALL_STANDBY_ROUTERS` (all other routers) and
`STANDBY_ROUTER` (the last of the other routers).

Most kinds need a lab. Kinds that use only the VPS's Tailscale client, or the control server's API or service, also
work on other clusters.
"""

import contextlib
import sqlite3
from collections.abc import Callable, Generator, Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, x25519

from clusterspec.lab.faults import hosts, target_access
from clusterspec.lab.faults.kinds import files
from clusterspec.lab.faults.kinds.base import Change, FaultKind
from clusterspec.lab.variants.tailnet import clients, control
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki.certificates import parse_private_key
from clusterspec.probes.tailnet.client import Client
from clusterspec.probes.tailnet.headscale import Member
from clusterspec.probes.tailnet.survey import Findings, Survey
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.target import certificates, credential_files, tailnet
from clusterspec.target.gates import Gate
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.needs import explain_first_unmet
from clusterspec.target.inventory.tailnet import HEADSCALE_API_CREDENTIAL, HEADSCALE_CA_CREDENTIAL
from clusterspec.target.target import Target

ACTIVE_ROUTER, STANDBY_ROUTER, ALL_STANDBY_ROUTERS = (
    "the serving router",
    "a standby router",
    "every standby router",
)
_REQUIRED_INVENTORY_KEYS = ("tailnet", "vantages.vps.tailnet_address", "routes", "nodes")
_ROUTER_TIMEOUTS = Timeouts(within=90.0, every=1.0)
_FLAGS = {"RouteAll": "--accept-routes", "AdvertiseRoutes": "--advertise-routes"}


@contextlib.contextmanager
def open_survey(target: Target) -> Generator[Survey]:
    """Yield a `Survey`: clients for the control server and the VPS, and the expected tailnet configuration."""
    with contextlib.ExitStack() as stack:
        yield tailnet.create_tailnet_probe(
            target.inventory,
            target.vantages["vps"],
            lambda name: credential_files.provide_file(
                target.inventory, target_access.connect_api(target), name, stack
            ),
        )


def detect_tailnet_finding(check: Callable[[Survey], Findings], reason: str) -> Gate[Target]:
    """Return a condition that is true when a tailnet check reports a finding with the given reason."""

    def list_reasons(target: Target) -> list[str]:
        with open_survey(target) as survey:
            return [finding.reason for finding in check(survey)]

    return Gate(
        list_reasons, f"the tailnet shows {reason}", lambda reported_reasons: reason in reported_reasons
    )


def _list_members(target: Target) -> tuple[Member, ...]:
    with open_survey(target) as survey:
        members = survey.control.members()
    if isinstance(members, NetworkFailure):
        raise OSError(f"the tailnet control server does not respond: {members}")
    return members


def _find_member(target: Target, name: str) -> Member:
    """Return the oldest node of this name."""
    for member in _list_members(target):
        if member.name == name:
            return member
    raise LookupError(f"the tailnet has no node {name}")


@dataclass(frozen=True, slots=True)
class _InTailnet(FaultKind):
    """Base class for faults on the tailnet hosts selected by `on`. Requires the tailnet lab by default."""

    on: str

    def _why_not(self, target: Target, /) -> str | None:
        return explain_first_unmet(target.inventory, _REQUIRED_INVENTORY_KEYS) or (
            None if target_access.find_lab(target) else target_access.NOT_A_LAB_MESSAGE
        )

    def _where(self, target: Target, /) -> Iterable[str]:
        if self.on not in {ACTIVE_ROUTER, STANDBY_ROUTER, ALL_STANDBY_ROUTERS}:
            return hosts.select(target, self.on)
        with open_survey(target) as survey:
            peer = None
            # Reverting an earlier fault may have restarted the control server, so the VPS may have no router yet.
            with contextlib.suppress(NeverHappened):
                peer = eventually(
                    lambda: survey.vps.status().router(survey.plan.route),
                    bool,
                    expected="the VPS sees a Tailscale subnet router",
                    timeouts=_ROUTER_TIMEOUTS,
                )
        if peer is None:
            raise LookupError("the VPS sees no Tailscale subnet router")
        standbys = [name for name in survey.plan.routers if name != peer.name]
        routers = {ACTIVE_ROUTER: [peer.name], STANDBY_ROUTER: standbys[-1:], ALL_STANDBY_ROUTERS: standbys}
        return routers[self.on]


@dataclass(frozen=True, slots=True)
class PreferenceSet(_InTailnet, Change):
    """Set a Tailscale client preference: "RouteAll" (a bool) or "AdvertiseRoutes" (comma-separated routes)."""

    preference: str
    value: bool | str

    def _why_not(self, target: Target) -> str | None:
        if self.on == "vps":
            return explain_first_unmet(target.inventory, _REQUIRED_INVENTORY_KEYS) or None
        return super(PreferenceSet, self)._why_not(target)

    def _read(self, target: Target, place: str) -> Any:
        value: Any = self._get_client(target, place).preference(self.preference)
        return value if isinstance(value, bool) else ",".join(value or ())

    def _alter(self, _target: Target, _place: str, _saved: object) -> Any:
        return self.value

    def _write(self, target: Target, place: str, value: Any) -> None:
        self._get_client(target, place).set(f"{_FLAGS[self.preference]}={str(value).lower()}")

    def _get_client(self, target: Target, host: str) -> Client:
        if host == "vps":
            return Client(target.vantages["vps"], Inventory.of(target.inventory).tailnet.client)
        return clients.client(target_access.require_lab(target), host)


@dataclass(frozen=True, slots=True)
class ApprovalWithdrawn(_InTailnet, Change):
    """Withdraw approval of the advertised route from the selected routers. Other routes stay approved."""

    def _why_not(self, target: Target) -> str | None:
        return (
            explain_first_unmet(
                target.inventory, (*_REQUIRED_INVENTORY_KEYS, f"credentials.{HEADSCALE_API_CREDENTIAL}")
            )
            or None
        )

    def _where(self, target: Target) -> Iterable[str]:
        """Return the routers' node IDs, because node names are not unique."""
        names = super(ApprovalWithdrawn, self)._where(target)
        with open_survey(target) as survey:
            current = survey.plan.current(_list_members(target))
        return [current[name].id for name in names]

    def _read(self, target: Target, place: str) -> Any:
        return sorted(
            route for member in _list_members(target) if member.id == place for route in member.approved
        )

    def _alter(self, target: Target, _place: str, saved: Any) -> Any:
        return [route for route in saved if route != str(target.inventory.routes.advertised)]

    def _write(self, target: Target, place: str, value: Any) -> None:
        with open_survey(target) as survey:
            survey.control.approve(place, value)


@dataclass(frozen=True, slots=True)
class ControlStopped(FaultKind):
    """Stop the control server on the VPS."""

    def _why_not(self, target: Target) -> str | None:
        return (
            explain_first_unmet(target.inventory, (*_REQUIRED_INVENTORY_KEYS, "tailnet.service", "vps"))
            or None
        )

    def _save(self, target: Target, _place: str) -> None:
        if not self._is_reverted(target, "", None):
            raise LookupError("the tailnet control server is down already")

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        self._control_service(target, "stop")

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        self._control_service(target, "start")

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        with open_survey(target) as survey:
            return not isinstance(survey.control.members(), NetworkFailure)

    def _control_service(self, target: Target, verb: str) -> None:
        planned = Inventory.of(target.inventory)
        service = str(planned.tailnet.service)
        argv = ["systemctl", verb, service]
        if planned.vps.services == "s6":
            argv = ["s6-svc", *(("-wd", "-d") if verb == "stop" else ("-u",)), f"/run/service/{service}"]
        if (process := target.vantages["vps"].run(argv, timeout=120.0)).returncode:
            raise OSError(str(process))


@dataclass(frozen=True, slots=True)
class KeyEnds(_InTailnet):
    """Make a node key expire in ``days``; 0 expires the key immediately. The saved state is the node's ID."""

    days: int

    def _save(self, target: Target, place: str) -> str:
        if (member := _find_member(target, place)).expires:
            raise LookupError(f"the node key of {place} already has an expiry date")
        return member.id

    def _inject(self, target: Target, _place: str, saved: str) -> None:
        if self.days:
            _set_expiry(target, saved, (datetime.now(UTC) + timedelta(days=self.days)).isoformat(" "))
        else:
            with open_survey(target) as survey:
                survey.control.expire(saved)

    def _revert(self, target: Target, place: str, saved: str) -> None:
        _set_expiry(target, saved, None)
        if not self.days:
            clients.join(target_access.require_lab(target), place)

    def _is_reverted(self, target: Target, place: str, _saved: str) -> bool:
        member = _find_member(target, place)
        return member.online and not member.expires


def _set_expiry(target: Target, node: str, expiry: str | None) -> None:
    """Write a key expiry to the Headscale database, because the 0.26 API can only expire keys immediately."""
    file = target_access.require_lab(target).root(control.HOST) / "var/lib/headscale/db.sqlite"
    with contextlib.closing(sqlite3.connect(file)) as database, database:
        database.execute("UPDATE nodes SET expiry = ? WHERE id = ?", (expiry, node))


@dataclass(frozen=True, slots=True)
class JoinedAgain(_InTailnet):
    """Erase a machine's Tailscale state, as a rebuild does, and join it as a new node. Saves the old node ID."""

    def _save(self, target: Target, place: str) -> str:
        return _find_member(target, place).id

    def _inject(self, target: Target, place: str, saved: str) -> None:
        if not self._list_duplicates(target, place, saved):
            files.back_up_file(self._get_state_file(target, place))
            self._edit_state_while_stopped(target, place, lambda file: file.write_text("{}"))
            clients.join(target_access.require_lab(target), place)

    def _revert(self, target: Target, place: str, saved: str) -> None:
        self._edit_state_while_stopped(target, place, files.restore)
        with open_survey(target) as survey:
            for member in self._list_duplicates(target, place, saved):
                survey.control.remove(member.id)
        files.delete_backup(self._get_state_file(target, place))

    def _is_reverted(self, target: Target, place: str, saved: str) -> bool:
        members = [(member.id, member.online) for member in _list_members(target) if member.name == place]
        return members == [(saved, True)]

    def _list_duplicates(self, target: Target, host: str, node_id: str) -> list[Member]:
        return [member for member in _list_members(target) if member.name == host and member.id != node_id]

    def _get_state_file(self, target: Target, host: str) -> Path:
        return target_access.require_lab(target).root(host) / clients.STATE.lstrip("/")

    def _edit_state_while_stopped(self, target: Target, host: str, change: Callable[[Path], object]) -> None:
        machine = control.machine_vantage(target_access.require_lab(target), host)
        service = f"/run/service/{clients.PROGRAM}"
        machine.run(["s6-svc", "-wd", "-d", service])
        try:
            change(self._get_state_file(target, host))
        finally:
            machine.run(["s6-svc", "-u", service])


@dataclass(frozen=True, slots=True)
class FullSegmentsInvited(_InTailnet, Change):
    """Advertise the Ethernet MSS on the route to the DNS VIP, as a container on a bridge network does.

    By default the host advertises the tunnel's MSS, so senders never exceed the tunnel MTU.
    """

    def _read(self, target: Target, place: str) -> bool:
        return "advmss" in target_access.run_in_netns(
            target, place, "ip", "route", "show", *self._build_route_arguments(target)
        )

    def _alter(self, _target: Target, _place: str, _saved: object) -> bool:
        """Return True, which means that the route with the Ethernet MSS exists during the fault."""
        return True

    def _write(self, target: Target, place: str, value: Any) -> None:
        if value != self._read(target, place):
            arguments = ("add" if value else "del", *self._build_route_arguments(target), "advmss", "1460")
            target_access.run_in_netns(target, place, "ip", "route", *arguments)

    def _build_route_arguments(self, target: Target) -> tuple[str, ...]:
        # Table 52 is Tailscale's routing table.
        return (f"{target.inventory.vips.dns}/32", "dev", clients.INTERFACE, "table", "52")


@dataclass(frozen=True, slots=True)
class Certificate:
    """A `files.FileMade` callback that reissues the control server's TLS certificate.

    `valid` is the time until the new certificate expires; negative for an expired certificate.
    """

    valid: timedelta

    def __call__(self, target: Target, file: Path) -> None:
        """Replace the certificate in this file."""
        ca_file = control.credential_paths(target_access.require_lab(target).state)[HEADSCALE_CA_CREDENTIAL]
        old = x509.load_pem_x509_certificate(file.read_bytes())
        key, ca_key = (parse_private_key(path.with_suffix(".key").read_bytes()) for path in (file, ca_file))
        if not (
            isinstance(key, ec.EllipticCurvePrivateKey) and isinstance(ca_key, ec.EllipticCurvePrivateKey)
        ):
            raise OSError(f"{file} is not a lab certificate")
        builder = certificates.start_certificate(old.subject, old.issuer, key, self.valid)
        for extension in old.extensions:
            builder = builder.add_extension(extension.value, extension.critical)
        file.write_bytes(builder.sign(ca_key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))


def write_new_noise_key(_target: Target, file: Path) -> None:
    """Write a new Noise protocol key for the control server. A callback for `files.FileMade`."""
    file.write_text(f"privkey:{x25519.X25519PrivateKey.generate().private_bytes_raw().hex()}")
