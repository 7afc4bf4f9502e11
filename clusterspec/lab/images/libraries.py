"""Find the shared libraries that must be copied into a container image together with a program."""

import functools
import re
import subprocess
from pathlib import Path

from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.target.inventory.problem import UserError

_ELF_MAGIC = b"\x7fELF"
_HEADER_BYTES = 8192  # bytes; the name of the loader follows the headers
_LOADER = re.compile(rb"/lib\w*/ld-linux[\w.-]+")
_STATIC_LDD_MESSAGES = ("statically linked", "not a dynamic executable")


@functools.cache
def list_shared_libraries(program: Path, system: Path) -> tuple[SystemPath, ...]:
    """Return the shared libraries and loader that a program needs; empty for static programs and other files.

    Plugins that the program loads at run time are not included. Raises UserError if a library is missing.
    """
    with program.open("rb") as file:
        head = file.read(_HEADER_BYTES)
    if not head.startswith(_ELF_MAGIC):
        return ()
    ldd = systems.command(system, ["ldd", str(systems.path_in_system(system, program))])
    process = subprocess.run(ldd, capture_output=True, text=True, timeout=30, check=False)
    if any(word in process.stdout + process.stderr for word in _STATIC_LDD_MESSAGES):
        # ldd also reports this for a position-independent program that needs the loader but no libraries.
        loader = _LOADER.search(head)
        return (SystemPath(loader[0].decode()),) if loader else ()
    if process.returncode or "not found" in process.stdout:
        raise UserError(
            f"the libraries of {program} cannot be determined:\n{process.stdout}{process.stderr}".rstrip(),
            "add their packages to debian-packages.txt",
        )
    return tuple(
        sorted(library for line in process.stdout.splitlines() if (library := _parse_ldd_line(line)))
    )


def _parse_ldd_line(line: str) -> SystemPath | None:
    """The path in "libc.so.6 => /lib/libc.so.6 (0x7f…)" or "/lib64/ld-linux-x86-64.so.2 (0x7f…)"."""
    words = line.split()
    path = words[2] if "=>" in words else words[0]
    return SystemPath(path) if path.startswith("/") else None
