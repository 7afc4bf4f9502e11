"""The worst night reaches a room of the lab's Synapse, and mentions nobody in it."""

import json
import sys
from dataclasses import replace

import pytest
import requests

from clusterspec.lab.artifacts import pins, pythons
from clusterspec.nightly import notifications
from clusterspec.nightly.delivery import NotDelivered
from clusterspec.target.programs.progress import Task, silent
from clusterspec.target.secret import Secret
from tests.ports import free_port
from tests.products.conftest import await_page, running
from tests.unit.nightly.test_messages import WORST


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """The host and port of a Synapse at which anyone may register, and which talks to no other."""
    folder, port = tmp_path_factory.mktemp("synapse"), free_port()
    (tree,) = (each for each in pins.load().pythons if each.name == "synapse")
    packages = pythons.install(tree, folder / "root", folder / "pip.log", Task(silent, "synapse", 1, 1))
    listener = {
        "port": port,
        "bind_addresses": ["127.0.0.1"],
        "type": "http",
        "resources": [{"names": ["client"]}],
    }
    settings = {
        "server_name": "nights.test",
        "listeners": [listener],
        "database": {"name": "sqlite3", "args": {"database": ":memory:"}},
        "signing_key": f"ed25519 a_test {'A' * 43}",
        "macaroon_secret_key": "made up",
        "media_store_path": str(folder / "media"),
        "federation_domain_whitelist": [],
        "trusted_key_servers": [],
        "report_stats": False,
        "enable_registration": True,
        "enable_registration_without_verification": True,
        "bcrypt_rounds": 4,
    }
    (folder / "homeserver.yaml").write_text(json.dumps(settings))
    command = (sys.executable, "-S", "-m", "synapse.app.homeserver", "-c", "homeserver.yaml")
    with running(folder, *command, environment={"PYTHONPATH": str(packages)}):
        await_page(f"http://127.0.0.1:{port}/health")
        yield f"127.0.0.1:{port}"


def test_notification_with_markup_and_mentions_arrives_as_text_and_highlights_nobody(server):
    def ask(method, path, token="", **body):
        url, headers = f"http://{server}/_matrix/client/v3{path}", {"Authorization": f"Bearer {token}"}
        answer = requests.request(method, url, json=body, headers=headers if token else {}, timeout=120)
        assert answer.ok, answer.text
        return answer.json()

    def highlights():
        return len(ask("GET", "/notifications?only=highlight", reader)["notifications"])

    nights, reader = (
        ask("POST", "/register", username=name, password="made up", auth={"type": "m.login.dummy"})[
            "access_token"
        ]
        for name in ("nights", "reader")
    )
    room = ask("POST", "/createRoom", nights, preset="public_chat")["room_id"]
    ask("POST", f"/join/{room}", reader)
    address = f"matrix://{nights}@{server}/{room}?hsreq=no"
    night = replace(WORST, reasons=("<b>all</b> of @room", *WORST.reasons))
    notifications.notify(Secret("room", f"{address}\n{address}&format=html"), night)

    messages = [each["content"] for each in ask("GET", f"/rooms/{room}/messages?dir=b", reader)["chunk"][:2]]
    assert all(each["body"].endswith("report") for each in messages)
    (marked,) = (each["formatted_body"] for each in messages if "formatted_body" in each)
    assert "&lt;b&gt;all" in marked
    assert "<b>all" not in marked
    assert highlights() == 0
    ask("PUT", f"/rooms/{room}/send/m.room.message/1", nights, msgtype="m.text", body=night.reasons[0])
    assert highlights() == 1, "as it was, the same text alarms the room"
    with pytest.raises(NotDelivered):
        notifications.notify(Secret("room", address.replace(nights, "expired")), night)
