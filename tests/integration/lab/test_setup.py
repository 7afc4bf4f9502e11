"""setup.sh, in a copy of which all paths of the system are in a folder, with stand-ins for apt and Python."""

import os
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusterspec.core import paths

PACKAGES = "# level host:\ngit\nperl\n# level test: x\nchromium\ngit\n\n# level image: y\numoci\n# level lab\nnginx\n"
LOCK = "attrs==1 \\\n    --hash=sha256:aa\nuv==2 \\\n    --hash=sha256:bb\n    # via x\nzipp==3\n"
REAL = "awk cat chmod cmp comm cp dirname find grep mkdir rm sed sort tail tr xargs echo touch ln"
PROGRAMS = {
    "id": 'echo "${USER_ID:-0}"',
    "dpkg-query": "printf 'installed git\\nconfig-files nginx\\n'",
    "apt-cache": "printf 'chromium:\\n  Candidate: (none)\\n'",
    "uname": "echo Linux x86_64",
    "unshare": 'exit "${UNSHARE_STATUS:-0}"',
    "systemctl": 'echo "systemctl $*" >>"$TOP/calls"',
    "apt-get": """
case $1 in
indextargets) echo lists ;;
install)
    echo "apt-get $*" >>"$TOP/calls"
    cp "$TOP/usr/sbin/policy-rc.d" "$TOP/policy-then"
    ln -s nowhere "$TOP/etc/systemd/system/a.wants/nginx.service"
    [ -z "${APT_SAYS:-}" ] || { echo "$APT_SAYS"; exit 100; } ;;
esac""",
    "uv": 'echo "uv $*" >>"$TOP/calls"; exit "${UV_STATUS:-0}"',
    "python": """
case $* in
*host_check.py) [ -z "${UNFIT:-}" ] || { echo "$UNFIT" >&2; exit 1; } ;;
*"host_check.py --minimal") echo "host_check --minimal" >>"$TOP/calls"; [ -z "${UNFIT:-}" ] ;;
*conda.install*helm) echo "conda all" >>"$TOP/calls" ;;
*conda.install*) echo "conda kubectl" >>"$TOP/calls" ;;
*"import ensurepip") exit "${ENSUREPIP_STATUS:-0}" ;;
*"< (3, 15)"*) [ -z "${IS_OLD:-}" ] ;;
*print*) echo python3.15-venv ;;
"-m venv"*) mkdir -p "$3/bin"; cp "$0" "$TOP/bin/uv" "$3/bin"; cp "$0" "$3/bin/pip" ;;
*uv.lock) cp "$TOP/venv/uv.lock" "$TOP/uv-lock" ;;
*--system) echo Debian >>"$TOP/calls" ;;
*install*) echo "pip $*" >>"$TOP/calls"; exit "${PIP_STATUS:-0}" ;;
esac""",
}


@dataclass(frozen=True)
class Machine:
    top: Path

    def setup(self, *level: str, venv: str = "venv", **environment: str) -> subprocess.CompletedProcess[str]:
        (self.top / "calls").write_text("")
        return subprocess.run(
            [shutil.which("bash") or "", self.top / "setup.sh", "python", venv, *level],
            env={"PATH": str(self.top / "bin"), "TOP": str(self.top), **environment},
            cwd=self.top,
            capture_output=True,
            text=True,
            check=False,
        )

    def calls(self, program: str) -> list[str]:
        return [line for line in (self.top / "calls").read_text().splitlines() if line.startswith(program)]

    def installed(self) -> list[str]:
        return [name for call in self.calls("apt-get") for name in call.partition("=300")[2].split()]


@pytest.fixture
def machine(tmp_path: Path) -> Machine:
    for folder in ("bin", "usr/sbin", "etc/systemd/system/a.wants"):
        (tmp_path / folder).mkdir(parents=True)
    script = (paths.ROOT / "setup.sh").read_text()
    for path in ("/usr/sbin/", "/etc/"):
        script = script.replace(path, f"{shlex.quote(str(tmp_path))}{path}")
    files = {"setup.sh": script, "debian-packages.txt": PACKAGES, "requirements.lock": LOCK}
    for name, text in {**files, "etc/os-release": "ID=debian\n"}.items():
        (tmp_path / name).write_text(text)
    (tmp_path / "etc/systemd/system/a.wants/own.service").symlink_to("nowhere")
    for name in REAL.split():
        (tmp_path / "bin" / name).symlink_to(shutil.which(name) or "")
    for name, body in PROGRAMS.items():
        (tmp_path / "bin" / name).write_text(f"#!/bin/sh\n{body}\n")
        (tmp_path / "bin" / name).chmod(0o755)
    return Machine(tmp_path)


def test_the_environment_needs_neither_root_nor_debian_and_is_made_once(machine: Machine) -> None:
    (machine.top / "bin/apt-get").unlink()
    assert machine.setup("python", USER_ID="1000").returncode == 0
    assert "--require-hashes" in machine.calls("uv")[0]
    assert (machine.top / "uv-lock").read_text() == "uv==2 \\\n    --hash=sha256:bb\n    # via x\n"
    again = machine.setup("python", USER_ID="1000")
    assert (again.returncode, again.stdout + again.stderr, machine.calls("")) == (0, "", [])
    (machine.top / "requirements.lock").write_text(LOCK.replace("aa", "dd"))
    machine.setup("python")
    assert len(machine.calls("uv")) == 1


@pytest.fixture
def old_venv(machine: Machine) -> Path:
    venv = machine.top / "venv"
    for name in ("bin/python", "bin/pip", "lib/python3.11/module.py", "pyvenv.cfg", "notes.txt", ".ready"):
        (venv / name).parent.mkdir(parents=True, exist_ok=True)
        (venv / name).write_text("#!/bin/sh\nexit 1\n")
        (venv / name).chmod(0o755)
    return venv


def test_an_environment_of_an_older_python_is_replaced(machine: Machine, old_venv: Path) -> None:
    done = machine.setup("python")
    assert done.returncode == 0, done.stderr
    assert (old_venv / ".ready").read_text() == LOCK
    assert not (old_venv / "lib/python3.11").exists()
    assert (old_venv / "notes.txt").exists()


def test_an_older_python_is_refused_and_the_environment_is_kept(machine: Machine, old_venv: Path) -> None:
    done = machine.setup("python", IS_OLD="yes")
    assert (done.returncode, done.stderr.splitlines()[0]) == (1, "error: python is older than 3.15")
    assert (old_venv / "lib/python3.11/module.py").exists()


def test_setup_falls_back_to_pip_and_does_not_mark_a_failure_as_ready(machine: Machine) -> None:
    assert machine.setup("python", UV_STATUS="2", PIP_STATUS="1").returncode == 1
    assert not (machine.top / "venv/.ready").exists()
    assert machine.setup("python", UV_STATUS="2").returncode == 0
    assert "--require-hashes" in machine.calls("pip")[0]


@pytest.mark.parametrize(
    ("level", "environment", "expected"),
    [
        (("python",), {}, []),
        (("test",), {}, ["perl", "Debian"]),
        (("image",), {}, ["perl", "Debian"]),
        (("test",), {"UNSHARE_STATUS": "1"}, ["chromium"]),
        (("image",), {"UNSHARE_STATUS": "1"}, ["umoci"]),
        (("lab",), {}, ["perl"]),
        ((), {}, ["perl", "Debian"]),
        ((), {"UNFIT": "no", "UNSHARE_STATUS": "1"}, ["chromium"]),
        ((), {"UNFIT": "no", "USER_ID": "1000"}, []),
        (("python",), {"ENSUREPIP_STATUS": "1"}, ["python3.15-venv"]),
    ],
)
def test_each_setup_level_installs_its_missing_packages(
    machine: Machine, level: tuple[str, ...], environment: dict[str, str], expected: list[str]
) -> None:
    done = machine.setup(*level, **environment)
    assert (done.returncode, machine.installed() + machine.calls("Debian")) == (0, expected), done.stderr
    assert (machine.top / "venv/.ready").exists()


def test_the_unit_level_needs_no_root_and_installs_only_its_wheels(machine: Machine) -> None:
    assert machine.setup("unit", USER_ID="1000").returncode == 0
    (call,) = machine.calls("")
    assert call.endswith("--require-hashes -r venv/unit.lock")


def test_the_minimal_level_checks_the_host_and_builds_no_debian_system(machine: Machine) -> None:
    assert machine.setup("minimal", UNFIT="yes").returncode == 1
    assert machine.calls("") == ["host_check --minimal"]
    assert machine.setup("minimal").returncode == 0
    assert machine.installed() + machine.calls("conda") + machine.calls("Debian") == ["perl", "conda kubectl"]
    assert machine.calls("uv")[0].endswith("--require-hashes -r venv/minimal.lock")


def count_installations(machine: Machine, level: str) -> int:
    assert machine.setup(level).returncode == 0
    return len(machine.calls("uv"))


def test_setup_levels_share_one_environment_without_reinstalling(machine: Machine) -> None:
    levels = ("minimal", "minimal", "python", "unit", "minimal")
    assert [count_installations(machine, level) for level in levels] == [1, 0, 1, 0, 0]


def test_a_subset_of_another_lock_invalidates_the_full_environment(machine: Machine) -> None:
    for lock, level in ((LOCK, "python"), (LOCK.replace("aa", "dd"), "unit"), (LOCK, "python")):
        (machine.top / "requirements.lock").write_text(lock)
        assert count_installations(machine, level) == 1


def test_an_unsuitable_machine_is_refused_before_anything_is_installed(machine: Machine) -> None:
    done = machine.setup("lab", UNFIT="this is WSL 1")
    assert (done.returncode, done.stderr, machine.calls("")) == (1, "this is WSL 1\n", [])
    assert not (machine.top / "venv").exists()


def test_non_root_user_gets_one_sudo_command_that_creates_no_environment(machine: Machine) -> None:
    top = str(machine.top).replace(" ", "\\ ")
    done = machine.setup("test", USER_ID="1000")
    assert done.returncode == 1
    assert done.stderr.endswith(f"install: chromium\n  to do: sudo {top}/setup.sh python - test\n")
    assert machine.setup("test", venv="-").returncode == 0
    assert machine.installed() == ["chromium"]
    assert not any((machine.top / name).exists() for name in ("venv", "-"))


def test_on_another_distribution_missing_packages_are_listed_but_not_installed(machine: Machine) -> None:
    (machine.top / "etc/os-release").write_text("ID=ubuntu\n")
    done = machine.setup("test", USER_ID="1000")
    assert (done.returncode, machine.installed()) == (0, [])
    assert "equivalents of these Debian packages: chromium" in done.stderr


@pytest.mark.parametrize("trouble", ["", "E: Packages need to be removed but remove is disabled."])
def test_no_daemon_starts_now_or_at_boot_and_nothing_is_removed(machine: Machine, trouble: str) -> None:
    done = machine.setup("lab", APT_SAYS=trouble)
    assert done.returncode == bool(trouble)
    assert trouble in done.stderr
    assert "--no-remove" in machine.calls("apt-get")[0]
    assert "exit 101" in (machine.top / "policy-then").read_text()
    assert not (machine.top / "usr/sbin/policy-rc.d").exists()
    assert machine.calls("systemctl") == ["systemctl --quiet disable nginx.service"]


def test_policy_rc_d_of_a_killed_run_is_removed_but_the_hosts_own_is_kept(machine: Machine) -> None:
    policy = machine.top / "usr/sbin/policy-rc.d"
    machine.setup("lab")
    shutil.copy(machine.top / "policy-then", policy)
    machine.setup("python")
    assert not policy.exists()
    policy.write_text("#!/bin/sh\nexit 101\n")
    machine.setup("lab")
    assert policy.exists()


@pytest.mark.parametrize("target", ["lint", "pin", "plan", "reference", "rights"])
def test_make_targets_without_a_lab_need_only_the_python_level(target: str) -> None:
    clean = {"PATH": os.environ["PATH"]}
    said = subprocess.check_output(["make", "-n", "-C", paths.ROOT, target], env=clean, text=True)
    assert {line.split()[-1] for line in said.splitlines() if "setup.sh" in line} == {"python"}
