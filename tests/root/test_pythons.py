"""A Python application, with the interpreter of the lab's system."""

import os
import subprocess
from pathlib import Path

from clusterspec.lab.artifacts import pythons
from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.pins import PythonTree
from tests.unit.lab.artifacts.test_trees import TASK, application

__all__ = ["application"]


def test_python_library_is_compiled_to_hash_based_bytecode(
    application: PythonTree, tmp_path: Path, system: Path
) -> None:
    into = tmp_path / "into"
    into.mkdir()
    pythons.build(application, into, tmp_path / "log", TASK, system)
    library = into / "usr/lib/python3.11"
    compiled = (
        library / "__pycache__/json.cpython-311.pyc",
        library / "json/__pycache__/__init__.cpython-311.pyc",
    )
    flags = compiled[1].read_bytes()[4:8]
    assert int.from_bytes(flags, "little") == 1  # PEP 552: by hash, and not to be checked
    assert not (library / "ensurepip").exists()
    printed = subprocess.run(
        systems.command(
            system,
            [
                "/usr/bin/python3.11",
                "-S",
                "-c",
                "import json; print(json.__file__, json.loads.__code__.co_filename)",
            ],
        ),
        env={"PATH": os.defpath, "PYTHONHOME": str(into / "usr")},
        capture_output=True,
        text=True,
        timeout=30,
        check=True,
    )
    assert printed.stdout.split() == [f"{library}/json/__init__.py"] * 2
