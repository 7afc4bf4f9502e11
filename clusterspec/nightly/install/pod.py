"""Rewrites an inventory for the nightly CronJob's pods, and collects the files that they mount.

The inventory refers to local files and environment variables, which move into a Secret. The pod itself becomes the
vantage point "workstation".
"""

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

from clusterspec.check.drift import baseline
from clusterspec.core import paths, userfiles
from clusterspec.core.scenario_ids import NEED_SECRETS
from clusterspec.nightly.install.plan import STATE_DIR, InstallPlan
from clusterspec.probes.secret_stores import printed
from clusterspec.target.inventory import Credential, VantageSpec, write
from clusterspec.target.inventory.problem import UserError

CREDENTIALS_DIR = "/run/secrets/credentials"
_KUBECONFIG = "kubeconfig"
_MAX_BYTES = 1_000_000
"""The size limit of a ConfigMap or Secret in bytes, leaving room for the keys."""
_SUITE_FILE_PATTERNS = ("*.py", "features/**/*", "steps/**/*")


@dataclass(frozen=True, slots=True)
class MountedFiles:
    """The files and credentials that a pod mounts.

    Attributes:
        files: The contents of the non-secret files, by their path relative to the inventory.
        named: Maps keys of the Secret to the local files that provide their values.
        variables: Maps the other keys of the Secret to the environment variables that provide their values.

    """

    files: Mapping[str, bytes]
    named: Mapping[str, Path] = field(default_factory=dict[str, Path])
    variables: Mapping[str, str] = field(default_factory=dict[str, str])

    def read_secrets(self) -> dict[str, bytes]:
        """Read the Secret's values, skipping unset environment variables. Raises ``UserError``."""
        values = {key: _read_file(file) for key, file in self.named.items()}
        for key, name in self.variables.items():
            if value := os.environ.get(name):
                values[key] = (
                    _read_file(Path(value).expanduser()) if key.endswith("CONFIG") else value.encode()
                )
        return _check_size(values, "the credentials")


def _resolve_command(name: str, credential: Credential) -> Credential:
    """Replace a credential command with its output, because a pod has neither the program nor its keyring."""
    if not credential.command:
        return credential
    return Credential(file=printed.capture_to_file(name, credential.command), hosts=credential.hosts)


def build_contents(plan: InstallPlan) -> MountedFiles:
    """Build the pod's contents. Raises ``UserError`` if the inventory needs something unavailable in a pod."""
    inventory, settings = plan.inventory, plan.inventory.nightly
    if settings.pages:
        raise UserError(
            "a pod cannot write to nightly.pages", "remove it, and use --serve-pages or [nightly.bucket]"
        )
    vantages = {name: vantage for name, vantage in inventory.vantages.items() if name != "workstation"}
    pod_inventory = dataclasses.replace(
        inventory,
        credentials={
            name: _resolve_command(name, credential)
            for name, credential in inventory.credentials.items()
            if name != inventory.cluster.kubeconfig
        },
        vantages=vantages,
        rebuild=None,
        nightly=dataclasses.replace(settings, metrics=None),
    )
    secret_files = {_make_secret_key(dotted_key): file for dotted_key, file in _find_paths(pod_inventory, "")}
    document = _rewrite_paths(
        tomllib.loads(write(pod_inventory)), {str(file): key for key, file in secret_files.items()}
    )
    variables = _uppercase_variables(document)
    _adapt_to_pod(document, plan)
    files = {"cluster.toml": tomli_w.dumps(document).encode()}
    if plan.pins.exists():
        files["cluster.pins"] = _adapt_pins(
            plan.pins, reads_secrets=plan.profile not in {"smoke", "readonly"}
        ).encode()
    if (baseline_file := baseline.locate_baseline(plan.file)).is_file():
        files[baseline.locate_baseline(Path("cluster.toml")).name] = baseline_file.read_bytes()
    known_hosts = [_read_known_host(name, vantage) for name, vantage in vantages.items()]
    files["known_hosts"] = "".join(known_hosts).encode()
    if plan.suite:
        files |= _read_suite(plan.suite)
    _check_size(files, "the inventory, its pins file and your own scenarios")
    return MountedFiles(files, secret_files, variables)


def _uppercase_variables(document: dict[str, Any]) -> dict[str, str]:
    """Rename the credentials' environment variables in place. Return the original name for each new one."""
    variables: dict[str, str] = {}
    for credential in document.setdefault("credentials", {}).values():
        if "environment" in credential:
            variables[credential["environment"].upper()] = credential["environment"]
            credential["environment"] = credential["environment"].upper()
    return variables


def _adapt_to_pod(document: dict[str, Any], plan: InstallPlan) -> None:
    """Make an inventory use the pod's kubeconfig, network and metrics folder."""
    document["cluster"].pop("context", None)
    if plan.inventory.cluster.provider != "none":
        kubeconfig_name = plan.inventory.cluster.kubeconfig or _KUBECONFIG
        document["credentials"][kubeconfig_name] = {"environment": "KUBECONFIG"}
        document["cluster"]["kubeconfig"] = kubeconfig_name
    document.setdefault("vantages", {})["workstation"] = {"kind": "local"}
    if plan.inventory.nightly.metrics:
        document["nightly"]["metrics"] = str(STATE_DIR)


def _adapt_pins(file: Path, *, reads_secrets: bool) -> str:
    """Read the pins file, and override the expected results that differ in a pod."""
    try:
        text = userfiles.read_text(file)
    except (OSError, userfiles.Unreadable) as error:
        raise UserError(
            f"{file} cannot be read: {error}", "regenerate it with `clusterspec report pin`"
        ) from None
    lines = (paths.DEPLOY / "kubernetes/pod.pins").read_text(encoding="utf-8").splitlines()
    if not reads_secrets:
        lines += (
            f"{name}: unsupported as seen in a run: the role may not read Secrets" for name in NEED_SECRETS
        )
    for line in lines:
        text = text.replace(f"\n{line.partition(': ')[0]}: run\n", f"\n{line}\n")
    return text


def _find_paths(value: object, dotted_key: str) -> Iterator[tuple[str, Path]]:
    """Yield the dotted key and path of every file that a part of an inventory refers to."""
    if isinstance(value, Path):
        if value.is_dir():
            raise UserError(
                f"a pod cannot read the local directory set in {dotted_key}",
                "install from a copy of the inventory that omits this key and has its own pins file",
            )
        yield dotted_key, value
    elif dataclasses.is_dataclass(value):
        yield from _find_paths(
            {attribute.name: getattr(value, attribute.name) for attribute in dataclasses.fields(value)},
            dotted_key,
        )
    elif isinstance(value, tuple):
        yield from _find_paths(dict(enumerate(cast("tuple[object, ...]", value))), dotted_key)
    elif isinstance(value, Mapping):
        for key, child in cast("Mapping[object, object]", value).items():
            yield from _find_paths(child, f"{dotted_key}.{key}".lstrip("."))


def _make_secret_key(dotted_key: str) -> str:
    return re.sub(r"[^\w.-]", "-", dotted_key, flags=re.ASCII).replace("clusterspec_", "clusterspec-")


def _rewrite_paths(value: Any, secret_key_by_path: Mapping[str, str]) -> Any:
    if isinstance(value, dict):
        return {
            key: _rewrite_paths(child, secret_key_by_path)
            for key, child in cast("dict[str, Any]", value).items()
        }
    if isinstance(value, list):
        return [_rewrite_paths(child, secret_key_by_path) for child in cast("list[Any]", value)]
    return f"{CREDENTIALS_DIR}/{secret_key_by_path[value]}" if value in secret_key_by_path else value


def _read_known_host(name: str, vantage: VantageSpec) -> str:
    """Return a vantage point's entries from the current user's known_hosts file."""
    if vantage.kind == "local":
        return ""
    if vantage.kind != "ssh":
        raise UserError(
            f"a pod cannot enter the network namespace of vantages.{name}",
            'set kind = "ssh" for this vantage point',
        )
    if vantage.identity_file is None:
        raise UserError(f"a pod has no ssh key for vantages.{name}", "set its identity_file")
    known_hosts = Path("~/.ssh/known_hosts").expanduser()
    argv = ["ssh-keygen", "-F", str(vantage.host), "-f", str(known_hosts)]
    entries = subprocess.run(argv, capture_output=True, text=True, check=False).stdout
    if not entries:
        raise UserError(
            f"{known_hosts} does not have {vantage.host}, the host of vantages.{name}",
            "connect to the host once with ssh to record its host key",
        )
    return entries


def _read_suite(folder: Path) -> dict[str, bytes]:
    """Read the user's own scenarios and the modules that their steps may import."""
    matches = sorted(match for pattern in _SUITE_FILE_PATTERNS for match in folder.glob(pattern))
    names = {file.relative_to(folder): file for file in matches if file.is_file()}
    return {
        name.as_posix(): _read_file(file)
        for name, file in names.items()
        if not any(part.startswith((".", "__pycache__")) for part in name.parts)
    }


def _read_file(file: Path) -> bytes:
    try:
        with file.open("rb") as opened:
            return opened.read(_MAX_BYTES + 1)
    except OSError as error:
        raise UserError(
            f"{file} cannot be read: {error.strerror}", "correct the path or the permissions"
        ) from None


def _check_size(files: dict[str, bytes], description: str) -> dict[str, bytes]:
    if sum(map(len, files.values())) > _MAX_BYTES:
        raise UserError(
            f"{description} exceed the 1 MB size limit of a Kubernetes object", "use a systemd timer"
        )
    return files
