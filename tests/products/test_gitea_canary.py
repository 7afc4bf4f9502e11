"""The built-in canary notices when any of the real Gitea's stores moves. This uses the lab's Gitea, on loopback."""

import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

from clusterspec.core.findings.ref import Ref
from clusterspec.lab.units.first_repository import ensure_repository
from clusterspec.probes.oidc.relying_party import Access, basic_auth_header
from clusterspec.probes.products.session import Session
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import conda
from clusterspec.target.resources.canaries import GiteaRepository
from clusterspec.target.secret import Secret
from tests.ports import free_port
from tests.products.conftest import certificate, running
from tests.products.test_gitea import HOST, PASSWORD, SETTINGS, _listens
from tests.unit.probes.browser.places import World
from tests.unit.probes.servers import Authority

STORES = {
    "release attachment": "[attachment]\nPATH = data/attachments",
    "LFS object": "[lfs]\nPATH = moved/lfs",
    "package": "[storage.packages]\nPATH = moved/packages",
    "repository avatar": "[repo-avatar]\nPATH = moved/repo-avatars",
    "organization avatar": "[avatar]\nPATH = moved/avatars",
}
WITH_LFS = "[server]\nLFS_START_SERVER = true"


@contextmanager
def start_gitea(folder: Path, authority: Authority, *settings: str) -> Iterator[Session]:
    """Yield the administrator's session. The data in the folder outlasts a restart."""
    port, file, user = free_port(), folder / "app.ini", os.environ.get("USER", "root")
    is_new, tls = not file.exists(), certificate(authority, HOST, "127.0.0.1")
    file.write_text(
        "\n".join((SETTINGS.format(user=user, port=port, tls=tls, host=HOST, static=folder), *settings))
    )
    environment = {**os.environ, "GITEA_WORK_DIR": str(folder), "HOME": str(folder)}
    gitea = (conda.programs("gitea") / "gitea", "--config", file)
    admin = ("--username", "ada", "--password", PASSWORD, "--email", "ada@example.org", "--admin")
    for command in (
        ["migrate"],
        ["admin", "user", "create", *admin, "--must-change-password=false"],
    ) * is_new:
        subprocess.run([*gitea, *command], env=environment, check=True, capture_output=True)
    world = World({HOST: port})
    with running(folder, *gitea, "web", environment=environment):
        eventually(
            lambda: _listens(world), bool, expected="Gitea listens", timeouts=Timeouts(120.0, every=0.2)
        )
        yield Session(
            "gitea", HOST, world, authority.file, basic_auth_header(Access("ada", Secret("ada", PASSWORD)))
        )


def connect_canary(session: Session, values: dict[str, object]) -> GiteaRepository:
    return GiteaRepository(Ref("Host", "", HOST), values, session)


def test_canary_detects_each_moved_store_but_an_older_canary_does_not(
    tmp_path: Path, authority: Authority
) -> None:
    values: dict[str, object] = {"unique": "0123456789ab"}
    with start_gitea(tmp_path, authority, WITH_LFS) as session:
        connect_canary(session, values).write()
        assert json.loads(json.dumps(values))["files"].keys() == STORES.keys()
        assert connect_canary(session, values).describe_loss() is None
    with start_gitea(tmp_path, authority, WITH_LFS, *STORES.values()) as session:
        loss = connect_canary(session, values).describe_loss() or ""
        assert [kind for kind in STORES if kind in loss] == [*STORES]
        earlier_values = {name: values[name] for name in ("unique", "repository")}
        assert connect_canary(session, earlier_values).describe_loss() is None


def test_canary_skips_disabled_stores_and_the_lab_repository_is_created(
    tmp_path: Path, authority: Authority
) -> None:
    values: dict[str, object] = {"unique": "0123456789ab"}
    with start_gitea(
        tmp_path, authority, "[attachment]\nENABLED = false", "[packages]\nENABLED = false"
    ) as session:
        connect_canary(session, values).write()
        assert json.loads(json.dumps(values))["files"].keys() == {"repository avatar", "organization avatar"}
        assert connect_canary(session, values).describe_loss() is None

        def send(method: str, path: str, body: bytes | None) -> object:
            return session.send_request(
                "use the API", method, f"/api/v1{path}", json.loads(body) if body else None
            )

        now = datetime.now(UTC)
        assert "too new" in ensure_repository(send, "ada", now)[0]
        assert ensure_repository(send, "ada", now + timedelta(minutes=5)) == ()
