"""Provides credentials as files for programs that require a path."""

from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import NoReturn

from clusterspec.probes import memory
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores import printed
from clusterspec.target import credentials
from clusterspec.target.inventory import ParsedInventory
from clusterspec.target.inventory.problem import UserError
lazy from clusterspec.probes.kubernetes import Api


def provide_file(inventory: ParsedInventory, api: Api | None, name: str, stack: ExitStack) -> Path:
    """Return the path of a file that contains the inventory's credential `name`.

    A credential that comes from an environment variable, a command or a Kubernetes Secret is written to an
    in-memory file, which exists until `stack` is closed. So is a file with a byte order mark, in UTF-16 or with
    carriage returns, because programs such as ssh cannot read it. `api` is None without a cluster.

    Raises:
        LeftOut: The inventory has no such credential.
        CannotObserve: The credential cannot be read.

    """
    configured_file = inventory.credentials[name].file
    read_secret = partial(credentials.read_secret, api) if api else _reject_cluster_secret
    try:
        secret = credentials.load_secret_value(inventory, name, read_secret)
    except UserError as problem:
        subject = f"anything that needs the credential {name}"
        raise CannotObserve(subject, api.vantage.name if api else "this machine", str(problem)) from problem
    if configured_file and not _needs_conversion(configured_file, secret.reveal()):
        return configured_file
    memory_file = memory.File(name, printed.to_file_content(secret.reveal()))
    stack.callback(memory_file.close)
    return memory_file.path


def _reject_cluster_secret(namespace: str, name: str) -> NoReturn:
    raise UserError(
        f"the Secret {namespace}/{name} cannot be read without a cluster",
        "read the credential from a file, an environment variable or a command",
    )


def _needs_conversion(file: Path, value: str) -> bool:
    return file.is_file() and file.read_bytes().rstrip(b"\n") != value.encode()
