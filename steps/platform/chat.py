"""Steps that check private rooms, invitations and file transfer between two Matrix users.

`position` marks the point in the room's timeline from which the invited user reads messages.
"""

import hashlib
import os
from dataclasses import dataclass

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.platform import CONTENT_DIFFERS
from clusterspec.journeys.rules.shared import LOGIN_NOT_COMPLETED
from clusterspec.journeys.shared.people import SsoUser, SsoUsers
from clusterspec.journeys.shared.rate_limits import retry_rate_limited
from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.journeys.shared.relying_parties import GetSsoApplication, SignIn, SsoApplication
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.oidc.relying_party import Refusal
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.products.matrix import api
from clusterspec.probes.products.matrix.rooms import Client, Room
from clusterspec.probes.products.session import Login, Session

scenarios("platform/chat.feature")


@dataclass(frozen=True, slots=True)
class Chat:
    """A private room, with the Matrix clients of its owner and of a second user, the guest."""

    room: Room
    owner: Client
    guest: Client

    @property
    def server(self) -> Ref:
        """A reference to the homeserver's host, for use in findings."""
        return Ref("Host", "", self.guest.session.host)


def _sign_in_client(party: SsoApplication, person: SsoUser, sign_in: SignIn, record: Recorder) -> Client:
    def try_login() -> Login | Refusal | NetworkFailure:
        attempt = sign_in(party, person)
        token = api.fetch_login_token(attempt.visitor, attempt.callback.url)
        return api.login(attempt.visitor, party.host, token) if isinstance(token, str) else token

    login = retry_rate_limited(try_login(), try_login, party.eventually)
    if isinstance(login, NetworkFailure):  # a successful login contains a token, so it is not recorded
        record(f"the login at {party.host}", login, party.internet)
    with blaming(LOGIN_NOT_COMPLETED, party.ref):
        assert isinstance(login, Login), f"the login to {party.name} failed: {login}"
    return Client(Session("matrix", party.host, party.internet, party.roots, login.headers), login.user)


@given(
    "a user has created a private room with an alias, and another user has signed in", target_fixture="chat"
)
def room_and_users(
    relying_party: GetSsoApplication, people: SsoUsers, sign_in: SignIn, record: Recorder
) -> Chat:
    owner, guest = (
        _sign_in_client(relying_party("Matrix"), people.make(), sign_in, record) for _ in range(2)
    )
    return Chat(record("the room", owner.create_room()), owner, guest)


@then("the other user finds the room by its alias")
def alias_resolves(chat: Chat, record: Recorder) -> None:
    with blaming(CONTENT_DIFFERS, chat.server):
        room_id = record("the room of the alias", chat.guest.resolve(chat.room.alias))
        assert room_id == chat.room.id, (
            f"the room alias resolves to room {format_value(room_id)}; expected {format_value(chat.room.id)}"
        )


@then("the other user can neither read nor join the room")
def guest_is_kept_out(chat: Chat) -> None:
    no_findings(chat.guest.check_access_control(chat.room))


@when("the other user is invited, and joins by the alias", target_fixture="position")
def guest_joins(chat: Chat) -> str:
    chat.owner.invite(chat.room, chat.guest.user)
    return chat.guest.join(chat.room)


@when(parsers.parse("the first user sends a file of {megabytes:d} MB"), target_fixture="digest")
def owner_sends(chat: Chat, record: Recorder, megabytes: int) -> str:
    chat.owner.send_file(chat.room, content := os.urandom(megabytes * 1_000_000))
    return record("the digest of the sent file", hashlib.sha256(content).hexdigest())


@then("the other user gets the message, and downloads the same file")
def guest_receives(chat: Chat, position: str, digest: str, eventually: Wait, record: Recorder) -> None:
    with blaming(CONTENT_DIFFERS, chat.server):
        messages = eventually(
            lambda: chat.guest.messages(chat.room, position),
            bool,
            expected="the message arrives",
            timeouts="service_answers",
        )
        content = chat.guest.download(messages[-1]["url"])
        assert (
            downloaded := record("the digest of the downloaded file", hashlib.sha256(content).hexdigest())
        ) == digest, f"the downloaded file has SHA-256 {downloaded}; the sent file has {digest}"
