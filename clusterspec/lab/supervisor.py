"""Declare, start, stop, pause and list the programs of a lab machine by its supervisor, s6.

A machine's supervision folder is on its disk, so this works from outside the machine. `/etc/s6/<name>/run` defines a
program, and every boot starts it again.
"""

import shlex
import shutil
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

LOG_BYTES = 20_000_000
_STATUS_FIELDS = "up,wantedup,updownfor,pid,exitcode,signal"
_CLEAN_EXITS = ("exitcode 0", "signal SIGTERM")


@dataclass(frozen=True, slots=True)
class Program:
    """A supervised program, with its command line on the lab machine and its additional environment variables."""

    name: str
    argv: tuple[str, ...]
    environment: Mapping[str, str] = field(default_factory=dict[str, str])


@dataclass(frozen=True, slots=True)
class ProgramState:
    """The state of a supervised program. Exits are counted since boot, up to the last 100.

    Attributes:
        wanted: Whether the supervisor is meant to keep the program running.
        seconds: How long the program has been up or down.
        pid: The process ID, or None if the program is down.
        deaths: The number of exits for any reason.
        crashes: The number of exits with a nonzero status, or by a signal other than SIGTERM, which a restart
            sends.
        last_exit: The exit status or signal of the last exit, as text; "" if there was none.

    """

    name: str
    up: bool
    wanted: bool
    seconds: int
    pid: int | None
    deaths: int
    crashes: int
    last_exit: str


def log_path(root: Path, name: str) -> Path:
    """Return the path of a program's newest log file."""
    return root / "var/log/services" / name / "current"


def declare_program(root: Path, program: Program) -> bool:
    """Write a program's definition, which starts it at once on a running machine. Return False if nothing changed.

    Raises OSError if the supervisor does not accept the command.
    """
    definition = root / "etc/s6" / program.name
    exports = "".join(f"export {key}={shlex.quote(value)}\n" for key, value in program.environment.items())
    run_script = f"#!/bin/sh\nexec 2>&1\n{exports}exec {shlex.join(program.argv)}\n"
    file = definition / "run"
    if file.exists() and file.read_text() == run_script and (root / "run/service" / program.name).exists():
        return False
    _write_script(file, run_script)
    _write_script(
        definition / "log/run",
        "#!/bin/sh\n"
        f"mkdir -p /var/log/services/{program.name}\n"
        f"exec s6-log -b n2 s{LOG_BYTES} T /var/log/services/{program.name}\n",
    )
    service_folder = root / "run/service" / program.name
    was_declared = service_folder.exists()
    shutil.copytree(definition, service_folder, dirs_exist_ok=True)
    if was_declared:
        send_command(root, program.name, "-r")
    else:
        _run_command("s6-svscanctl", "-a", str(root / "run/service"))
    return True


def _write_script(file: Path, text: str) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    file.chmod(0o755)


def send_command(root: Path, name: str, *flags: str) -> None:
    """Send a command to the supervisor of one program, as an option of s6-svc.

    -u up, -d down, -p pause, -c continue, -r restart.
    """
    _run_command("s6-svc", *flags, str(root / "run/service" / name))


def list_program_states(root: Path, *, died: bool = False) -> tuple[ProgramState, ...]:
    """Return the state of every declared program; empty if the machine is off.

    If `died` is True, include only programs that have exited at least once.
    """
    service_folder = root / "run/service"
    if not (service_folder / ".s6-svscan").exists():
        return ()
    declared = (folder for folder in sorted(service_folder.iterdir()) if (folder / "run").exists())
    return tuple(_read_state(folder) for folder in declared if not died or _has_died(folder))


def _has_died(folder: Path) -> bool:
    """Return whether s6 has recorded an exit. Only checks a file, because readiness checks call this often."""
    try:
        return (folder / "supervise/death_tally").stat().st_size > 0
    except FileNotFoundError:
        return False


def _read_state(folder: Path) -> ProgramState:
    words = _run_command("s6-svstat", "-o", _STATUS_FIELDS, str(folder), check=False).split()
    if len(words) < len(_STATUS_FIELDS.split(",")):  # the supervisor has not read the folder yet
        return ProgramState(
            folder.name, up=False, wanted=True, seconds=0, pid=None, deaths=0, crashes=0, last_exit=""
        )
    up, wanted, seconds, pid, code, signal = words[:6]
    # One line per exit: the time, then "exitcode N" or "signal NAME".
    exits = _run_command("s6-svdt", str(folder), check=False) if _has_died(folder) else ""
    exit_reasons = [" ".join(line.split()[1:]) for line in exits.splitlines()]
    last_exit = exit_reasons[-1] if exit_reasons else ""
    if not last_exit and up == "false":
        last_exit = f"signal {signal}" if code == "-1" else f"exit {code}"
    return ProgramState(
        folder.name,
        up=up == "true",
        wanted=wanted == "true",
        seconds=int(seconds),
        pid=int(pid) if int(pid) > 0 else None,
        deaths=len(exit_reasons),
        crashes=sum(1 for reason in exit_reasons if reason not in _CLEAN_EXITS),
        last_exit=last_exit,
    )


def _run_command(*argv: str, check: bool = True) -> str:
    process = subprocess.run(argv, capture_output=True, text=True, check=False)
    if check and process.returncode != 0:
        msg = f"`{shlex.join(argv)}` failed: {process.stderr.strip()}"
        raise OSError(msg)
    return process.stdout
