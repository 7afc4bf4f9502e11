"""No file names a package registry or a path of this machine."""

import os
import re
import tomllib
from pathlib import Path
from urllib.parse import urlsplit

from tests.architecture.code import ROOT, tracked

# Split, so that this file does not contain them.
REGISTRIES = [
    "".join(parts)
    for parts in (
        ("py", "pi.org"),
        ("python", "hosted.org"),
        ("proxy.", "golang.org"),
        ("sum.", "golang.org"),
        ("registry.", "npmjs.org"),
        ("deb.", "debian.org"),
        ("index.", "crates.io"),
        ("repo.", "maven.apache.org"),
    )
]
INDEXES = (
    "PIP_INDEX_URL",
    "UV_INDEX_URL",
    "UV_DEFAULT_INDEX",
    "GOPROXY",
    "NPM_CONFIG_REGISTRY",
    "npm_config_registry",
)


def local_names() -> list[str]:
    """The package registries and folders that this machine is configured with."""
    hosts = [urlsplit(os.environ.get(name, "").split(",")[0]).hostname for name in INDEXES]
    # A path of one part (/root, /work) is an ordinary word elsewhere.
    paths = [str(path) for path in (ROOT, Path.home()) if len(path.parts) > 2]
    return [*filter(None, hosts), *paths]


def test_no_tracked_file_contains_a_registry_address_or_a_name_of_the_local_machine() -> None:
    forbidden = [*REGISTRIES, *local_names()]
    wrong = [
        f"{path.relative_to(ROOT)}: {word}"
        for path in tracked()
        for text in [path.read_bytes().decode("utf-8", "replace")]
        for word in forbidden
        # A checkout may have a name with which another one begins.
        if word in text and re.search(rf"{re.escape(word)}(?!\w)", text)
    ]
    assert wrong == []


def test_every_package_in_the_lock_has_a_hash() -> None:
    lines = (ROOT / "requirements.lock").read_text(encoding="utf-8").splitlines()
    pins = [number for number, line in enumerate(lines) if "==" in line and not line.startswith((" ", "#"))]
    assert len(pins) > 50
    assert [lines[number] for number in pins if "--hash=sha256:" not in lines[number + 1]] == []


def test_every_recorded_response_names_its_source() -> None:
    files = {
        file.stem: tomllib.loads(file.read_text("utf-8")) for file in (ROOT / "tests/recorded").glob("*.toml")
    }
    assert files
    lacking = [name for name, each in files.items() if not (each["product"] and each["version"])]
    lacking += [
        f"{name}: {one['to']}" for name, each in files.items() for one in each["answers"] if not one["source"]
    ]
    assert lacking == []
