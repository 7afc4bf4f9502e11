"""Tests that start programs; the related unit tests are in tests/unit/target/test_identity.py."""

import subprocess

from tests.unit.target.test_identity import configured


def test_gitea_configuration_script_is_valid_shell() -> None:
    script = configured("gitea", "configure.sh")
    assert subprocess.run(["sh", "-n"], input=script, text=True, check=False).returncode == 0
    # The last set: everything from there to the end of its lines is one command.
    options = script.rpartition("set -- ")[2].partition("\n#")[0]
    assert '--scopes "email,profile,groups"' in options
    assert all(line.endswith("\\") for line in options.splitlines()[:-1])
