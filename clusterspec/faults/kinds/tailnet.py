"""Fault kinds that change a tailnet.

Kinds that use only the VPS client or the control server's API or service also work outside a lab. In addition to the
selectors in `faults.hosts`, hosts can be `SERVING`, `STANDBYS` or `STANDBY` (the last standby router).
"""

from __future__ import annotations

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

from clusterspec.faults import hosts, reach
from clusterspec.faults.kinds import files
from clusterspec.faults.kinds.base import Change, FaultKind
from clusterspec.inventory import Planned
from clusterspec.inventory.needs import lacking
from clusterspec.inventory.tailnet import API_KEY, AUTHORITY
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki.certificates import private_key
from clusterspec.probes.tailnet.client import Client
from clusterspec.probes.tailnet.headscale import Member
from clusterspec.probes.tailnet.survey import Findings, Survey
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.provisioning import credential_files, tailnet
from clusterspec.provisioning.gates import Gate
from clusterspec.provisioning.lab import certificates
from clusterspec.provisioning.lab.variants.tailnet import clients, control
from clusterspec.provisioning.target import Target

SERVING, STANDBY, STANDBYS = "the serving router", "a standby router", "every standby router"
_PLAN = ("tailnet", "vantages.vps.tailnet_address", "routes", "nodes")
_ROUTER_RETURNS = Timeouts(within=90.0, every=1.0)
_FLAGS = {"RouteAll": "--accept-routes", "AdvertiseRoutes": "--advertise-routes"}


@contextlib.contextmanager
def surveyed(target: Target) -> Generator[Survey]:
    """Yield a `Survey` for querying the target's tailnet."""
    with contextlib.ExitStack() as stack:
        yield tailnet.survey(
            target.inventory,
            target.vantages["vps"],
            lambda name: credential_files.file(target.inventory, reach.api(target), name, stack),
        )


def found_by(check: Callable[[Survey], Findings], reason: str) -> Gate[Target]:
    """Return a gate that opens when a tailnet check reports a finding with the given reason."""

    def reasons(target: Target) -> list[str]:
        with surveyed(target) as survey:
            return [one.reason for one in check(survey)]

    return Gate(reasons, f"the tailnet shows {reason}", lambda found: reason in found)


def _members(target: Target) -> tuple[Member, ...]:
    with surveyed(target) as survey:
        found = survey.control.members()
    if isinstance(found, NetworkFailure):
        raise OSError(f"the control server does not respond: {found}")
    return found


def _member(target: Target, name: str) -> Member:
    """Return the oldest node of this name."""
    for one in _members(target):
        if one.name == name:
            return one
    raise LookupError(f"the tailnet has no node {name}")


@dataclass(frozen=True, slots=True)
class _InTailnet(FaultKind):
    """Base class for faults on the tailnet hosts selected by `on`. Requires the tailnet lab by default."""

    on: str

    def _why_not(self, target: Target, /) -> str | None:
        return lacking(target.inventory, _PLAN) or (None if reach.lab_of(target) else reach.NO_MACHINES)

    def _where(self, target: Target, /) -> Iterable[str]:
        if self.on not in {SERVING, STANDBY, STANDBYS}:
            return hosts.select(target, self.on)
        with surveyed(target) as survey:
            peer = None
            # Reverting an earlier fault may have restarted the control server, so the VPS may have no router yet.
            with contextlib.suppress(NeverHappened):
                peer = eventually(
                    lambda: survey.vps.status().router(survey.plan.route),
                    bool,
                    expected="the VPS knows a router",
                    timeouts=_ROUTER_RETURNS,
                )
        if peer is None:
            raise LookupError("the VPS knows no router")
        others = [name for name in survey.plan.routers if name != peer.name]
        return {SERVING: [peer.name], STANDBY: others[-1:], STANDBYS: others}[self.on]


@dataclass(frozen=True, slots=True)
class PreferenceSet(_InTailnet, Change):
    """Set a Tailscale client preference: "RouteAll" (a bool) or "AdvertiseRoutes" (comma-separated routes)."""

    preference: str
    value: bool | str

    def _why_not(self, target: Target) -> str | None:
        if self.on == "vps":
            return lacking(target.inventory, _PLAN) or None
        return super(PreferenceSet, self)._why_not(target)

    def _read(self, target: Target, place: str) -> Any:
        found: Any = self._client(target, place).preference(self.preference)
        return found if isinstance(found, bool) else ",".join(found or ())

    def _alter(self, _target: Target, _place: str, _saved: object) -> Any:
        return self.value

    def _write(self, target: Target, place: str, value: Any) -> None:
        self._client(target, place).set(f"{_FLAGS[self.preference]}={str(value).lower()}")

    def _client(self, target: Target, place: str) -> Client:
        if place == "vps":
            return Client(target.vantages["vps"], Planned.of(target.inventory).tailnet.client)
        return clients.client(reach.lab(target), place)


@dataclass(frozen=True, slots=True)
class ApprovalWithdrawn(_InTailnet, Change):
    """Withdraw approval of the advertised route from the selected routers. Other routes stay approved."""

    def _why_not(self, target: Target) -> str | None:
        return lacking(target.inventory, (*_PLAN, f"credentials.{API_KEY}")) or None

    def _where(self, target: Target) -> Iterable[str]:
        """Return the routers' node IDs, because node names are not unique."""
        names = super(ApprovalWithdrawn, self)._where(target)
        with surveyed(target) as survey:
            current = survey.plan.current(_members(target))
        return [current[name].id for name in names]

    def _read(self, target: Target, place: str) -> Any:
        return sorted(route for one in _members(target) if one.id == place for route in one.approved)

    def _alter(self, target: Target, _place: str, saved: Any) -> Any:
        return [route for route in saved if route != str(target.inventory.routes.advertised)]

    def _write(self, target: Target, place: str, value: Any) -> None:
        with surveyed(target) as survey:
            survey.control.approve(place, value)


@dataclass(frozen=True, slots=True)
class ControlStopped(FaultKind):
    """Stop the control server on the VPS."""

    def _why_not(self, target: Target) -> str | None:
        return lacking(target.inventory, (*_PLAN, "tailnet.service", "vps")) or None

    def _save(self, target: Target, _place: str) -> None:
        if not self._is_reverted(target, "", None):
            raise LookupError("the control server is down already")

    def _inject(self, target: Target, _place: str, _saved: None) -> None:
        self._order(target, "stop")

    def _revert(self, target: Target, _place: str, _saved: None) -> None:
        self._order(target, "start")

    def _is_reverted(self, target: Target, _place: str, _saved: None) -> bool:
        with surveyed(target) as survey:
            return not isinstance(survey.control.members(), NetworkFailure)

    def _order(self, target: Target, verb: str) -> None:
        planned = Planned.of(target.inventory)
        service = str(planned.tailnet.service)
        argv = ["systemctl", verb, service]
        if planned.vps.services == "s6":
            argv = ["s6-svc", *(("-wd", "-d") if verb == "stop" else ("-u",)), f"/run/service/{service}"]
        if (done := target.vantages["vps"].run(argv, timeout=120.0)).returncode:
            raise OSError(str(done))


@dataclass(frozen=True, slots=True)
class KeyEnds(_InTailnet):
    """Make a node key expire in ``days``; 0 expires the key immediately."""

    days: int

    def _save(self, target: Target, place: str) -> str:
        if (member := _member(target, place)).expires:
            raise LookupError(f"the node key of {place} already has an expiry date")
        return member.id

    def _inject(self, target: Target, _place: str, saved: str) -> None:
        if self.days:
            _set_expiry(target, saved, (datetime.now(UTC) + timedelta(days=self.days)).isoformat(" "))
        else:
            with surveyed(target) as survey:
                survey.control.expire(saved)

    def _revert(self, target: Target, place: str, saved: str) -> None:
        _set_expiry(target, saved, None)
        if not self.days:
            clients.join(reach.lab(target), place)

    def _is_reverted(self, target: Target, place: str, _saved: str) -> bool:
        member = _member(target, place)
        return member.online and not member.expires


def _set_expiry(target: Target, node: str, end: str | None) -> None:
    """Write a key expiry to the Headscale database, because the 0.26 API can only expire keys immediately."""
    file = reach.lab(target).root(control.HOST) / "var/lib/headscale/db.sqlite"
    with contextlib.closing(sqlite3.connect(file)) as database, database:
        database.execute("UPDATE nodes SET expiry = ? WHERE id = ?", (end, node))


@dataclass(frozen=True, slots=True)
class JoinedAgain(_InTailnet):
    """Erase a machine's Tailscale state, as a rebuild does, and join it as a new node."""

    def _save(self, target: Target, place: str) -> str:
        return _member(target, place).id

    def _inject(self, target: Target, place: str, saved: str) -> None:
        if not self._newer(target, place, saved):
            files.keep(self._state(target, place))
            self._while_stopped(target, place, lambda file: file.write_text("{}"))
            clients.join(reach.lab(target), place)

    def _revert(self, target: Target, place: str, saved: str) -> None:
        self._while_stopped(target, place, files.restore)
        with surveyed(target) as survey:
            for one in self._newer(target, place, saved):
                survey.control.remove(one.id)
        files.forget(self._state(target, place))

    def _is_reverted(self, target: Target, place: str, saved: str) -> bool:
        return [(one.id, one.online) for one in _members(target) if one.name == place] == [(saved, True)]

    def _newer(self, target: Target, place: str, saved: str) -> list[Member]:
        return [one for one in _members(target) if one.name == place and one.id != saved]

    def _state(self, target: Target, place: str) -> Path:
        return reach.lab(target).root(place) / clients.STATE.lstrip("/")

    def _while_stopped(self, target: Target, place: str, change: Callable[[Path], object]) -> None:
        machine, service = control.machine(reach.lab(target), place), f"/run/service/{clients.PROGRAM}"
        machine.run(["s6-svc", "-wd", "-d", service])
        try:
            change(self._state(target, place))
        finally:
            machine.run(["s6-svc", "-u", service])


@dataclass(frozen=True, slots=True)
class FullSegmentsInvited(_InTailnet, Change):
    """Advertise the Ethernet MSS on the route to the DNS VIP, as a container on a bridge network does.

    By default the host advertises the tunnel's MSS, so senders never exceed the tunnel MTU.
    """

    def _read(self, target: Target, place: str) -> bool:
        return "advmss" in reach.within(target, place, "ip", "route", "show", *self._route(target))

    def _alter(self, _target: Target, _place: str, _saved: object) -> bool:
        return True

    def _write(self, target: Target, place: str, value: Any) -> None:
        if value != self._read(target, place):
            words = ("add" if value else "del", *self._route(target), "advmss", "1460")
            reach.within(target, place, "ip", "route", *words)

    def _route(self, target: Target) -> tuple[str, ...]:
        return (f"{target.inventory.vips.dns}/32", "dev", clients.INTERFACE, "table", "52")


@dataclass(frozen=True, slots=True)
class Certificate:
    """A `files.FileMade` callback that reissues the control server's certificate to expire after ``valid``."""

    valid: timedelta

    def __call__(self, target: Target, file: Path) -> None:
        """Replace the certificate in this file."""
        authority = control.files(reach.lab(target).state)[AUTHORITY]
        old = x509.load_pem_x509_certificate(file.read_bytes())
        key, signer = (private_key(one.with_suffix(".key").read_bytes()) for one in (file, authority))
        if not (
            isinstance(key, ec.EllipticCurvePrivateKey) and isinstance(signer, ec.EllipticCurvePrivateKey)
        ):
            raise OSError(f"{file} is not a lab certificate")
        made = certificates.begun(old.subject, old.issuer, key, self.valid)
        for extension in old.extensions:
            made = made.add_extension(extension.value, extension.critical)
        file.write_bytes(made.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))


def another_noise_key(_target: Target, file: Path) -> None:
    """Write a new Noise protocol key for the control server. A callback for `files.FileMade`."""
    file.write_text(f"privkey:{x25519.X25519PrivateKey.generate().private_bytes_raw().hex()}")
