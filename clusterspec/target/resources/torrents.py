"""Serves a private test torrent from a machine on the internet, using opentracker and a seeding qBittorrent.

The cluster's qBittorrent downloads the torrent, which reveals the source address of its traffic.
"""

import hashlib
import re
import secrets
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from ipaddress import IPv4Address
from urllib.parse import quote

from urllib3 import encode_multipart_formdata

from clusterspec.core.jsonobjects import JsonObject, get_mapping, require_object_list
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.guests import RemotePrograms

TRACKER, PEER = 6969, 6899
"""The TCP ports that must be open on that machine."""
_API_PORT = 8099
_TORRENT_BYTES = 256 * 1024
_UPLOAD_LIMIT = 1024
"""The seed's upload limit in bytes per second. It keeps a peer connected long enough to be observed."""
_DUMMY_INFO_HASH = bytes(19) + b"\x01"
"""A dummy info hash, announced only to learn which source address the tracker sees."""
_PEERS = re.compile(rb"5:peers(\d+):")
_SETTINGS = f"""\
[LegalNotice]
Accepted=true
[BitTorrent]
Session\\Port={PEER}
Session\\BTProtocol=TCP
Session\\DHTEnabled=false
Session\\LSDEnabled=false
Session\\PeXEnabled=false
[Network]
PortForwardingEnabled=false
[Preferences]
Connection\\ResolvePeerCountries=false
WebUI\\Address=127.0.0.1
WebUI\\Port={_API_PORT}
WebUI\\UseUPnP=false
WebUI\\LocalHostAuth=false
"""


@dataclass(frozen=True, slots=True)
class Client:
    """An API client for a qBittorrent that needs no authentication on localhost.

    The `place` callback returns the vantage point and port at which the API currently listens.
    """

    place: Callable[[], tuple[Vantage, int]]

    def ask(self, path: str, form: Mapping[str, str | tuple[str, bytes]] | None = None) -> http.Response:
        """POST a form, or send a GET request if there is no form. Raises CannotObserve."""
        vantage, port = self.place()
        body, content_type = encode_multipart_formdata(form) if form else (None, "text/plain")
        url = f"http://localhost:{port}/api/v2/{path}"
        reply = http.request(
            vantage, "POST" if form else "GET", url, headers={"Content-Type": content_type}, body=body
        )
        if isinstance(reply, http.Response) and reply.status == HTTPStatus.OK:
            return reply
        refused = isinstance(reply, http.Response) and reply.status == HTTPStatus.FORBIDDEN
        reason = "qBittorrent requires a password for clients on localhost" if refused else str(reply)
        raise CannotObserve(f"{path} of qBittorrent", vantage.name, reason)

    def torrents(self) -> dict[str, JsonObject]:
        """Return the client's torrents, keyed by name. Raises CannotObserve."""
        return {torrent["name"]: torrent for torrent in require_object_list(self.ask("torrents/info").json())}


@dataclass(frozen=True, slots=True)
class Swarm:
    """One test torrent and its participants. Every method can raise CannotObserve.

    `hash` is the info hash. The tracker and the seed run on `machine`, whose IP address is `address`. `seed` and
    `cluster` are API clients for the seeding qBittorrent and the cluster's qBittorrent.
    """

    name: str
    hash: bytes
    machine: Vantage
    address: str
    seed: Client
    cluster: Client

    @property
    def url(self) -> str:
        """An announce URL that the tracker serves to any client."""
        return self._build_announce_url(_DUMMY_INFO_HASH, self.address)

    def progress(self) -> float:
        """Return the fraction of the torrent that the cluster has downloaded and verified."""
        return float(self.cluster.torrents().get(self.name, {}).get("progress", 0))

    def at_seed(self) -> frozenset[str]:
        """Return the addresses of the peers that the seed is connected with."""
        response = self.seed.ask(f"sync/torrentPeers?hash={self.hash.hex()}").json()
        return frozenset(peer["ip"] for peer in get_mapping(response, "peers").values()) - {self.address}

    def speed_up(self) -> None:
        """Let the seed send as fast as it can."""
        self.seed.ask("torrents/setUploadLimit", {"hashes": self.hash.hex(), "limit": "0"})

    def at_tracker(self) -> frozenset[str]:
        """Return the addresses from which the torrent was announced."""
        return self._require_peers(self._query_peers(self.machine, self.hash) - {self.address})

    def address_of(self, place: Vantage) -> frozenset[str]:
        """Return the source address that the tracker sees for a vantage point. Call this once, before using `url`."""
        return self._require_peers(self._query_peers(place, _DUMMY_INFO_HASH))

    def _require_peers(self, peers: frozenset[str]) -> frozenset[str]:
        if not peers:
            raise CannotObserve("the tracker's peers", self.machine.name, "the tracker lists no peers")
        return peers

    def _build_announce_url(self, info_hash: bytes, host: str) -> str:
        query = f"info_hash={quote(info_hash, safe='')}&peer_id={'0' * 20}&port={PEER}&left=1&compact=1"
        return f"http://{host}:{TRACKER}/announce?{query}"

    def _query_peers(self, vantage: Vantage, info_hash: bytes) -> frozenset[str]:
        reply = http.get(vantage, self._build_announce_url(info_hash, self.address))
        if not isinstance(reply, http.Response) or not (match := _PEERS.search(reply.body)):
            raise CannotObserve("the tracker", vantage.name, str(reply))
        packed = reply.body[match.end() :][: int(match[1])]
        return frozenset(str(IPv4Address(packed[offset : offset + 4])) for offset in range(0, len(packed), 6))


class Torrents(NamedResourceFactory[Swarm]):
    """Adds test torrents to the cluster's qBittorrent, and deletes them along with their files."""

    gone = "qBittorrent has deleted the scenario's torrent"

    def __init__(self, cluster: Client, guests: RemotePrograms, address: str) -> None:
        """`guests` starts the tracker and the seed on the machine whose IP address is `address`."""
        super().__init__(guests.run)
        self._cluster, self._guests, self._address = cluster, guests, address

    def make(self) -> Swarm:
        """Start a tracker and a slow seed, and let the cluster download from them. Raises CannotObserve."""
        name, content = self._note(self.run.new_name()), secrets.token_bytes(_TORRENT_BYTES)
        info = b"d6:lengthi%de4:name%b12:piece lengthi%de6:pieces%b7:privatei1ee" % (
            _TORRENT_BYTES,
            _bencode(name.encode()),
            _TORRENT_BYTES,
            _bencode(_sha1(content)),
        )
        announce = f"http://{self._address}:{TRACKER}/announce".encode()
        torrent = {"torrents": (name, b"d8:announce%b4:info%be" % (_bencode(announce), info))}
        self._start_tracker(_sha1(info))
        seed = self._start_seed(name, content, torrent)
        self._cluster.ask("torrents/add", {**torrent, "paused": "false", "stopped": "false"})
        return Swarm(name, _sha1(info), self._guests.machine, self._address, seed, self._cluster)

    def _start_tracker(self, info_hash: bytes) -> None:
        tracker = self._guests.make("opentracker")
        tracker.write("torrents", f"{info_hash.hex()}\n{_DUMMY_INFO_HASH.hex()}\n".encode())
        tracker.shell("chmod 644 torrents")
        # Debian's build tracks only allowlisted torrents. If started as root, it chroots and switches to user nobody.
        tracker.start("-p", str(TRACKER), "-d", ".", "-u", "nobody", "-w", "torrents")

        def require_response() -> None:
            if not isinstance(
                reply := http.get(tracker.machine, f"http://localhost:{TRACKER}/"), http.Response
            ):
                raise CannotObserve("the tracker", tracker.machine.name, str(reply))

        tracker.wait("the tracker responds", require_response)

    def _start_seed(self, name: str, content: bytes, torrent: Mapping[str, tuple[str, bytes]]) -> Client:
        guest = self._guests.make("qbittorrent-nox")
        guest.write("qBittorrent/config/qBittorrent.conf", _SETTINGS.encode())
        guest.write(f"files/{name}", content)
        guest.start(f"--profile={guest.folder}")
        seed = Client(lambda: (guest.machine, _API_PORT))
        guest.wait("the seed responds", seed.torrents)
        seed.ask(
            "torrents/add", {**torrent, "savepath": f"{guest.folder}/files", "upLimit": str(_UPLOAD_LIMIT)}
        )

        def require_announcement() -> None:
            if not seed.torrents().get(name, {}).get("tracker"):
                raise CannotObserve(
                    "the seed", guest.machine.name, "the seed has not announced itself to the tracker"
                )

        guest.wait("the seed has announced itself to the tracker", require_announcement)
        return seed

    def _found(self) -> Iterable[str]:
        """List the names of all torrents in the cluster's qBittorrent."""
        return self._cluster.torrents()

    def _take_away(self, name: str) -> None:
        """Delete a torrent and its files."""
        if torrent := self._cluster.torrents().get(name):
            self._cluster.ask("torrents/delete", {"hashes": torrent["hash"], "deleteFiles": "true"})


def _bencode(text: bytes) -> bytes:
    return b"%d:%b" % (len(text), text)


def _sha1(content: bytes) -> bytes:
    return hashlib.sha1(content, usedforsecurity=False).digest()
