"""Builds the products of `pins.toml`, and unpacks Debian's, into the cache of the lab's own artifacts."""

from __future__ import annotations

import hashlib
import subprocess
import tempfile
from functools import cache
from pathlib import Path

from clusterspec.provisioning.lab.artifacts import build, conda, pins, source, toolchain
from clusterspec.provisioning.lab.artifacts.cache import default_root
from clusterspec.provisioning.lab.artifacts.pins import GoModule
from clusterspec.provisioning.lab.artifacts.places import Place
from clusterspec.provisioning.lab.artifacts.progress import Task, silent
from clusterspec.provisioning.lab.artifacts.toolchain import Go

HERE = Path(__file__).parent


@cache
def programs(name: str) -> Path:
    """Return the folder with the programs of a product; the first build takes minutes."""
    place, task = Place(default_root()), Task(silent, name, 1, 1)
    if name in {one.name for one in _pins().condas}:
        return conda.obtain(_pins().conda(name), place, task)
    return build.program(*_module(name), place, task)


@cache
def of_the_lab(name: str) -> Path:
    """Return the folder with the programs of a part of the lab, which needs no lab to run."""
    return build.only(name)


@cache
def debian(*packages: str) -> Path:
    """Return the folder with the programs of Debian packages, which are not installed: no service starts."""
    folder = default_root() / "debian" / "+".join(packages)
    if not folder.exists():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as made:
            subprocess.run(["apt-get", "download", *packages], cwd=made, check=True, capture_output=True)
            for file in Path(made).glob("*.deb"):
                subprocess.run(["dpkg-deb", "--extract", file, f"{made}/root"], check=True)
            Path(made, "root").rename(folder)
    return folder / "usr/bin"


_PROJECT = """
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion><groupId>clusterspec</groupId><artifactId>product</artifactId><version>1</version>
  <dependencies><dependency>
    <groupId>{group}</groupId><artifactId>{name}</artifactId><version>{version}</version>
  </dependency></dependencies>
</project>
"""
_COPY = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies"


@cache
def java(artifact: str, sha256: str) -> Path:
    """Return the folder with an artifact of Maven's repositories ("group:name:version") and all that it needs.

    sha256: of the output of `sha256sum *.jar`.
    """
    group, name, version = artifact.split(":")
    folder = default_root() / "java" / f"{name}-{version}"
    if not folder.exists():
        folder.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=folder.parent) as made:
            Path(made, "pom.xml").write_text(_PROJECT.format(group=group, name=name, version=version))
            maven = ["mvn", "--quiet", "--batch-mode", f"-Dmaven.repo.local={made}/repository", _COPY]
            options = ["-DincludeScope=runtime", f"-DoutputDirectory={made}/jars"]
            subprocess.run([*maven, *options], cwd=made, check=True, capture_output=True)
            Path(made, "jars").rename(folder)
    files = [
        f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n" for file in sorted(folder.iterdir())
    ]
    assert hashlib.sha256("".join(files).encode()).hexdigest() == sha256, f"{folder} is not what was pinned"
    return folder


def source_of(name: str) -> Path:
    """Return the folder with the source of a product."""
    return source.original(*_module(name), Place(default_root()).build_cache)


def _pins() -> pins.Pins:
    return pins.load(HERE / "pins.toml", HERE / "modules")


def _module(name: str) -> tuple[GoModule, Go]:
    return _pins().module(name), toolchain.find(_pins().toolchain)
