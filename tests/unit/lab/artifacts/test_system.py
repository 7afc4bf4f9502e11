"""The lab's Debian system: its packages, its files, its mirrors, and the launchers of its programs."""

import os
from dataclasses import replace
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from clusterspec.lab.artifacts import java, mirrors, pins, system, tools
from clusterspec.target.inventory.problem import UserError

MIRROR, SECURITY = "http://mirror.example/debian/", "http://mirror.example/security/"


def test_system_packages_depend_on_variants_and_not_on_the_host() -> None:
    usual, cilium = pins.load(), pins.load(variants=["cilium"])
    assert {"chromium", "containerd", "umoci"} <= set(system.packages(usual))
    assert "libatomic1" not in system.packages(usual)
    assert "clang-19" in set(system.packages(cilium)) - set(system.packages(usual))
    other_series = replace(usual, packages=(replace(usual.packages[0], series="0"), *usual.packages[1:]))
    assert system.key(usual) == system.key(other_series) != system.key(cilium)


def test_symlinks_resolve_inside_the_system_root(tmp_path: Path) -> None:
    (tmp_path / "usr/bin").mkdir(parents=True)
    links = {"bin": "usr/bin", "usr/bin/a": "/bin/b", "usr/bin/b": "../../../../etc/passwd", "loop": "/loop"}
    for name, target in links.items():
        (tmp_path / name).symlink_to(target)
    assert system.file(tmp_path, "/bin/a") == tmp_path / "etc/passwd"
    assert system.file(system.HOST, "/bin/sh") == Path("/bin/sh").resolve()
    with pytest.raises(UserError, match="is a symlink loop"):
        system.file(tmp_path, "/loop")


@pytest.mark.parametrize(
    ("repositories", "chosen", "expected"),
    [
        (
            [
                ("Debian Backports", "http://other.example/"),
                ("Debian", MIRROR),
                ("Debian-Security", SECURITY),
            ],
            "",
            f"deb {MIRROR} bookworm main\ndeb {SECURITY} bookworm-security main\n",
        ),
        ([("Debian", "cdrom://[Debian]/"), ("Debian", MIRROR)], "", f"deb {MIRROR} bookworm main\n"),
        ([("Debian", "http://other.example/")], MIRROR, f"deb {MIRROR} bookworm main\n"),
        ([("Debian-Security", SECURITY)], "", ""),
        ([], "", ""),
    ],
)
def test_debian_12_sources_use_the_mirrors_of_the_host(
    repositories: list[tuple[str, str]], chosen: str, expected: str
) -> None:
    assert mirrors.sources(repositories, chosen) == expected


def test_only_connection_settings_are_copied_from_the_host_apt_config() -> None:
    taken = 'Acquire::http::Proxy "http://proxy.example:3128";\nAcquire::https::CaInfo "/etc/roots.pem";\n'
    others = 'Acquire::http "";\nAcquire::AllowInsecureRepositories "1";\nDPkg::Post-Invoke:: "true";\n'
    assert mirrors.connection(others + taken) == taken


def test_maven_gets_the_environment_proxy_through_a_settings_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "environ", {})
    assert java.settings(tmp_path) == []
    os.environ.update(https_proxy="http://me:a%3Cb@proxy.example:3128", no_proxy=".home.example")
    assert java.settings(tmp_path) == [f"--global-settings={tmp_path}/settings.xml"]
    proxy = {field.tag: field.text for field in ET.parse(tmp_path / "settings.xml").find("*/proxy")}
    assert (proxy["host"], proxy["port"], proxy["password"]) == ("proxy.example", "3128", "a<b")
    assert proxy["nonProxyHosts"] == "home.example|*.home.example"


@pytest.mark.parametrize(("user", "used", "offered"), [(0, "{}:/bin", "/bin:{}"), (1000, "/bin", "/bin")])
def test_launchers_are_added_to_path_only_for_root(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, user: int, used: str, offered: str
) -> None:
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path))
    monkeypatch.setenv("PATH", "/bin")
    monkeypatch.setattr(os, "geteuid", lambda: user)
    tools.offer()
    assert os.environ["PATH"] == "/bin"
    tools.folder().mkdir(parents=True)
    tools.offer()
    assert os.environ["PATH"] == offered.format(tools.folder())
    tools.use()
    assert os.environ["PATH"] == used.format(tools.folder())
