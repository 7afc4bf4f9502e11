"""A guest of qemu's software emulation with Debian 13's kernel, and Debian 12's systemd and AppArmor.

It has no network device. It reads the lab's /usr and the folders that it is given, and writes only to its disk.
"""

from __future__ import annotations

import base64
import lzma
import shutil
import socket
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from clusterspec.lab.artifacts import mirrors, system, tools
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.probes.waiting import Timeouts, eventually

HERE = Path(__file__).parent
TOOLS = {"qemu-system-x86_64": "qemu-system-x86"}
KERNEL_SUITE = "trixie"
# Of the kernel's modules, those that no hardware belongs to.
_MODULES = (
    "arch/x86/crypto",
    "crypto",
    "drivers/block",
    "drivers/net/veth.ko",
    "drivers/virtio",
    "fs",
    "lib",
    "net",
)
_AT_BOOT = ("virtio_pci", "virtio_blk", "9pnet_virtio", "9p", "crc32c_generic", "ext4")
_ETC = (
    *("alternatives", "debian_version", "group", "iproute2", "ld.so.cache", "login.defs"),
    *("nsswitch.conf", "os-release", "passwd", "protocols", "services"),
)
_AGENT = "[Unit]\nAllowIsolate=yes\n[Service]\nExecStart=/bin/sh /agent.sh\n"
_END = b"guest-status "


def _run(*argv: object, cwd: Path | None = None, given: bytes = b"") -> bytes:
    """Run a program of the lab's system."""
    command = system.command(tools.system(), list(map(str, argv)))
    done = subprocess.run(command, cwd=cwd, input=given, capture_output=True, check=False)
    assert done.returncode == 0, f"{argv}: {done.stderr.decode()}"
    return done.stdout


def _extracted(suite: str, package: str, folder: Path) -> Path:
    """Return a folder with the files of a package and of those that it needs; nothing is mounted or run in it."""
    (scratch := folder / suite).mkdir()
    source = mirrors.prepare(scratch, scratch / "log", lambda: None, suite)
    argv = [
        *source.command,
        "--variant=extract",
        f"--include={package}",
        suite,
        scratch / "root",
        *source.mirrors,
    ]
    subprocess.run(argv, check=True)
    return scratch / "root"


def unpack(folder: Path) -> None:
    """Download Debian's kernel and AppArmor into a folder; this machine does not install them."""
    kernel = _extracted(KERNEL_SUITE, "linux-image-amd64", folder)
    apparmor = _extracted(mirrors.SUITE, "apparmor", folder)
    parts = {
        "boot": kernel / "boot",
        "lib/modules": kernel / "usr/lib/modules",
        "etc/apparmor.d": apparmor / "etc/apparmor.d",
        "sbin/apparmor_parser": apparmor / "sbin/apparmor_parser",
    }
    for name, part in parts.items():
        (folder / name).parent.mkdir(exist_ok=True)
        part.rename(folder / name)
    (modules,) = (folder / "lib/modules").iterdir()
    for file in list(modules.rglob("*.ko.xz")):
        if str(file.relative_to(modules / "kernel")).startswith(_MODULES):
            file.with_suffix("").write_bytes(lzma.decompress(file.read_bytes()))
        file.unlink()
    _run("depmod", "--basedir", folder, modules.name)


def _ram_disk(debian: Path, folder: Path) -> bytes:
    (version,) = (each.name for each in (debian / "lib/modules").iterdir())
    for name in ("bin", "dev", "disk", "modules"):
        (folder / name).mkdir(parents=True)
    shutil.copy(system.file(tools.system(), SystemPath("/bin/busybox")), folder / "bin")
    shutil.copy(HERE / "init.sh", folder / "init")
    (folder / "init").chmod(0o755)
    needed = _run("modprobe", "-d", debian, "-S", version, "--show-depends", "-a", *_AT_BOOT, "overlay")
    files = dict.fromkeys(
        line.split()[1] for line in needed.decode().splitlines() if line.startswith("insmod")
    )
    for number, file in enumerate(files):
        shutil.copy(file, folder / "modules" / f"{number:02}.ko")
    names = "\n".join(str(each.relative_to(folder)) for each in sorted(folder.rglob("*")))
    return _run("busybox", "cpio", "-o", "-H", "newc", cwd=folder, given=names.encode())


def _disk(debian: Path, root: Path, image: Path) -> None:
    for name in ("dev", "etc/systemd/system", "proc", "root", "run", "sys", "tmp", "usr", "var/lib"):
        (root / name).mkdir(parents=True, exist_ok=True)
    for name in ("usr", "checkout", "python", "artifacts"):
        (root / "mnt" / name).mkdir(parents=True)
    for name in ("bin", "lib", "lib64", "sbin"):
        (root / name).symlink_to(f"usr/{name}")
    _run("cp", "-a", *(f"/etc/{name}" for name in _ETC), debian / "etc/apparmor.d", root / "etc")
    (root / "added/usr/lib").mkdir(parents=True)
    _run("cp", "-a", debian / "lib/modules", root / "added/usr/lib")
    _run("cp", "-a", debian / "sbin", root / "added/usr")
    shutil.copy(HERE / "agent.sh", root)
    (root / "etc/systemd/system/agent.service").write_text(_AGENT)
    (root / "etc/hostname").write_text("clusterspec-guest\n")
    (root / "etc/machine-id").write_text("1" * 32 + "\n")
    _run("mkfs.ext4", "-q", "-O", "^has_journal", "-d", root, image, "16G")


@dataclass(frozen=True)
class Guest:
    """A running guest, by the serial port of its agent. console: the file with the output of its first port."""

    port: socket.socket
    console: Path

    def attempt(self, command: str) -> tuple[int, str]:
        """Run a command line as root in a service of systemd; return its status and its output."""
        self.port.sendall(base64.b64encode(command.encode()) + b"\n")
        return self.answer()

    def run(self, command: str) -> str:
        """Run a command line that must succeed; return its output."""
        status, said = self.attempt(command)
        assert status == 0, f"`{command}` ended with {status}:\n{said}\n{self.console.read_text()[-4000:]}"
        return said

    def answer(self) -> tuple[int, str]:
        """Wait for the end of the current command."""
        said = b""
        while not (said.endswith(b"\n") and said.splitlines()[-1].startswith(_END)):
            more = self.port.recv(65536)
            assert more, f"the guest has ended: {said!r}"
            said += more
        output, _, status = said.rpartition(_END)
        return int(status), output.decode(errors="replace").strip()


@contextmanager
def booted(debian: Path, scratch: Path, root: Path, shared: Mapping[str, Path]) -> Iterator[Guest]:
    """Boot a guest. debian: see `unpack`; root: the first files of its disk; shared: its folders below /mnt."""
    (scratch / "initrd").write_bytes(_ram_disk(debian, scratch / "ram"))
    _disk(debian, root, scratch / "disk")
    (kernel,) = debian.glob("boot/vmlinuz-*")
    argv = [
        *(
            "qemu-system-x86_64",
            "-nodefaults",
            "-no-user-config",
            "-nic",
            "none",
            "-display",
            "none",
            "-no-reboot",
        ),
        *("-accel", "tcg,tb-size=1024", "-cpu", "Westmere", "-smp", "1", "-m", "8G"),
        # The guest's clock counts its instructions, so that the lab's timeouts hold however slow the emulation is.
        *("-icount", "shift=0"),
        *(
            "-kernel",
            str(kernel),
            "-initrd",
            "initrd",
            "-drive",
            "file=disk,format=raw,if=virtio,cache=unsafe",
        ),
        # With random addresses, qemu would translate each program again at each start.
        *("-append", "console=ttyS0 quiet panic=-1 mitigations=off norandmaps systemd.unit=agent.service"),
        *("-serial", "file:console", "-serial", "unix:agent,server=on"),
    ]
    for name, folder in {"usr": tools.system() / "usr", **shared}.items():
        argv += [
            "-virtfs",
            f"local,path={folder},mount_tag={name},security_model=none,readonly=on,multidevs=remap",
        ]
    with subprocess.Popen(argv, cwd=scratch) as process, socket.socket(socket.AF_UNIX) as port:
        try:
            eventually(
                lambda: port.connect_ex(str(scratch / "agent")),
                lambda error: error == 0,
                expected="qemu listens",
                timeouts=Timeouts(within=60.0, every=0.2),
            )
            port.settimeout(3 * 3600)
            guest = Guest(port, scratch / "console")
            guest.answer()
            yield guest
        finally:
            process.kill()
