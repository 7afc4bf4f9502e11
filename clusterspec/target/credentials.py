"""Read the credentials that the inventory's ``[credentials]`` table declares, and locate the kubeconfig.

A credential comes from a file, an environment variable, a command or a Kubernetes Secret, and is read on
demand.
"""

import os
from base64 import b64decode
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from clusterspec.core import userfiles
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes import memory
from clusterspec.probes.cluster import labs
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores import printed
from clusterspec.target import no_cluster, vantages
from clusterspec.target.inventory import Credential, ParsedInventory
from clusterspec.target.inventory.nightly import UNNAMED
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.kubeconfig import VARIABLE, Kubeconfig, find, find_files, register_secrets
from clusterspec.target.secret import Secret

ReadSecret = Callable[[str, str], Mapping[str, str]]
"""Returns the decoded keys of a Kubernetes Secret, by namespace and name."""


def load_secret_value(inventory: ParsedInventory, name: str, read_secret: ReadSecret) -> Secret:
    """Return the value of the credential `name`. `read_secret` is called only for a Kubernetes Secret.

    Raises:
        UserError: The credential or its file, variable or Secret key does not exist, its command fails, or its
            value is empty.

    """
    credential = _get_credential(inventory, name)
    value = _read_value(credential, name, read_secret)
    if not value:
        raise UserError(
            f"the credential '{name}' is empty",
            f"add the value to the source that credentials.{name} specifies",
        )
    return Secret(name, value)


def read_secret(api: Api, namespace: str, name: str) -> dict[str, str]:
    """Return the decoded keys of a Kubernetes Secret, none if it does not exist. Raises CannotObserve as `Api.get`."""
    manifest = (
        api.get(f"the Secret {namespace}/{name}", f"/api/v1/namespaces/{namespace}/secrets/{name}") or {}
    )
    return {key: b64decode(value).decode() for key, value in get_mapping(manifest, "data").items()}


def load_kube_context(inventory: ParsedInventory, *, server: str = "") -> Kubeconfig:
    """Return the kubeconfig context of the inventory's cluster. For `server`, see `kubeconfig.find`.

    Raises:
        Refusal: The context belongs to a lab, but requests would be sent from outside
            that lab's network. Also raised if the current context is used by default and does not match
            `cluster.name`.

    """
    context = find(_find_kubeconfig_files(inventory), inventory.cluster.context, server=server)
    name = inventory.cluster.name
    if not (inventory.names_cluster or name in {UNNAMED, context.cluster_name, context.context}):
        raise Refusal(
            f"the inventory describes the cluster {name}, but the current context is {context.context}",
            "set cluster.context in the inventory",
        )
    try:
        labs.Guard(context).admit(vantages.open_vantage("workstation", inventory.vantages["workstation"]))
    except labs.OutsideTheLab as outside:
        raise Refusal(outside.because, outside.change) from None
    return context


def refuse_outside_its_lab(inventory: ParsedInventory) -> None:
    """Apply the safety checks of `load_kube_context` but ignore its other errors, for commands that need no API."""
    try:
        load_kube_context(inventory)
    except Refusal:
        raise
    except UserError:
        return


def kubeconfig(inventory: ParsedInventory) -> Path:
    """Return the path of a kubeconfig for the inventory's cluster, and register its secrets for redaction.

    If the inventory names exactly one file and no context, that file is returned. The user can switch its
    current context at any time, so test runs use ``access(…).path`` instead.

    Raises:
        UserError: The file does not exist or is not a kubeconfig.

    """
    paths = _find_kubeconfig_files(inventory)
    if paths[1:] or inventory.cluster.context or inventory.cluster.kubeconfig is None:
        return load_kube_context(inventory).path
    register_secrets(paths[0])
    return paths[0]


def apply_kubeconfig_overrides(
    inventory: ParsedInventory, file: Path | str | None = None, context: str | None = None
) -> ParsedInventory:
    """Apply the command line's kubeconfig and context overrides to the inventory."""
    cluster = replace(inventory.cluster, context=context or inventory.cluster.context)
    if not file:
        return _with_name(replace(inventory, cluster=cluster))
    name = cluster.kubeconfig or "kubeconfig"
    override = Credential(file=Path(os.pathsep.join(map(str, find_files(file)))))
    credentials = {**inventory.credentials, name: override}
    return _with_name(replace(inventory, cluster=replace(cluster, kubeconfig=name), credentials=credentials))


def _with_name(inventory: ParsedInventory) -> ParsedInventory:
    """Take the cluster name from the kubeconfig if the inventory has none."""
    if inventory.cluster.name == UNNAMED:
        with suppress(UserError):  # reported later, when the cluster is accessed
            name = find(_find_kubeconfig_files(inventory), inventory.cluster.context).cluster_name
            return replace(inventory, cluster=replace(inventory.cluster, name=name))
    return inventory


def _find_kubeconfig_files(inventory: ParsedInventory) -> tuple[Path, ...]:
    name = inventory.cluster.kubeconfig
    if inventory.cluster.provider == "none":
        raise UserError(no_cluster.NO_CLUSTER, no_cluster.ADVICE)
    if name is None:
        if inventory.cluster.context or inventory.cluster.provider != "lab":
            return find_files()
        raise UserError(
            "the inventory does not specify a kubeconfig",
            "set cluster.kubeconfig to a name from [credentials]",
        )
    credential = _get_credential(inventory, name)
    if credential.environment == VARIABLE and inventory.cluster.context:
        return find_files()
    if credential.environment is not None:
        return find_files(_read_variable(credential.environment, name), f"${credential.environment}")
    if credential.command is not None:
        return (memory.get_cached_file(name, _run_credential_command(credential.command, name).encode()),)
    if credential.file is None:
        raise UserError(
            "the kubeconfig is stored in the cluster that it gives access to, so it cannot be read",
            f"use file, environment or command in credentials.{name}",
        )
    return find_files(credential.file, f"credentials.{name}")


def _get_credential(inventory: ParsedInventory, name: str) -> Credential:
    if name in inventory.credentials:
        return inventory.credentials[name]
    known = ", ".join(inventory.credentials) or "none"
    raise UserError(
        f"the inventory has no credential '{name}'", f"add it to [credentials] (present: {known})"
    )


def _read_variable(variable: str, name: str) -> str:
    value = os.environ.get(variable, "")
    if not value:
        raise UserError(f"the credential '{name}' is in ${variable}, which is not set", f"set {variable}")
    try:
        value.encode()
    except UnicodeEncodeError:
        raise UserError(
            f"the credential '{name}' is in ${variable}, which is not UTF-8 text",
            f"set {variable} to the value in UTF-8",
        ) from None
    return value


def _run_credential_command(command: Sequence[str], name: str) -> str:
    try:
        return printed.capture_text(name, command)
    except CannotObserve as error:
        raise UserError(
            f"the credential '{name}' cannot be read: {error.because}",
            f"run credentials.{name}.command by hand to see why",
        ) from None


def _read_value(credential: Credential, name: str, read_secret: ReadSecret) -> str:
    if credential.command is not None:
        return _run_credential_command(credential.command, name)
    if credential.environment is not None:
        return _read_variable(credential.environment, name)
    if credential.kubernetes_secret is not None:
        reference = credential.kubernetes_secret
        keys = read_secret(reference.namespace, reference.name)
        if reference.key not in keys:
            where = f"Secret {reference.namespace}/{reference.name}"
            raise UserError(
                f"{where} has no key '{reference.key}'", f"correct credentials.{name} or the Secret"
            )
        return keys[reference.key]
    if credential.file is None:
        raise UserError(f"the credential '{name}' has no source", f"add one to credentials.{name}")
    try:
        return userfiles.read_text(credential.file).rstrip("\n")
    except OSError as error:
        raise UserError(
            f"the credential '{name}' cannot be read: {error}", "correct the path or the permissions"
        ) from error
    except userfiles.Unreadable as error:
        is_large = credential.file.stat().st_size > userfiles.MAX_FILE_BYTES
        raise UserError(
            f"the credential '{name}' cannot be read: {credential.file} {'is' if is_large else 'contains'} {error}",
            f"set credentials.{name}.file to the file that holds the secret"
            if is_large
            else "save the file as UTF-8",
        ) from error
