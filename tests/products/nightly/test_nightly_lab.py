"""Two whole nights on the lab, from the timer to the notification: red, then green."""

import subprocess
import tomllib

import tomli_w

from clusterspec.core import suites
from clusterspec.lab.faults.catalogue import discover
from clusterspec.lab.faults.injection import get_journal_dir, inject_fault
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.network import NETNS
from tests.products.installed import prepared
from tests.products.machine import booted


def described(nights, attached, folder):
    """Write the inventory of the running lab with the channels, and pin it; return its path."""
    document = tomllib.loads(attached.read_text())
    document["nightly"], credentials = nights.settings
    document["credentials"] |= credentials
    # The logins in a browser are most of the time of the profile.
    document.pop("relying_parties")
    file = folder / "lab.toml"
    file.write_text(tomli_w.dumps(document))
    pin = [*suites.pytest_command(), "--pin", f"--inventory={file}", f"--run-dir={folder}/pinning"]
    done = subprocess.run(pin, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return file


def test_red_run_and_the_following_green_run_are_both_announced(kept, authority, tmp_path):
    with booted(tmp_path, NETNS, LABS_DIR) as machine, prepared(machine, "lab", authority) as nights:
        done = nights.install(described(nights, kept.impatient, tmp_path))
        assert done.returncode == 0, done.stdout + done.stderr
        target = kept.target()
        said = nights.is_red_then_green(
            inject_fault(discover()["website_without_root"], target, get_journal_dir(target))
        )
    assert "1 fail" in said
