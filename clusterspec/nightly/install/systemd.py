"""Installs a systemd service and timer for nightly runs, from the templates in ``deploy/systemd``.

Before the timer is started, a trial run of the service sends a "first heartbeat" to the configured monitor. This
shows that the service can reach the cluster and report its results.
"""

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

from clusterspec.core import paths
from clusterspec.core.state import atomic
from clusterspec.nightly.install import intervals
from clusterspec.nightly.install.plan import FIRST_HEARTBEAT_FLAG, STATE_DIR, InstallPlan, NoHeartbeat
from clusterspec.target.inventory.problem import UserError

CONFIG_DIR = Path("/etc/clusterspec")
USER = "clusterspec"
_UNIT_DIR = Path("/etc/systemd/system")
_RUNTIME_UNIT_DIR = Path("/run/systemd/system")
"""The runtime unit directory. It exists only if systemd is running, and is emptied on reboot."""
_HOME_DIRS = ("/home", "/root")
_TEMP_DIRS = ("/tmp", "/var/tmp")  # noqa: S108 - only to recognise them
_INHERITED_VARIABLES = ("KUBECONFIG", "REQUESTS_CA_BUNDLE", "SSL_CERT_FILE")
"""Path variables that the service inherits from the installer's environment."""
_SESSION_PROGRAM = re.compile(
    r"(?m)(?:^|[/;|&(`] *)(secret-tool|kwallet-query|keyring|pass|gopass|bw|rbw)(?=\s+\S)"
)
"""A call of a password manager that is unlocked at login, in a command with one argument on each line."""
_SYSUSERS_ENTRY = f'u {USER} - "Nightly runs of the cluster specification" {STATE_DIR}\n'


@dataclass(frozen=True, slots=True)
class Service:
    """Renders the systemd service and timer for one inventory.

    The interpreter `python` must have clusterspec installed, or find the package in the working directory `folder`.
    """

    plan: InstallPlan
    python: Path = Path(sys.executable)
    folder: Path = paths.PACKAGE.parent

    @property
    def unit(self) -> str:
        """The name of the service and of its timer."""
        return f"clusterspec-nightly@{'-'.join(filter(None, (self.plan.name, self.plan.schedule)))}"

    @property
    def credentials(self) -> Path:
        """The credentials folder. Each file in it provides the environment variable of the same name."""
        return CONFIG_DIR / f"{self.plan.name}.credentials"

    @property
    def needs_root(self) -> bool:
        """Whether a run creates or enters network namespaces."""
        inventory = self.plan.inventory
        uses_namespace = any(vantage.kind == "namespace" for vantage in inventory.vantages.values())
        return inventory.cluster.provider == "lab" or uses_namespace

    @property
    def user(self) -> str:
        """The user that the service runs as.

        Unless the run needs root, this is the owner of the inventory, who can read the files that it refers to. If
        that owner is root and no file is in a home directory, the unprivileged `USER` is used instead.
        """
        if self.needs_root:
            return "root"
        owner = self.plan.file.stat().st_uid
        if owner == 0 and not self._reads_from(_HOME_DIRS):
            return USER
        try:
            return pwd.getpwuid(owner).pw_name
        except KeyError:
            raise UserError(
                f"{self.plan.file} is owned by a UID that has no user account", "change its owner with chown"
            ) from None

    def files(self) -> dict[str, str]:
        """Render the unit files, keyed by file name."""
        plan, templates = self.plan, paths.DEPLOY / "systemd"
        service = _override_settings(
            (templates / "clusterspec-nightly@.service").read_text(encoding="utf-8"),
            ExecStart=f"{self._build_command()} $OPTIONS",
            WorkingDirectory=str(self.folder).replace("%", "%%"),
            TimeoutStartSec=f"{plan.longest}s",
            **({"LoadCredential": f"clusterspec:{self.credentials}"} if plan.schedule else {}),
        )
        if self.needs_root:
            service += (templates / "lab.conf").read_text(encoding="utf-8")
        when = intervals.format_on_calendar(plan.every) if plan.every else f"{plan.at:%H:%M}:00"
        timer = _override_settings(
            (templates / "clusterspec-nightly@.timer").read_text(encoding="utf-8"),
            OnCalendar=f"*-*-* {when} {plan.zone or ''}".strip(),
            **({"RandomizedDelaySec": "0"} if plan.every else {}),
        )
        service += "".join(f"{line}\n" for line in self._build_access_settings())
        return {f"{self.unit}.service": _add_header(service), f"{self.unit}.timer": _add_header(timer)}

    def by_hand(self) -> list[str]:
        """List the manual steps that remain after ``--write-to``."""
        account = f"the system user {USER}, " if self.user == USER else ""
        files = ", ".join(self.plan.variables(needed=True))
        required = f"{account}the folder {self.credentials}{f' with the files {files}' if files else ''}"
        return [
            f"Nothing is installed, and no heartbeat was sent. The units belong in {_UNIT_DIR}, and need {required}.",
            *self.warn_about_login_session(),
        ]

    def warn_about_login_session(self) -> Iterator[str]:
        """Yield a warning for each credential whose command reads a keyring, which is locked for a service."""
        for name, credential in self.plan.inventory.credentials.items():
            if call := _SESSION_PROGRAM.search("\n".join(credential.command or ())):
                yield (
                    f"warning: credentials.{name} runs {call[1]}, which needs a login session, and a timer has none. "
                    f'Set environment = "X" instead, and save the value in {self.credentials}/X.'
                )

    def trial(self, service: str, output: Path) -> str:
        """Derive a unit that keeps all settings of ``service`` but only sends the first heartbeat."""
        return (
            f"{service}\n[Service]\nExecStart=\nExecStart={self._build_command()} $OPTIONS {FIRST_HEARTBEAT_FLAG}\n"
            f"TimeoutStartSec={self.plan.within:.0f}s\nTimeoutStopSec=10s\n"
            f"StandardOutput=truncate:{output}\nStandardError=inherit\n"
        )

    def list_missing_credentials(self, *, needed: bool) -> list[Path]:
        """Return the credential files that do not exist.

        If `needed` is true, check the credentials that every run requires; otherwise check the optional ones.
        """
        names = [
            name
            for name in self.plan.variables(needed=needed)
            if name not in self._get_inherited_environment()
        ]
        return [file for name in names if not (file := self.credentials / name).is_file()]

    def _build_command(self) -> str:
        plan = self.plan
        words = (self.python, "-m", "clusterspec", "nightly", f"--inventory={plan.file}", *plan.options)
        words += (f"--suite={plan.suite}",) if plan.suite else ()
        words += (f"--context={plan.context}",) if plan.context else ()
        quoted = [_quote_word(str(word)).replace("$", "$$") for word in words]
        return " ".join([*quoted, f"--run-dir=%S/clusterspec-nightly/{plan.name if plan.schedule else '%i'}"])

    def _build_access_settings(self) -> Iterator[str]:
        """Yield the settings that relax the template's sandbox for this installation."""
        settings, user = self.plan.inventory.nightly, self.user
        for name, value in self._get_inherited_environment().items():
            yield f"Environment={_quote_word(f'{name}={value}')}"
        for path in filter(None, (settings.metrics, settings.pages)):
            yield f"ReadWritePaths={_quote_word(str(path))}"
        if self.needs_root:
            return
        if self._reads_from(_TEMP_DIRS):
            yield "PrivateTmp=no"
        if user != USER:
            # systemd gives these folders to the user of the service, so two users cannot share them.
            subdirectory = f"clusterspec-nightly/{self.plan.name}"
            yield from (f"User={user}", "ProtectHome=read-only", "RemoveIPC=no")
            yield from ("StateDirectory=", f"StateDirectory={subdirectory}")
            yield from ("CacheDirectory=", f"CacheDirectory={subdirectory}")
            home = _quote_word(f"HOME={pwd.getpwnam(user).pw_dir}")
            yield f"Environment={home} XDG_STATE_HOME=%S/{subdirectory}/state"
            yield f"Environment=XDG_CACHE_HOME=%C/{subdirectory} CLUSTERSPEC_CACHE=%C/{subdirectory}"

    def _get_inherited_environment(self) -> Mapping[str, str]:
        return {
            name: os.pathsep.join(
                str(Path(path).expanduser().absolute()) for path in value.split(os.pathsep) if path
            )
            for name in _INHERITED_VARIABLES
            if (value := os.environ.get(name)) and not os.path.isfile(self.credentials / name)  # noqa: PTH113 - never raises
        }

    def _reads_from(self, folders: Sequence[str]) -> bool:
        """Whether any file that a run reads is under one of these folders."""
        plan, credentials = self.plan, self.plan.inventory.credentials.values()
        input_files = [plan.file, self.python, self.folder, plan.suite]
        input_files += [*(credential.file for credential in credentials), plan.inventory.cluster.ca_file]
        for value in self._get_inherited_environment().values():
            input_files += map(Path, value.split(os.pathsep))
        return any(
            candidate.is_relative_to(folder)
            for path in filter(None, input_files)
            for candidate in (path, path.resolve())
            for folder in folders
        )


def use_owner_home(inventory: Path) -> None:
    """Under sudo, let ~ in an inventory mean the home of its owner, as it does in the service."""
    with suppress(OSError, KeyError):
        if os.geteuid() == 0 and (owner := inventory.stat().st_uid):
            os.environ["HOME"] = pwd.getpwuid(owner).pw_dir


def install(service: Service) -> Iterator[str]:
    """Write the units, wait for a first heartbeat, and only then start the timer. Yield progress messages.

    Raises:
        UserError: nothing was changed.
        NoHeartbeat: the units are written, and the timer is unchanged.

    """
    files = service.files()
    _check_prerequisites(service)
    if service.user == USER:
        _run_command("systemd-sysusers", "-", stdin=_SYSUSERS_ENTRY)
    if (metrics_dir := service.plan.inventory.nightly.metrics) and metrics_dir.is_relative_to(STATE_DIR):
        shutil.chown(metrics_dir, service.user)
    CONFIG_DIR.mkdir(exist_ok=True)
    service.credentials.mkdir(mode=0o700, exist_ok=True)
    for name, text in files.items():
        atomic.publish(_UNIT_DIR / name, text.encode())
        yield f"wrote {_UNIT_DIR / name}"
    yield from (
        f"{path} is missing: scenarios that need it will have the verdict unknown"
        for path in service.list_missing_credentials(needed=False)
    )
    yield from service.warn_about_login_session()
    yield f"waiting for the first heartbeat of the service, as the user {service.user}"
    yield from _send_first_heartbeat(service)
    _run_command("systemctl", "enable", f"{service.unit}.timer")
    _run_command("systemctl", "restart", f"{service.unit}.timer")
    yield f"started {service.unit}.timer; to start a run now: systemctl start {service.unit}"


def _check_prerequisites(service: Service) -> None:
    if not _RUNTIME_UNIT_DIR.is_dir():
        raise UserError(
            "systemd does not run on this machine", "use --scheduler=kubernetes, or --write-to=FOLDER"
        )
    if os.geteuid() != 0:
        raise UserError("only root can install units", "run this command with sudo, or use --write-to=FOLDER")
    if missing_files := service.list_missing_credentials(needed=True):
        raise UserError(
            f"the service has no value for {', '.join(f'${path.name}' for path in missing_files)}",
            f"write each value to its file, readable only by root: {', '.join(map(str, missing_files))}",
        )


def _send_first_heartbeat(service: Service) -> list[str]:
    """Send the first heartbeat from a temporary copy of the service and its drop-ins; return the output.

    The real unit is not edited, because the edit would remain if the installer were killed.
    """
    name = f"clusterspec-heartbeat@{service.unit.partition('@')[2]}.service"
    unit, output = _RUNTIME_UNIT_DIR / name, Path("/run", f"{name}.output")
    _run_command("systemctl", "daemon-reload")
    try:
        output.unlink(missing_ok=True)
        trial = service.trial(_run_command("systemctl", "cat", f"{service.unit}.service"), output)
        atomic.publish(unit, trial.encode())
        _run_command("systemctl", "daemon-reload")
        process = subprocess.run(["systemctl", "start", name], capture_output=True, check=False)
        output_lines = (
            output.read_text(encoding="utf-8", errors="replace").splitlines() if output.exists() else []
        )
        if process.returncode or service.plan.proof not in output_lines:
            state = _run_command("systemctl", "show", name, "--property=Result,ExecMainStatus").split()
            details = output_lines[-20:] or [f"the service ended with {' '.join(state)}"]
            raise NoHeartbeat(
                "\n  ".join(["no heartbeat has arrived:", *details]),
                f"fix this error and install again; to see the log, run journalctl -u {name}",
            )
    finally:
        for verb in ("stop", "reset-failed"):
            subprocess.run(["systemctl", verb, name], capture_output=True, check=False)
        unit.unlink(missing_ok=True)
        output.unlink(missing_ok=True)
        _run_command("systemctl", "daemon-reload")
    return output_lines


def _run_command(*argv: str, stdin: str = "") -> str:
    process = subprocess.run(argv, input=stdin, capture_output=True, text=True, check=False)
    if process.returncode:
        raise NoHeartbeat(
            f"{' '.join(argv)} failed: {process.stderr.strip()}",
            "fix this error, and run `clusterspec nightly install` again",
        )
    return process.stdout


def _override_settings(template: str, **settings: str) -> str:
    """Override these keys in a unit template, and drop the parts that refer to a source checkout."""
    lines: list[str] = []
    for line in template[template.index("[Unit]") :].splitlines():
        key = line.partition("=")[0]
        if key != "Documentation":
            lines.append(f"{key}={settings[key]}" if key in settings else line)
    return "\n".join([*lines, ""])


def _add_header(unit: str) -> str:
    return f"# Written by `clusterspec nightly install`, which replaces it. Keep changes in `systemctl edit`.\n{unit}"


def _quote_word(word: str) -> str:
    """Quote one word for a unit file (see systemd.syntax), escaping % specifiers."""
    if not word.isprintable():
        raise UserError(f"{word!r} has a character that is not allowed in a systemd unit", "rename it")
    word = word.replace("%", "%%")
    return word if re.fullmatch(r"[\w@%+=:,./-]+", word) else '"' + re.sub(r'(["\\])', r"\\\1", word) + '"'
