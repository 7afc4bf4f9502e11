"""Renders and installs the units in ``deploy/systemd`` for this Python interpreter and one inventory."""

from __future__ import annotations

import os
import pwd
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from clusterspec import paths
from clusterspec.inventory.problem import Problem
from clusterspec.nightly.install import intervals
from clusterspec.nightly.install.plan import FIRST_HEARTBEAT, STATE, NoHeartbeat, Plan

CONFIGURATION = Path("/etc/clusterspec")
USER = "clusterspec"
_UNITS = Path("/etc/systemd/system")
_RUNNING = Path("/run/systemd/system")
"""The runtime unit directory. It exists only if systemd is running, and is emptied on reboot."""
_HOMES = ("/home", "/root")
_TEMPORARY = ("/tmp", "/var/tmp")  # noqa: S108 - only to recognise them
_PASSED_ON = ("KUBECONFIG", "REQUESTS_CA_BUNDLE", "SSL_CERT_FILE")
"""Path variables that the service inherits from the installer's environment."""
_ACCOUNT = f'u {USER} - "Nightly runs of the cluster specification" {STATE}\n'


@dataclass(frozen=True, slots=True)
class Service:
    """The systemd units for a plan. ``python`` must have the package installed or find it in ``folder``."""

    plan: Plan
    python: Path = Path(sys.executable)
    folder: Path = paths.PACKAGE.parent

    @property
    def unit(self) -> str:
        """The name of the service and of its timer."""
        return f"clusterspec-nightly@{self.plan.name}"

    @property
    def credentials(self) -> Path:
        """The folder with a file for each environment variable."""
        return CONFIGURATION / f"{self.plan.name}.credentials"

    @property
    def needs_root(self) -> bool:
        """Whether a run creates or enters network namespaces."""
        inventory = self.plan.inventory
        entered = any(each.kind == "namespace" for each in inventory.vantages.values())
        return inventory.cluster.provider == "lab" or entered

    @property
    def user(self) -> str:
        """The service user: the inventory's owner, who can read its files, or an unprivileged user for root."""
        if self.needs_root:
            return "root"
        owner = self.plan.file.stat().st_uid
        if owner == 0 and not self._below(_HOMES):
            return USER
        try:
            return pwd.getpwuid(owner).pw_name
        except KeyError:
            raise Problem(f"{self.plan.file} belongs to no user", "change its owner with chown") from None

    def files(self) -> dict[str, str]:
        """Render the unit files, keyed by file name."""
        plan, templates = self.plan, paths.DEPLOY / "systemd"
        service = _changed(
            (templates / "clusterspec-nightly@.service").read_text(encoding="utf-8"),
            ExecStart=f"{self._command()} $OPTIONS",
            WorkingDirectory=str(self.folder).replace("%", "%%"),
            TimeoutStartSec=f"{plan.longest}s",
        )
        if self.needs_root:
            service += (templates / "lab.conf").read_text(encoding="utf-8")
        when = intervals.calendar(plan.every) if plan.every else f"{plan.at:%H:%M}:00"
        timer = _changed(
            (templates / "clusterspec-nightly@.timer").read_text(encoding="utf-8"),
            OnCalendar=f"*-*-* {when} {plan.zone or ''}".strip(),
            **({"RandomizedDelaySec": "0"} if plan.every else {}),
        )
        service += "".join(f"{line}\n" for line in self._access())
        return {f"{self.unit}.service": _headed(service), f"{self.unit}.timer": _headed(timer)}

    def by_hand(self) -> list[str]:
        """List the manual steps that remain after ``--write-to``."""
        account = f"the system user {USER}, " if self.user == USER else ""
        files = ", ".join(self.plan.variables(needed=True))
        needs = f"{account}the folder {self.credentials}{f' with the files {files}' if files else ''}"
        return [
            f"Nothing is installed, and no heartbeat was sent. The units belong in {_UNITS}, and need {needs}."
        ]

    def trial(self, service: str, output: Path) -> str:
        """Derive a unit that keeps all settings of ``service`` but only sends the first heartbeat."""
        return (
            f"{service}\n[Service]\nExecStart=\nExecStart={self._command()} $OPTIONS {FIRST_HEARTBEAT}\n"
            f"TimeoutStartSec={self.plan.within:.0f}s\nTimeoutStopSec=10s\n"
            f"StandardOutput=truncate:{output}\nStandardError=inherit\n"
        )

    def lacking(self, *, needed: bool) -> list[Path]:
        """Return the credential files that do not exist. ``needed`` is as in ``Plan.variables``."""
        names = [each for each in self.plan.variables(needed=needed) if each not in self._passed_on()]
        return [file for each in names if not (file := self.credentials / each).is_file()]

    def _command(self) -> str:
        plan = self.plan
        words = (self.python, "-m", "clusterspec", "nightly", f"--inventory={plan.file}", *plan.options)
        words += (f"--suite={plan.suite}",) if plan.suite else ()
        words += (f"--context={plan.context}",) if plan.context else ()
        quoted = [_quoted(str(each)).replace("$", "$$") for each in words]
        return " ".join([*quoted, "--run-dir=%S/clusterspec-nightly/%i"])

    def _access(self) -> Iterator[str]:
        """Yield the settings that relax the template's sandbox for this installation."""
        settings, user = self.plan.inventory.nightly, self.user
        yield from (f"Environment={_quoted(f'{name}={value}')}" for name, value in self._passed_on().items())
        yield from (
            f"ReadWritePaths={_quoted(str(each))}" for each in (settings.metrics, settings.pages) if each
        )
        if self.needs_root:
            return
        if self._below(_TEMPORARY):
            yield "PrivateTmp=no"
        if user != USER:
            # systemd gives these folders to the user of the service, so two users cannot share them.
            own = f"clusterspec-nightly/{self.plan.name}"
            yield from (f"User={user}", "ProtectHome=read-only", "RemoveIPC=no")
            yield from (
                "StateDirectory=",
                f"StateDirectory={own}",
                "CacheDirectory=",
                f"CacheDirectory={own}",
            )
            yield f"Environment={_quoted(f'HOME={pwd.getpwnam(user).pw_dir}')} XDG_STATE_HOME=%S/{own}/state"
            yield f"Environment=XDG_CACHE_HOME=%C/{own} CLUSTERSPEC_CACHE=%C/{own}"

    def _passed_on(self) -> Mapping[str, str]:
        return {
            name: os.pathsep.join(
                str(Path(each).expanduser().absolute()) for each in value.split(os.pathsep) if each
            )
            for name in _PASSED_ON
            if (value := os.environ.get(name)) and not os.path.isfile(self.credentials / name)  # noqa: PTH113 - never raises
        }

    def _below(self, folders: Sequence[str]) -> bool:
        """Whether any file that a run reads is under one of these folders."""
        named = [each.file for each in self.plan.inventory.credentials.values() if each.file]
        named += filter(None, [self.plan.inventory.cluster.ca_file])
        passed = [Path(each) for value in self._passed_on().values() for each in value.split(os.pathsep)]
        read = (self.plan.file, self.python, self.folder, self.plan.suite or self.plan.file, *named, *passed)
        return any(
            way.is_relative_to(folder)
            for each in read
            for way in (each, each.resolve())
            for folder in folders
        )


def take_home_of_owner(inventory: Path) -> None:
    """Under sudo, let ~ in an inventory mean the home of its owner, as it does in the service."""
    with suppress(OSError, KeyError):
        if os.geteuid() == 0 and (owner := inventory.stat().st_uid):
            os.environ["HOME"] = pwd.getpwuid(owner).pw_dir


def install(service: Service) -> Iterator[str]:
    """Write the units, wait for a first heartbeat, and only then start the timer. Yield progress messages.

    Raises:
        Problem: nothing was changed.
        NoHeartbeat: the units are written, and the timer is unchanged.

    """
    files = service.files()
    _check(service)
    if service.user == USER:
        _run("systemd-sysusers", "-", given=_ACCOUNT)
    if (figures := service.plan.inventory.nightly.metrics) and figures.is_relative_to(STATE):
        shutil.chown(figures, service.user)
    CONFIGURATION.mkdir(exist_ok=True)
    service.credentials.mkdir(mode=0o700, exist_ok=True)
    for name, text in files.items():
        (_UNITS / name).write_text(text, encoding="utf-8")
        yield f"wrote {_UNITS / name}"
    yield from (
        f"{each} is missing: scenarios that need it are unknown" for each in service.lacking(needed=False)
    )
    yield f"waiting for the first heartbeat of the service, as the user {service.user}"
    yield from _first_heartbeat(service)
    _run("systemctl", "enable", f"{service.unit}.timer")
    _run("systemctl", "restart", f"{service.unit}.timer")
    yield f"started {service.unit}.timer; to start a run now: systemctl start {service.unit}"


def _check(service: Service) -> None:
    if not _RUNNING.is_dir():
        raise Problem(
            "systemd does not run on this machine", "use --scheduler=kubernetes, or --write-to=FOLDER"
        )
    if os.geteuid() != 0:
        raise Problem("only root can install units", "run this command with sudo, or use --write-to=FOLDER")
    if lacking := service.lacking(needed=True):
        raise Problem(
            f"the service has no value for {', '.join(f'${each.name}' for each in lacking)}",
            f"write each value to its file, readable only by root: {', '.join(map(str, lacking))}",
        )


def _first_heartbeat(service: Service) -> list[str]:
    """Run a temporary copy of the service and its drop-ins. Edits to the real one could survive a kill."""
    name = f"clusterspec-heartbeat@{service.plan.name}.service"
    unit, output = _RUNNING / name, Path("/run", f"{name}.output")
    _run("systemctl", "daemon-reload")
    try:
        output.unlink(missing_ok=True)
        unit.write_text(
            service.trial(_run("systemctl", "cat", f"{service.unit}.service"), output), encoding="utf-8"
        )
        _run("systemctl", "daemon-reload")
        ended = subprocess.run(["systemctl", "start", name], capture_output=True, check=False)
        said = output.read_text(encoding="utf-8", errors="replace").splitlines() if output.exists() else []
        if ended.returncode or service.plan.proof not in said:
            state = _run("systemctl", "show", name, "--property=Result,ExecMainStatus").split()
            raise NoHeartbeat(
                "\n  ".join(
                    [
                        "no heartbeat has arrived:",
                        *(said[-20:] or [f"the service ended with {' '.join(state)}"]),
                    ]
                ),
                f"correct this, and install again; the log: journalctl -u {name}",
            )
    finally:
        for verb in ("stop", "reset-failed"):
            subprocess.run(["systemctl", verb, name], capture_output=True, check=False)
        unit.unlink(missing_ok=True)
        output.unlink(missing_ok=True)
        _run("systemctl", "daemon-reload")
    return said


def _run(*argv: str, given: str = "") -> str:
    done = subprocess.run(argv, input=given, capture_output=True, text=True, check=False)
    if done.returncode:
        raise NoHeartbeat(
            f"{' '.join(argv)} failed: {done.stderr.strip()}", "correct this, and install again"
        )
    return done.stdout


def _changed(template: str, **settings: str) -> str:
    """Override these keys in a unit template, and drop the parts that refer to a source checkout."""
    lines: list[str] = []
    for line in template[template.index("[Unit]") :].splitlines():
        key = line.partition("=")[0]
        if key != "Documentation":
            lines.append(f"{key}={settings[key]}" if key in settings else line)
    return "\n".join([*lines, ""])


def _headed(unit: str) -> str:
    return f"# Written by `clusterspec nightly install`, which replaces it. Keep changes in `systemctl edit`.\n{unit}"


def _quoted(word: str) -> str:
    """Quote one word for a unit file (see systemd.syntax), escaping % specifiers."""
    if not word.isprintable():
        raise Problem(f"{word!r} has a character that a unit cannot have", "rename it")
    word = word.replace("%", "%%")
    return word if re.fullmatch(r"[\w@%+=:,./-]+", word) else '"' + re.sub(r'(["\\])', r"\\\1", word) + '"'
