"""Finds the state backends of a checkout's Terraform roots. Runs no commands, and reports only hostnames.

`init` records a root's backend, with the values of `-backend-config`, in `.terraform/terraform.tfstate`. Other settings
come from the environment: https://opentofu.org/docs/language/settings/backends/configuration/.
"""

import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, unquote, urlsplit

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import get_mapping, mapping_or_empty
from clusterspec.target.inventory.problem import Refusal
from clusterspec.target.inventory.rebuild import Rebuild

_BACKEND_RECORD_FILE = ".terraform/terraform.tfstate"
_SKIPPED_FOLDERS = frozenset({".git", ".terraform", ".direnv", ".venv", "node_modules"})
_SOURCE_SUFFIXES = (".tf", ".tofu", ".tf.json", ".tofu.json")
_ADDRESS_KEYS = (
    *("conn_str", "address", "lock_address", "unlock_address", "host", "hostname"),
    *("endpoint", "dynamodb_endpoint", "storage_custom_endpoint", "s3", "dynamodb"),
)
_ADDRESS_VARIABLES = {
    "pg": ("PG_CONN_STR",),
    "s3": ("AWS_ENDPOINT_URL_S3", "AWS_S3_ENDPOINT", "AWS_ENDPOINT_URL"),
    "http": ("TF_HTTP_ADDRESS", "TF_HTTP_LOCK_ADDRESS", "TF_HTTP_UNLOCK_ADDRESS"),
    "consul": ("CONSUL_HTTP_ADDR",),
    "cloud": ("TF_CLOUD_HOSTNAME",),
}
_COMMENT = re.compile(r"(?m)^\s*(?:#|//).*")
_BACKEND_BLOCK = re.compile(
    r'(?m)(?:^|\{)\s*(?:backend\s+"?(?P<type>\w+)"?|cloud)\s*\{(?P<body>(?:[^{}]|\{[^{}]*\})*)'
    r'|"backend"\s*:[\s\[]*\{\s*"(?P<json>\w+)"'
)
_LITERAL_ADDRESS = re.compile(rf'\b(?:{"|".join(_ADDRESS_KEYS)})\s*=\s*"([^"$]+)"')
# libpq: host=db.example.org password='a b'
_LIBPQ_SETTING = re.compile(r"(\w+)\s*=\s*('(?:[^'\\]|\\.)*'|\S*)")
_HOST = re.compile(r"[a-z0-9_][a-z0-9_.-]*|[0-9a-f:]+")


@dataclass(frozen=True, slots=True)
class Backend:
    """The state backend of one Terraform root module.

    `folder` is relative to the checkout. In `hosts`, an address that cannot be parsed appears as "". `settings` is
    the backend configuration that `init` recorded, which may contain secrets.
    """

    folder: str
    type: str
    workspace: str
    hosts: tuple[str, ...]
    settings: Mapping[str, Any] = field(repr=False)


def find_backends(rebuild: Rebuild, environment: Mapping[str, str]) -> list[Backend]:
    """Return the backends that the rebuild commands may use. Raises Refusal if one cannot be determined."""
    root = rebuild.root.resolve()
    folders = (
        _find_terraform_folders(root) if rebuild.states is None else [root / name for name in rebuild.states]
    )
    backends: list[Backend] = []
    for folder in folders:
        name = folder.relative_to(root).as_posix()
        try:
            if backend := _read_backend(folder, name, environment):
                backends.append(backend)
            elif rebuild.states is not None:
                raise Refusal(f"{name} is not a Terraform root with a state", "correct rebuild.states")
        except OSError, ValueError, AttributeError:
            # Omit the original error, which may quote a secret.
            raise Refusal(
                f"the backend of {name} cannot be read",
                "run `tofu init` or `terraform init` in that folder, or correct rebuild.states",
            ) from None
    return backends


def _find_terraform_folders(root: Path) -> Iterator[Path]:
    for folder, subfolders, files in os.walk(root):
        if ".terraform" in subfolders or any(name.endswith(_SOURCE_SUFFIXES) for name in files):
            yield Path(folder)
        subfolders[:] = sorted(set(subfolders) - _SKIPPED_FOLDERS)


def _read_backend(folder: Path, name: str, environment: Mapping[str, str]) -> Backend | None:
    sources = (file for file in sorted(folder.iterdir()) if file.name.endswith(_SOURCE_SUFFIXES))
    texts = (_COMMENT.sub("", file.read_text("utf-8-sig", "replace")) for file in sources)
    blocks = [block for text in texts for block in _BACKEND_BLOCK.finditer(text)]
    declared_types = {block["type"] or block["json"] or "cloud" for block in blocks}
    record_file = folder / _BACKEND_RECORD_FILE
    record = get_mapping(load_json(record_file.read_bytes()), "backend") if record_file.exists() else {}
    backend_type = record.get("type", "local")
    if declared_types and backend_type not in declared_types:
        raise Refusal(
            f"{name} is not initialised for its backend {min(declared_types)}, so the location of its state is unknown",
            (
                "run `tofu init` or `terraform init` in that folder, or set rebuild.states to the root "
                "modules that rebuild.destroy and rebuild.procedure use"
            ),
        )
    if not (record or declared_types or any(folder.glob("terraform.tfstate*"))):
        return None
    settings = mapping_or_empty(record, "config")
    # A command may run `init -reconfigure` first, so addresses in source files and variables count too.
    addresses = (
        *_list_recorded_addresses(settings),
        *(value for block in blocks for value in _LITERAL_ADDRESS.findall(block["body"] or "")),
        *(environment.get(variable, "") for variable in _ADDRESS_VARIABLES.get(backend_type, ())),
    )
    parse_address = _parse_postgres_hosts if backend_type == "pg" else parse_hosts
    hosts = [host for address in filter(None, addresses) for host in parse_address(address)]
    if backend_type == "pg" and not hosts:
        hosts = _parse_host_list(environment.get("PGHOSTADDR") or environment.get("PGHOST") or "localhost")
    workspace_file = folder / ".terraform/environment"
    workspace = workspace_file.read_text("utf-8").strip() if workspace_file.exists() else "default"
    return Backend(name, backend_type, workspace, tuple(dict.fromkeys(hosts)), settings)


def _list_recorded_addresses(settings: Mapping[str, Any]) -> Iterator[str]:
    for section in (settings, mapping_or_empty(settings, "endpoints")):
        for key in _ADDRESS_KEYS:
            if isinstance(address := section.get(key), str):
                yield address


def parse_hosts(address: str) -> list[str]:
    """The hosts of a URL, of `host:port` or of Git's `user@host:path`; "" for one that cannot be read."""
    try:
        url = urlsplit(address if "://" in address else f"//{address}")
    except ValueError:
        return [""]
    # A password with a slash would be taken for the host.
    if "@" in url.path + url.query + url.fragment:
        return [""]
    return _parse_host_list(unquote(url.netloc.rpartition("@")[2]))


def _parse_postgres_hosts(address: str) -> list[str]:
    """Return the hosts in a libpq connection string; if there are none, the environment provides the host.

    See https://www.postgresql.org/docs/current/libpq-connect.html.
    """
    if "://" in address:
        settings = parse_qsl(address.partition("?")[2])
        hosts = [] if re.search(r"://(?:[^/@]*@)?(?:[/?]|$)", address) else parse_hosts(address)
    else:
        settings, hosts = _LIBPQ_SETTING.findall(address), []
    host_values = (value.strip("'") for key, value in settings if key in {"host", "hostaddr"})
    return [*hosts, *(host for value in host_values for host in _parse_host_list(value))]


def _parse_host_list(hosts: str) -> list[str]:
    bare = (
        host[1:].partition("]")[0] if host.startswith("[") else host.partition(":")[0]
        for host in hosts.lower().split(",")
    )
    return [host.rstrip(".") if _HOST.fullmatch(host) else "" for host in bare]
