"""Download and unpack a Java application from a Maven repository, for an image of the lab."""

import fnmatch
import hashlib
import json
import shutil
import zipfile
from pathlib import Path
from tempfile import TemporaryDirectory

from clusterspec.lab.artifacts import java
from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.pins import MavenTree
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.progress import State, Task

_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:get"
_CACHE_VERSION = b"1"  # increase it when this module's output changes for the same inputs


def key(tree: MavenTree) -> str:
    """The cache key: the archive's hash, and the options of the preparation."""
    pin = [tree.artifact, tree.version, tree.type, tree.sha256, tree.within, tree.prepare, tree.without]
    return cache.key({"recipe": _CACHE_VERSION, "archive": json.dumps(pin).encode()})


def build(tree: MavenTree, into: Path, log: Path, task: Task, system: Path = systems.HOST) -> None:
    """Download an archive, verify its hash, and unpack and prepare it in ``into``. Raises UserError on failure."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    with TemporaryDirectory(prefix=f"{tree.name}-") as scratch:
        archive = _download(tree, Path(scratch), log, task, system)
        with zipfile.ZipFile(archive) as content:
            content.extractall(scratch)
            for member in content.infolist():  # zipfile does not restore modes
                if mode := member.external_attr >> 16 & 0o777:
                    Path(scratch, member.filename).chmod(mode)
        folder = Path(scratch, tree.within)
        if tree.prepare:
            program, *arguments = tree.prepare
            processes.run(
                systems.command(system, [str(folder / program), *arguments]),
                log=log,
                cwd=folder,
                environment=java.environment(),
                tick=lambda: task.report_state(State.BUILDING, "preparing"),
            )
        shutil.copytree(folder, into, dirs_exist_ok=True, ignore=_make_ignore_filter(tree, folder))


def _download(tree: MavenTree, scratch: Path, log: Path, task: Task, system: Path) -> Path:
    """Download the archive with Maven, verify the pinned hash and return the archive's path."""
    group, name = tree.artifact.split(":")
    local_repository = scratch / "maven"
    command = [
        "mvn",
        "--quiet",
        "--batch-mode",
        _PLUGIN,
        "-Dtransitive=false",
        f"-Dmaven.repo.local={local_repository}",
    ]
    processes.run(
        systems.command(
            system,
            [*command, *java.settings(scratch), f"-Dartifact={tree.artifact}:{tree.version}:{tree.type}"],
        ),
        log=log,
        cwd=scratch,
        environment=java.environment() | {"MAVEN_OPTS": java.write_trust_store(scratch)},
        tick=lambda: task.report_state(State.BUILDING, "downloading"),
    )
    archive = local_repository.joinpath(
        *group.split("."), name, tree.version, f"{name}-{tree.version}.{tree.type}"
    )
    with archive.open("rb") as file:
        actual_digest = hashlib.file_digest(file, "sha256").hexdigest()
    if actual_digest != tree.sha256:
        raise UserError(
            f"{tree.artifact}:{tree.version} has sha256 {actual_digest}, but {tree.sha256} is pinned",
            "compare it with the published hash, and correct pins.toml if that is right",
        )
    return archive


def _make_ignore_filter(tree: MavenTree, folder: Path):  # noqa: ANN202 - a private type of shutil
    def select_ignored(parent: str, names: list[str]) -> set[str]:
        paths = {name: Path(parent, name).relative_to(folder).as_posix() for name in names}
        return {name for name, path in paths.items() if any(fnmatch.fnmatch(path, p) for p in tree.without)}

    return select_ignored
