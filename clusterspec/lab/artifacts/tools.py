"""Put tools from the lab's Debian system, such as `ip` and `chromium`, on the host's PATH.

A launcher is a shell script that runs one of its programs on the host. The symlink `tools` in the cache points to
the newest folder of launchers, so that a process finds them without building anything.
"""

import os
import shutil
import sys
from pathlib import Path

from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.target.programs import cache
lazy from clusterspec.lab.artifacts import system as systems

PROGRAMS = (
    *("certutil", "chromium", "chromium-headless-shell", "conntrack", "containerd", "ctr", "curl"),
    *("ip", "ip6tables", "iptables", "iptables-restore", "iptables-save", "nft", "openssl"),
    *("mariadb", "mariadb-admin", "mariadb-dump", "mariadbd"),
    *("pdns_control", "pdns_server", "pdnsutil", "pgrep", "prometheus-blackbox-exporter", "ps"),
    *("s6-svc", "s6-svdt", "s6-svdt-clear", "s6-svscanctl", "s6-svstat", "skopeo", "sqlite3", "ss"),
    *("ssh", "ssh-keygen", "ssh-keyscan", "sshd", "sysctl", "systemd-analyze", "tc", "tcpdump", "testssl"),
    *("umoci", "xdotool", "Xvfb", "zonemaster-cli"),
)
_LINK = "tools"
_SYSTEM = "system"


def folder(root: Path | None = None) -> Path:
    """Return the launcher folder in the cache directory `root`, whether or not the folder exists."""
    return (root or cache.default_root()) / _LINK / "bin"


def provide(system: Path, root: Path, *, is_partial: bool = False) -> None:
    """Create launchers for the programs of `system` in the cache directory `root`, and point `folder` to them.

    `is_partial` means that the system has only some of the programs. Its launchers do not replace a complete
    set, which a running lab may need.
    """
    if (
        is_partial
        and (root / _LINK / _SYSTEM).exists()
        and all((folder(root) / name).exists() for name in PROGRAMS)
    ):
        return

    def make(entry: Path) -> None:
        (entry / "bin").mkdir()
        (entry / _SYSTEM).symlink_to(system)
        shutil.copy(systems.ENTER, entry)
        # BusyBox is statically linked, and selects its applet by the name of the symlink, so it needs no launcher.
        (entry / "bin/busybox").symlink_to(systems.file(system, SystemPath("/bin/busybox")))
        for name, text in launchers.items():
            (entry / "bin" / name).write_text(text)
            (entry / "bin" / name).chmod(0o755)

    # The launchers call a cached copy of enter.sh, so that they keep working after this checkout is deleted.
    enter = root / _LINK / systems.ENTER.name
    program_paths = (SystemPath(f"/usr/{part}/{name}") for name in PROGRAMS for part in ("sbin", "bin"))
    launchers = {
        program_path.name: systems.launcher(system, program_path, enter)
        for program_path in program_paths
        if systems.file(system, program_path).is_file()
    }
    key = cache.key({"enter": systems.ENTER.read_bytes(), "launchers": repr(launchers).encode()})
    entry = cache.Store(root / "artifacts").obtain(_LINK, key, make)
    link = root / f".{_LINK}-{os.getpid()}"
    link.unlink(missing_ok=True)
    link.symlink_to(entry.relative_to(root))
    link.replace(root / _LINK)


def system() -> Path:
    """Return the system whose programs `use` puts on PATH, or the host's root if there is none."""
    link = folder().with_name(_SYSTEM)
    return link.resolve() if _can_mount() and link.exists() else Path("/")


def use() -> None:
    """Prepend the lab's programs to PATH for this process and its children. Takes effect once they are built."""
    if _can_mount():
        others = [entry for entry in os.environ.get("PATH", "").split(os.pathsep) if entry != str(folder())]
        os.environ["PATH"] = os.pathsep.join([str(folder()), *others])


def offer() -> None:
    """Append the lab's programs to PATH as a fallback for the host's, as when attaching to a running lab."""
    search = os.environ.get("PATH", "")
    if _can_mount() and folder().is_dir() and str(folder()) not in search.split(os.pathsep):
        os.environ["PATH"] = f"{search}{os.pathsep}{folder()}"


def _can_mount() -> bool:
    return sys.platform == "linux" and os.geteuid() == 0


def add_tools_to_path() -> None:
    """Append this Python environment's programs (kubectl) and the lab's tools to PATH, after the user's entries."""
    scripts_dir = str(Path(sys.executable).parent)
    search_path = os.environ.get("PATH", "")
    if scripts_dir not in search_path.split(os.pathsep):
        os.environ["PATH"] = f"{search_path}{os.pathsep}{scripts_dir}"
    offer()
