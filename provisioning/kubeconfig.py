"""The secrets of a kubeconfig, which the redactor must know before the first request."""

from __future__ import annotations

import re
from base64 import b64decode
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from clusterspec.inventory.problem import Problem
from clusterspec.probes import sent
from clusterspec.probes.jsonobjects import JsonObject, part, parts

_SECTIONS = frozenset({"clusters", "contexts", "users", "current-context"})
_SECRET = re.compile(r"(?i)(key-data|password|secret|token)$")
_FILES = frozenset({"client-key", "tokenFile"})
_VARIABLE = re.compile(r"(?i)(key|pass\w*|pwd|secret|token)$")
_OPTION = re.compile(r"--[\w-]*(?:key|password|secret|token)[= ]([^\s-]\S+)")


def learn(path: Path) -> None:
    """Announce the secrets of a kubeconfig.

    Raises:
        Problem: it is not a kubeconfig; the Kubernetes client's own error would not name the file.

    """
    wrong = Problem(f"{path} is not a kubeconfig", f"it needs {', '.join(sorted(_SECTIONS))}")
    try:
        content: Any = yaml.safe_load(path.read_text(encoding="utf-8"))
        found = [each for one in parts(content, "users") for each in _secrets(part(one, "user"), path.parent)]
        complete = _SECTIONS.issubset(content)
    except (AttributeError, KeyError, OSError, TypeError, ValueError, yaml.YAMLError):
        raise wrong from None
    if not complete:
        raise wrong
    for name, value in found:
        sent.announce(f"the kubeconfig's {name}", value)


def cluster_name(path: Path) -> str:
    """Return the name of the cluster in a kubeconfig, as a lower-case name of letters, digits and hyphens."""
    content: Any = yaml.safe_load(path.read_text(encoding="utf-8"))
    contexts = {one["name"]: part(one, "context").get("cluster") for one in parts(content, "contexts")}
    name = contexts.get(content["current-context"]) or content["current-context"]
    return re.sub(r"[^a-z0-9]+", "-", str(name).lower()).strip("-")[:63] or "cluster"


def _secrets(user: JsonObject, folder: Path) -> Iterator[tuple[str, str]]:
    for name, value in (*user.items(), *part(user, "auth-provider", "config").items()):
        if name in _FILES and (folder / value).is_file():
            yield name, (folder / value).read_text(encoding="utf-8", errors="replace")
        elif _SECRET.search(name):
            yield name, str(value)
            if name.endswith("-data"):
                yield name, b64decode(value).decode(errors="replace")
    for each in parts(user, "exec", "env"):
        if _VARIABLE.search(each["name"]):
            yield each["name"], str(each["value"])
    for option in _OPTION.finditer(" ".join(map(str, parts(user, "exec", "args")))):
        yield "option", option[1]
