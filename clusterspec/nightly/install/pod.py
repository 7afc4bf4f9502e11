"""Rewrites an inventory for use in a pod, and collects the files and credentials that it refers to."""

from __future__ import annotations

import dataclasses
import os
import re
import subprocess
import tomllib
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, cast

import tomli_w

from clusterspec import paths, userfiles
from clusterspec.inventory import Credential, VantageSpec, write
from clusterspec.inventory.problem import Problem
from clusterspec.nightly.install.plan import STATE, Plan
from clusterspec.probes.secret_stores import printed
from clusterspec.resources import baseline

CREDENTIALS = "/run/secrets/credentials"
_KUBECONFIG = "kubeconfig"
_LARGEST = 1_000_000
"""The size limit of a ConfigMap or Secret in bytes, leaving room for the keys."""
_SUITE = ("*.py", "features/**/*", "steps/**/*")


@dataclass(frozen=True, slots=True)
class Contents:
    """The files and credentials that a pod mounts.

    ``files`` holds non-secret files by their path relative to the inventory. ``named`` maps Secret keys to the files
    that the inventory refers to, and ``variables`` maps the other Secret keys to environment variables.
    """

    files: Mapping[str, bytes]
    named: Mapping[str, Path] = field(default_factory=dict[str, Path])
    variables: Mapping[str, str] = field(default_factory=dict[str, str])

    def secrets(self) -> dict[str, bytes]:
        """Read the Secret's values, skipping unset environment variables. Raises ``Problem``."""
        found = {key: _read(file) for key, file in self.named.items()}
        for key, name in self.variables.items():
            if value := os.environ.get(name):
                found[key] = _read(Path(value).expanduser()) if key.endswith("CONFIG") else value.encode()
        return _within_limit(found, "the credentials")


def _portable(name: str, credential: Credential) -> Credential:
    """Replace a credential command with its output, because a pod has neither the program nor its keyring."""
    return Credential(file=printed.file(name, credential.command)) if credential.command else credential


def contents(plan: Plan) -> Contents:
    """Build the pod's contents. Raises ``Problem`` if the inventory needs something unavailable in a pod."""
    inventory, settings = plan.inventory, plan.inventory.nightly
    if settings.pages:
        raise Problem("a pod cannot write to nightly.pages", "use [nightly.bucket] in its place")
    own = inventory.cluster.kubeconfig
    vantages = {name: each for name, each in inventory.vantages.items() if name != "workstation"}
    moved = dataclasses.replace(
        inventory,
        credentials={
            name: _portable(name, each) for name, each in inventory.credentials.items() if name != own
        },
        vantages=vantages,
        rebuild=None,
        nightly=dataclasses.replace(settings, metrics=None),
    )
    named = {_key(place): file for place, file in _paths(moved, "")}
    document = _relocated(tomllib.loads(write(moved)), {str(file): key for key, file in named.items()})
    variables: dict[str, str] = {}
    for each in document.setdefault("credentials", {}).values():
        if "environment" in each:
            variables[each["environment"].upper()] = each["environment"]
            each["environment"] = each["environment"].upper()
    document["credentials"][own or _KUBECONFIG] = {"environment": "KUBECONFIG"}
    document["cluster"] = {key: value for key, value in document["cluster"].items() if key != "context"}
    document["cluster"]["kubeconfig"] = own or _KUBECONFIG
    document.setdefault("vantages", {})["workstation"] = {"kind": "local"}
    document["nightly"] |= {"metrics": str(STATE)} if settings.metrics else {}
    accepted = baseline.file_of(plan.file)
    files = {
        "cluster.toml": tomli_w.dumps(document).encode(),
        **({"cluster.pins": _pins(plan.pins).encode()} if plan.pins.exists() else {}),
        **(
            {baseline.file_of(Path("cluster.toml")).name: accepted.read_bytes()} if accepted.is_file() else {}
        ),
        "known_hosts": "".join(_known_host(name, each) for name, each in vantages.items()).encode(),
        **(_suite(plan.suite) if plan.suite else {}),
    }
    return Contents(_within_limit(files, "the inventory, its pins and your own scenarios"), named, variables)


def _pins(file: Path) -> str:
    """Read the pins file, and override the expected results that differ in a pod."""
    try:
        text = userfiles.text(file)
    except (OSError, userfiles.Unreadable) as error:
        raise Problem(
            f"{file} cannot be read: {error}", "regenerate it with `clusterspec report pin`"
        ) from None
    for line in (paths.DEPLOY / "kubernetes/pod.pins").read_text(encoding="utf-8").splitlines():
        text = text.replace(f"\n{line.partition(': ')[0]}: run\n", f"\n{line}\n")
    return text


def _paths(value: object, place: str) -> Iterator[tuple[str, Path]]:
    """Yield the dotted key and path of every file that a part of an inventory refers to."""
    if isinstance(value, Path):
        if value.is_dir():
            raise Problem(
                f"a pod cannot read the folder of {place}",
                "install a copy of the inventory without it, with its own pins",
            )
        yield place, value
    elif dataclasses.is_dataclass(value):
        yield from _paths({each.name: getattr(value, each.name) for each in dataclasses.fields(value)}, place)
    elif isinstance(value, tuple):
        yield from _paths(dict(enumerate(cast("tuple[object, ...]", value))), place)
    elif isinstance(value, Mapping):
        for key, each in cast("Mapping[object, object]", value).items():
            yield from _paths(each, f"{place}.{key}".lstrip("."))


def _key(place: str) -> str:
    return re.sub(r"[^\w.-]", "-", place, flags=re.ASCII).replace("clusterspec_", "clusterspec-")


def _relocated(value: Any, keys: Mapping[str, str]) -> Any:
    if isinstance(value, dict):
        return {key: _relocated(each, keys) for key, each in cast("dict[str, Any]", value).items()}
    if isinstance(value, list):
        return [_relocated(each, keys) for each in cast("list[Any]", value)]
    return f"{CREDENTIALS}/{keys[value]}" if value in keys else value


def _known_host(name: str, vantage: VantageSpec) -> str:
    """Return a vantage point's entries from the current user's known_hosts file."""
    if vantage.kind == "local":
        return ""
    if vantage.kind != "ssh":
        raise Problem(f"a pod cannot enter the namespace of vantages.{name}", 'give it kind = "ssh"')
    if vantage.identity_file is None:
        raise Problem(f"a pod has no ssh key for vantages.{name}", "set its identity_file")
    known = Path("~/.ssh/known_hosts").expanduser()
    argv = ["ssh-keygen", "-F", str(vantage.host), "-f", str(known)]
    found = subprocess.run(argv, capture_output=True, text=True, check=False).stdout
    if not found:
        raise Problem(
            f"{known} does not have {vantage.host}, the host of vantages.{name}", "log in there once"
        )
    return found


def _suite(folder: Path) -> dict[str, bytes]:
    """Read the user's own scenarios and the modules that their steps may import."""
    found = sorted(each for pattern in _SUITE for each in folder.glob(pattern))
    names = {file.relative_to(folder): file for file in found if file.is_file()}
    return {
        name.as_posix(): _read(file)
        for name, file in names.items()
        if not any(part.startswith((".", "__pycache__")) for part in name.parts)
    }


def _read(file: Path) -> bytes:
    try:
        with file.open("rb") as opened:
            return opened.read(_LARGEST + 1)
    except OSError as error:
        raise Problem(
            f"{file} cannot be read: {error.strerror}", "correct the path or the permissions"
        ) from None


def _within_limit(files: dict[str, bytes], what: str) -> dict[str, bytes]:
    if sum(map(len, files.values())) > _LARGEST:
        raise Problem(f"{what} exceed the 1 MB size limit of a Kubernetes object", "use a systemd timer")
    return files
