"""Everyday Matrix operations through the client-server API: creating rooms, inviting users and sharing files.

A failed request raises `Found`.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from urllib.parse import quote

from clusterspec.core.findings.finding import Finding
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.products.session import Session

_CLIENT_API = "/_matrix/client/v3"
_LONG_POLL_MILLISECONDS = 5000
_PRIVACY_ADVICE = "Check the default join rule and history visibility of new private rooms."


@dataclass(frozen=True, slots=True)
class Room:
    """A Matrix room. The alias has the form "#NAME:SERVER"."""

    id: str
    alias: str

    def __str__(self) -> str:
        return f"{self.alias} ({self.id})"

    @property
    def path(self) -> str:
        """The prefix of this room's API paths."""
        return f"{_CLIENT_API}/rooms/{quote(self.id, safe='')}"


@dataclass(frozen=True, slots=True)
class Client:
    """A Matrix client for one user. The user ID has the form "@NAME:SERVER"."""

    session: Session
    user: str

    def create_room(self) -> Room:
        """Create a private room. Its alias is the user's name, so that `api.remove` can find it."""
        name = self.user.removeprefix("@")
        payload = {"preset": "private_chat", "room_alias_name": name.partition(":")[0]}
        return Room(
            self.session.request_json("create a room", "POST", f"{_CLIENT_API}/createRoom", payload)[
                "room_id"
            ],
            f"#{name}",
        )

    def resolve(self, alias: str) -> str:
        """Return the id of the room with an alias."""
        path = f"{_CLIENT_API}/directory/room/{quote(alias, safe='')}"
        return str(self.session.request_json("find a room by its alias", "GET", path).get("room_id"))

    def check_access_control(self, room: Room) -> Iterator[Finding]:
        """Yield a finding if the user can read or join the room without an invitation."""
        actor = "a user without an invitation"
        yield from self.session.check_denied(
            actor, "read a private room", "GET", f"{room.path}/messages?dir=b", _PRIVACY_ADVICE
        )
        yield from self.session.check_denied(
            actor, "join a private room", "POST", f"{room.path}/join", _PRIVACY_ADVICE
        )

    def invite(self, room: Room, user: str) -> None:
        """Invite a user."""
        self.session.request_ok("invite another user", "POST", f"{room.path}/invite", {"user_id": user})

    def join(self, room: Room) -> str:
        """Join a room by its alias, and return the sync token to pass to `messages`."""
        self.session.request_ok(
            "join a room by its alias", "POST", f"{_CLIENT_API}/join/{quote(room.alias, safe='')}", {}
        )
        return str(
            self.session.request_json("synchronize", "GET", f"{_CLIENT_API}/sync?timeout=0")["next_batch"]
        )

    def send_file(self, room: Room, content: bytes) -> None:
        """Upload a file, and send the message that refers to it."""
        uploaded = self.session.request_json("upload a file", "POST", "/_matrix/media/v3/upload", content)
        message = {"msgtype": "m.file", "body": "random bytes", "url": uploaded["content_uri"]}
        self.session.request_ok("send a message", "PUT", f"{room.path}/send/m.room.message/file", message)

    def messages(self, room: Room, since: str) -> list[JsonObject]:
        """Return the messages sent since a sync token. The server waits up to five seconds for new events."""
        path = f"{_CLIENT_API}/sync?since={quote(since)}&timeout={_LONG_POLL_MILLISECONDS}"
        timeline = get_mapping(
            self.session.request_json("synchronize", "GET", path), "rooms", "join", room.id, "timeline"
        )
        return [
            event["content"] for event in get_list(timeline, "events") if event["type"] == "m.room.message"
        ]

    def download(self, url: str) -> bytes:
        """Download the file at "mxc://SERVER/ID", using the legacy media path for servers before Matrix 1.11."""
        action, media = "download a file", url.removeprefix("mxc://")
        versions = self.session.request_json(action, "GET", "/_matrix/client/versions").get("versions", ())
        root = "/_matrix/client/v1/media" if "v1.11" in versions else "/_matrix/media/v3"
        return self.session.request_ok(action, "GET", f"{root}/download/{media}").body
