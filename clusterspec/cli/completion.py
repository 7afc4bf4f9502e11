"""Shell completion candidates that need imports beyond the standard library."""

import os
from contextlib import suppress
from pathlib import Path

import yaml


def list_contexts(kubeconfig: Path | None) -> list[str]:
    """Return the names of the contexts in the files that kubectl would read."""
    search_path = str(kubeconfig or os.environ.get("KUBECONFIG") or Path.home() / ".kube/config")
    names = set[str]()
    for file in map(Path, search_path.split(os.pathsep)):
        # Shell completion cannot display errors.
        with suppress(OSError, yaml.YAMLError, LookupError, TypeError):
            if file.is_file():
                names.update(
                    str(context["name"]) for context in yaml.safe_load(file.read_bytes())["contexts"]
                )
    return sorted(names)
