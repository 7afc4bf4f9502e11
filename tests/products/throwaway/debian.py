"""Unpacks the Debian 13 packages of the Docker engine and of the kind node into the lab's cache."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from pathlib import Path

from clusterspec.lab.artifacts import mirrors
from clusterspec.target.programs import cache as caches
from clusterspec.target.programs import processes
from clusterspec.target.programs.cache_layout import CacheLayout

_SUITE = "trixie"
_PACKAGES = (
    *("docker.io", "docker-cli", "containerd", "runc", "containernetworking-plugins", "iptables", "iproute2"),
    *("base-files", "bash", "dash", "coreutils", "findutils", "grep", "sed", "mawk", "tar", "hostname"),
    *("mount", "util-linux", "libc-bin", "procps", "busybox-static", "netbase", "etcd-server"),
)
_PACKAGES_BY_ENGINE = {
    "docker": _PACKAGES,
    "podman": (
        *("podman", "netavark", "nftables"),
        *(name for name in _PACKAGES if not name.startswith(("docker", "container", "etcd"))),
    ),
}
_LINKS = {
    **{
        f"usr/sbin/{family}{action}": "xtables-nft-multi"
        for family in ("iptables", "ip6tables")
        for action in ("", "-save", "-restore")
    },
    "usr/bin/awk": "mawk",
}


@cache
def unpack_system(engine: str = "docker") -> Path:
    """Return a root file system with Docker or Podman and the shell tools. No package script has run in it."""
    return unpack_packages(engine, _SUITE, _PACKAGES_BY_ENGINE[engine])


def unpack_packages(name: str, suite: str, packages: Sequence[str]) -> Path:
    """Return a root file system with these packages of a Debian release and their dependencies."""
    layout = CacheLayout(caches.default_root())

    def unpack(folder: Path) -> None:
        log, scratch, root = layout.log(name), folder / "scratch", folder / "root"
        scratch.mkdir()
        source = mirrors.prepare(scratch, log, lambda: None, suite)
        options = ["--variant=extract", f"--include={','.join(packages)}"]
        processes.run(
            [*source.command, *options, suite, str(root), *source.mirrors], log=log, called="mmdebstrap"
        )
        for path in (
            scratch,
            *(
                root / unused
                for unused in ("etc/apt", "dev", "usr/share/doc", "usr/share/locale", "usr/share/man")
            ),
        ):
            caches.remove(path)
        for link, target in _LINKS.items():
            (root / link).symlink_to(target)
        (root / "etc/passwd").write_text("root:x:0:0:root:/root:/bin/sh\n")
        (root / "etc/group").write_text("root:x:0:\n")
        for file in ("hostname", "resolv.conf"):
            (root / "etc" / file).write_text("")

    key = caches.key({"packages": " ".join((suite, *packages)).encode()})
    return layout.store.obtain(name, key, unpack) / "root"
