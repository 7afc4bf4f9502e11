"""The CPU architectures of the image. The build runs on amd64, and emulates arm64 to install Debian's packages."""

from pathlib import Path

from clusterspec.target.inventory.problem import UserError

NATIVE = "amd64"
MACHINES = {"amd64": "x86_64", "arm64": "aarch64"}
"""Maps the names that OCI and Debian use to the names that wheels, library folders and QEMU use."""
_BINFMT = Path("/proc/sys/fs/binfmt_misc")


def require_emulator(architecture: str, binfmt: Path = _BINFMT) -> None:
    """Raise UserError unless the kernel can run programs of this architecture in a chroot."""
    if architecture == NATIVE:
        return
    handler = binfmt / f"qemu-{MACHINES[architecture]}"
    lines = handler.read_text().splitlines() if handler.is_file() else []
    # With the flag F, the kernel keeps the emulator open, so the chroot needs no copy of it.
    if "enabled" not in lines or not any(line.startswith("flags:") and "F" in line for line in lines):
        raise UserError(
            f"building the {architecture} image needs QEMU, but {handler} is not enabled with the flag F",
            "install qemu-user-static; without systemd, also install binfmt-support and run `update-binfmts --enable`",
        )
