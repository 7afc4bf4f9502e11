"""Drills with the real restic on a folder, and with the real MariaDB on loopback."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from clusterspec.core.findings.finding import Found
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.restores import databases, dumps, scripts
from clusterspec.journeys.restores.access import StorageAccess
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.journeys.restores.restic import Repository
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import conda
from tests.ports import free_port
from tests.unit.journeys.restores.paper import local_shell

PLAN = Ref("CronJob", "shop", "backup")


@pytest.fixture(scope="module")
def path():
    return f"{conda.programs('restic')}:{os.environ['PATH']}"


@pytest.fixture(scope="module")
def empty_repository(tmp_path_factory, path):
    folder = tmp_path_factory.mktemp("restic") / "repository"
    assert not local_shell(PATH=path, RESTIC_PASSWORD="right")(
        f"restic --no-cache -r {folder} init"
    ).returncode
    return folder


class Job:
    """A backup of the folder `claim`, which has a folder of the same name."""

    def __init__(self, folder, path, empty_repository):
        self.folder, self.claim, self.store = folder, folder / "claim", folder / "repository"
        shutil.copytree(empty_repository, self.store)
        (self.claim / "claim").mkdir(parents=True)
        (self.claim / "claim" / "file").write_bytes(os.urandom(100_000))
        self.variables = {"PATH": path, "RESTIC_PASSWORD": "right", "RESTIC_CACHE_DIR": str(folder / "cache")}

    def run(self, script, **variables):
        script = f"export RESTIC_REPOSITORY={self.store}\n{script}"
        done = local_shell(**self.variables)(script)
        assert not done.returncode, done
        access = StorageAccess(
            "shop", {}, {}, scripts.find_restic_calls(["sh", "-c", script])[0], str(self.claim)
        )
        return Repository(PLAN, access, local_shell(**self.variables | variables))

    def restored(self, repository):
        """The files by their place in the claim."""
        stored, tree = repository.newest(), self.folder / "restored"
        repository.restore(stored, str(tree / stored.below))
        root = tree / stored.inside.relative_to("/")
        return [str(file.relative_to(root)) for file in root.rglob("*") if file.is_file()]


@pytest.fixture
def job(tmp_path, path, empty_repository):
    return Job(tmp_path, path, empty_repository)


@pytest.mark.parametrize(
    "script",
    [
        "restic backup {0}",
        "cd {0}; restic backup .",
        "cd {0}/..; restic backup claim",
        "cd {0}/claim; restic backup .",
    ],
)
def test_each_path_form_is_restored_to_the_pvc_root_without_writing_to_the_store(job, script):
    repository = job.run(script.format(job.claim))
    before = {file: file.stat().st_mtime_ns for file in job.store.rglob("*")}
    assert job.restored(repository) == ["claim/file"]
    assert {file: file.stat().st_mtime_ns for file in job.store.rglob("*")} == before


def test_a_newer_snapshot_of_another_backup_is_ignored(job):
    repository = job.run(f"restic backup --tag shop {job.claim}")
    job.run(f"echo new >{job.claim}/other; restic backup --tag wiki {job.claim}")
    assert job.restored(repository) == ["claim/file"]


def test_a_wrong_repository_password_is_a_finding(job):
    with pytest.raises(Found, match="CronJob shop/backup: RepositoryPasswordWrong"):
        job.run(f"restic backup {job.claim}", RESTIC_PASSWORD="wrong").newest()


def test_a_password_known_only_to_the_script_makes_the_backup_untestable(job):
    with pytest.raises(CannotDrill, match="do not show its repository and password"):
        job.run(f"restic backup {job.claim}", RESTIC_PASSWORD="").newest()


def test_an_empty_backup_and_a_missing_repository_are_findings(job):
    repository = job.run(f"rm {job.claim}/claim/file; restic backup {job.claim}")
    with pytest.raises(Found, match="BackupEmpty"):
        repository.newest()
    shutil.rmtree(job.store)
    with pytest.raises(Found, match="RepositoryMissing"):
        repository.newest()


def test_a_damaged_pack_file_is_a_finding(job):
    repository = job.run(f"restic backup {job.claim}")
    pack = max((job.store / "data").glob("*/*"), key=lambda file: file.stat().st_size)
    pack.write_bytes(bytes(100) + pack.read_bytes()[100:])
    with pytest.raises(Found, match="BackupDamaged"):
        job.restored(repository)


@pytest.fixture
def mariadb(tmp_path, system):
    del system  # it has the programs
    port = str(free_port())
    (data := tmp_path / "data").mkdir()
    options = [
        "--no-defaults",
        "--user=root",
        f"--datadir={data}",
        f"--socket={tmp_path}/s",
        "--skip-grant-tables",
    ]
    with subprocess.Popen(["mariadbd", *options, "--bind-address=127.0.0.1", f"--port={port}"]) as server:
        try:
            shell = local_shell(PATH=os.environ["PATH"], MYSQL_TCP_PORT=port)
            eventually(
                lambda: databases.ping(shell, "mariadb").returncode,
                lambda status: not status,
                expected="MariaDB answers",
                timeouts=Timeouts(90),
            )
            yield shell
        finally:
            server.kill()


def test_a_complete_dump_replaces_the_database_and_a_truncated_dump_is_a_finding(mariadb, tmp_path):
    fill = "create database shop; create table shop.t (a int, b text); insert into shop.t values (1, 'one')"
    assert not databases.query(mariadb, "mariadb", "", fill).returncode
    dumped = mariadb("mariadb-dump --no-defaults -h127.0.0.1 shop").stdout
    Path(tmp_path, "whole").write_text(dumped)
    Path(tmp_path, "half").write_text(dumped[: dumped.index("LOCK TABLES")])
    databases.query(mariadb, "mariadb", "shop", "create table later (a int)")

    databases.load_dump(
        mariadb, PLAN, dumps.verify_dump(mariadb, PLAN, str(tmp_path), "whole"), str(tmp_path)
    )
    assert databases.query(mariadb, "mariadb", "shop", "select * from t; show tables").stdout == "1\tone\nt\n"
    assert not mariadb(f"mariadb --no-defaults -h127.0.0.1 shop <{tmp_path}/half").returncode
    with pytest.raises(Found, match="DumpTruncated"):
        dumps.verify_dump(mariadb, PLAN, str(tmp_path), "half")
