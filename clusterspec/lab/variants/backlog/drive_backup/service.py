"""Run an rclone WebDAV server as a substitute for Google Drive, and wait for its first backup."""

from clusterspec.lab.units import credentials, first_run, outputs
from clusterspec.lab.variants.backlog.programs import path_on_machine
from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

_HOST, _PORT, _FILES, _USER = "internet", 8090, "/srv/drive", "owner"
_NAMESPACE = "drive-backup"
_PASSWORD = "/etc/drive/password.key"  # noqa: S105 - a file path


def start(lab: Lab) -> None:
    """Start the server, and give the backup its settings."""
    password = credentials.ensure_secret(lab, "drive-account", "password", _NAMESPACE).reveal()
    rclone = path_on_machine(lab, lab.artifacts.bin / "rclone")
    serve = f"{rclone} serve webdav {_FILES} --addr={_address(lab)} --user={_USER} --config=/dev/null"
    files = {_PASSWORD: password, f"{_FILES}/letter.txt": "A file of the owner.\n"}
    lab.serve(_HOST, "drive", "/bin/sh", "-c", f"RCLONE_PASS=$(cat {_PASSWORD}) exec {serve}", files=files)

    def settings() -> str:
        obscured = lab.run(["rclone", "obscure", "-"], stdin=password).strip()
        return f"[drive]\ntype = webdav\nurl = http://{_address(lab)}\nuser = {_USER}\npass = {obscured}\n"

    credentials.ensure_secret(lab, "drive", "rclone.conf", _NAMESPACE, make=settings)
    outputs.publish(lab, "drive_service", {})


def _address(lab: Lab) -> str:
    return f"{lab.inventory.lab.internet}:{_PORT}"


UNITS: tuple[Unit[Lab], ...] = (
    Unit(
        name="drive_service",
        layer=Layer.CONFIGURATION,
        needs=("flux",),
        start=start,
        gate=Gate(
            observe=lambda lab: http.get(lab.vantage("workstation"), f"http://{_address(lab)}/", timeout=5.0),
            until=lambda response: isinstance(response, http.Response),
            expected="the Google Drive substitute responds",
            timeouts="registry",
        ),
    ),
    Unit(
        name="drive_first_backup",
        layer=Layer.CONFIGURATION,
        needs=("drive_backup",),
        gate=first_run.success_gate(_NAMESPACE, "drive-backup"),
    ),
)
