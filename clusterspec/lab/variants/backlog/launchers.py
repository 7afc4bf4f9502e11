"""Install Debian programs on the VPS, where scenarios run them as the remote peer of an application."""

from clusterspec.lab.variants.backlog.programs import artifact_folder, path_on_machine
lazy from clusterspec.lab.lab import Lab


def install(lab: Lab, pin: str, program: str) -> None:
    """Write a launcher script for `program` to ~/.local/bin on the VPS.

    `pin` names the `[[unpacked]]` entry in pins.toml whose unpacked Debian packages contain the program.
    """
    root = path_on_machine(lab, artifact_folder(lab, pin))
    libraries = f"{root}/usr/lib:{root}/usr/lib/x86_64-linux-gnu:{root}/lib/x86_64-linux-gnu"
    script = f'#!/bin/sh\nLD_LIBRARY_PATH={libraries} exec {root}/usr/bin/{program} "$@"\n'
    lab.write("vps", f"/root/.local/bin/{program}", script, mode=0o755)
