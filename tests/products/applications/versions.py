"""The pinned versions of the applications. Those from PyPI are the first requirement of their NAME.in."""

from __future__ import annotations

from pathlib import Path

DEBIAN_SERIES = {"roundcube-core": "1.6.5", "dovecot-imapd": "2.3"}


def read_versions() -> dict[str, str]:
    versions = {"roundcube": DEBIAN_SERIES["roundcube-core"]}
    for file in Path(__file__).parent.glob("*.in"):
        name, version = next(line for line in file.read_text().splitlines() if "==" in line).split("==")
        versions[name] = version
    return versions
