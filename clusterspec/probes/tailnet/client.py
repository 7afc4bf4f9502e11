"""Query and configure a machine's Tailscale client through its CLI. Each command times out after 40 s."""

import re
from collections.abc import Sequence
from dataclasses import dataclass

from clusterspec.core.jsonobjects import JsonObject, get_mapping, parse_json_object
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, Vantage

RUNNING, NO_DAEMON = "Running", "NoDaemon"
_NO_DAEMON_ERROR = "failed to connect to local"
_PONG = re.compile(r"(?m)^pong from .* via (\S+) in ")
_NO_REPLY_OUTPUT = re.compile(
    r"timed out|no reply|no matching peer|node key has expired|is stopped|Logged out"
)


@dataclass(frozen=True, slots=True)
class Peer:
    """Another node of the Tailscale network. `routes` lists the subnets that the client routes through it."""

    name: str
    addresses: tuple[str, ...]
    routes: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Status:
    """The client's status. `state` is "Running", "NeedsLogin", `NO_DAEMON` or similar; `health` lists warnings."""

    state: str
    accepts_routes: bool = False
    addresses: tuple[str, ...] = ()
    peers: tuple[Peer, ...] = ()
    health: tuple[str, ...] = ()

    def router(self, route: str) -> Peer | None:
        """Return the peer to which the client sends the packets of this route."""
        return next((peer for peer in self.peers if route in peer.routes), None)


@dataclass(frozen=True, slots=True)
class Pong:
    """A reply to `tailscale ping`. `via` is the peer's address and port, or a relay such as "DERP(region)"."""

    via: str

    @property
    def direct(self) -> bool:
        """Whether no relay is in between."""
        return not self.via.startswith(("DERP(", "peer-relay("))


@dataclass(frozen=True, slots=True)
class Client:
    """A Tailscale client. `vantage` runs commands on its machine, and `command` invokes the CLI there."""

    vantage: Vantage
    command: Sequence[str] = ("tailscale",)

    def status(self) -> Status:
        """Return the client's status. Raises CannotObserve if the output cannot be parsed."""
        process = self._run("status", "--json")
        if process.returncode and _NO_DAEMON_ERROR in process.stderr:
            return Status(NO_DAEMON, health=(process.stderr.strip(),))
        document = self._json(process, "BackendState")
        peers = (
            Peer(
                peer["HostName"],
                tuple(peer.get("TailscaleIPs") or ()),
                tuple(peer.get("PrimaryRoutes") or ()),
            )
            for peer in get_mapping(document, "Peer").values()
        )
        return Status(
            state=document["BackendState"],
            accepts_routes=self.preference("RouteAll") is True,
            addresses=tuple(document.get("TailscaleIPs") or ()),
            peers=tuple(sorted(peers, key=lambda peer: (peer.name, peer.addresses))),
            health=tuple(document.get("Health") or ()),
        )

    def preference(self, name: str) -> object:
        """Return a client preference, such as "AdvertiseRoutes". Raises the same errors as `status`."""
        return self._json(self._run("debug", "prefs"), name)[name]

    def ping(self, address: str, count: int = 3) -> Pong | None:
        """Return the best path after `count` pings, which bypass the tailnet's ACLs; None without a reply."""
        process = self._run("ping", f"--c={count}", "--timeout=2s", address)
        if paths := _PONG.findall(process.stdout):
            return Pong(paths[-1])
        if _NO_REPLY_OUTPUT.search(process.stdout + process.stderr):
            return None
        raise CannotObserve(f"a ping of {address}", self.vantage.name, str(process))

    def set(self, *flags: str) -> None:
        """Change preferences. Raises OSError."""
        if (process := self._run("set", *flags)).returncode:
            raise OSError(str(process))

    def _run(self, *words: str) -> Completed:
        return self.vantage.run([*self.command, *words], timeout=40.0)

    def _json(self, process: Completed, key: str) -> JsonObject:
        document = parse_json_object(process.stdout.encode())
        if document is None or key not in document:
            # Omit stdout from the error: it may contain a login URL with which anybody could register this machine.
            reason = process.stderr.strip() or f"it prints no {key}"
            raise CannotObserve(f"`{' '.join(process.argv)}`", self.vantage.name, reason)
        return document
