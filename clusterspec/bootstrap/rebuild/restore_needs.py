"""Lists what a restore requires but destroying the cluster removes: keys, credentials, registries and DNS servers.

The plan of `clusterspec rebuild` shows this list. It does not block the rebuild, because the cluster cannot reveal
whether the user has a copy or a fallback elsewhere. The lines contain no counts or pod names, so that they stay the
same between planning and confirmation.
"""

import contextlib
import re
from collections.abc import Iterator
from pathlib import Path

from clusterspec.bootstrap.rebuild import backends
from clusterspec.bootstrap.rebuild.host_locations import AddressMap
from clusterspec.check.health.backups import plans
from clusterspec.check.health.backups.objects import is_redacted, text_at, texts_at
from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty
from clusterspec.core.kube import argocd, flux
from clusterspec.core.text import sanitize_text

# With systemd-resolved, only the second file has the upstream servers.
_RESOLVER_FILES = (Path("/etc/resolv.conf"), Path("/run/systemd/resolve/resolv.conf"))
_DNS_PORT = 53
_LOOPBACK = ("localhost", "127.0.0.1", "::1")


def list_needs(cluster: AddressMap) -> list[str]:
    """Return one line for each key, credential or server that a restore requires and the cluster hosts."""
    groups = (
        _list_keys(cluster.snapshot),
        _list_backup_credentials(cluster.snapshot),
        _list_secret_stores(cluster),
        _list_sources(cluster),
        _list_registries(cluster),
        _list_resolvers(cluster),
    )
    return [sanitize_text(line) for group in groups for line in sorted(set(group))]


def _list_keys(snapshot: Snapshot) -> Iterator[str]:
    if snapshot.of("SealedSecret"):
        yield (
            "the sealing keys (Secrets labelled sealedsecrets.bitnami.com/sealed-secrets-key): "
            "no SealedSecret can be decrypted without them"
        )
    for ref, item in snapshot.of("Kustomization").items():
        if name := text_at(item, "spec.decryption.secretRef.name"):
            yield f"the SOPS key in Secret {ref.namespace}/{name}: Flux cannot decrypt the repository without it"
    if snapshot.of("SopsSecret"):
        yield "the key of the SOPS operator: no SopsSecret can be decrypted without it"


def _list_backup_credentials(snapshot: Snapshot) -> Iterator[str]:
    for backup in plans.backups(snapshot):
        targets = [need.target for need in backup.needs]
        secrets = {target for target in targets if target.kind == "Secret"}
        secrets.update(secret for ref in (backup.plan, *targets) for secret in _find_secrets(snapshot, ref))
        # No object refers to the password of Velero's file system backups.
        velero_password = Ref("Secret", backup.plan.namespace, "velero-repo-credentials")
        if backup.tool == "Velero" and not snapshot.lacks(velero_password):
            secrets.add(velero_password)
        for secret in secrets:
            yield f"the backup password or credential in {_describe_secret(snapshot, secret)}, for {backup.tool}"


def _list_secret_stores(cluster: AddressMap) -> Iterator[str]:
    snapshot = cluster.snapshot
    for kind in ("SecretStore", "ClusterSecretStore", "VaultConnection"):
        for ref, item in snapshot.of(kind).items():
            for secret in _find_secrets(snapshot, ref):
                yield f"the credential of {ref} in {_describe_secret(snapshot, secret)}"
            paths = (
                "spec.provider.*.server",
                "spec.provider.*.connectHost",
                "spec.provider.*.url",
                "spec.address",
            )
            for address in texts_at(item, *paths):
                yield from _describe_server(cluster, f"the secret store of {ref}", address, ref.namespace)


def _list_sources(cluster: AddressMap) -> Iterator[str]:
    for ref, item in cluster.snapshot.objects.items():
        if flux.is_source(item) or argocd.is_application(item) or ref.kind.startswith("HelmChart"):
            paths = ("spec.url", "spec.endpoint", "spec.repo", "spec.source.repoURL", "spec.sources.repoURL")
            for address in texts_at(item, *paths):
                yield from _describe_server(cluster, f"the server of {ref}", address, ref.namespace)


def _list_registries(cluster: AddressMap) -> Iterator[str]:
    images = {
        str(container.get("image"))
        for item in cluster.snapshot.objects.values()
        for container in get_containers(get_pod_template(item))
    }
    for registry in {image.partition("/")[0] for image in images if "/" in image}:
        # Without a dot or a port, the first component is a Docker Hub namespace.
        if registry.partition(":")[0] in _LOOPBACK:
            yield f"the images of {registry}, which the nodes themselves provide"
        elif "." in registry or ":" in registry:
            yield from _describe_server(cluster, "the image registry", registry, "")


def _list_resolvers(cluster: AddressMap) -> Iterator[str]:
    workstation = cluster.inventory.vantages["workstation"]
    nameservers = {str(address) for address in workstation.nameservers}
    for file in _RESOLVER_FILES if cluster.is_local else ():
        with contextlib.suppress(OSError):
            nameservers.update(re.findall(r"(?m)^nameserver\s+(\S+)", file.read_text(errors="replace")))
    for address in nameservers:
        if owner := cluster.find_owner(address):
            yield f"this machine's DNS resolver {address}, served by {owner}"
    for ref, item in cluster.snapshot.of("Service").items():
        spec = mapping_or_empty(item, "spec")
        is_exposed = spec.get("type") == "LoadBalancer" or spec.get("externalIPs")
        if is_exposed and any(port.get("port") == _DNS_PORT for port in filter_mappings(spec.get("ports"))):
            yield f"the DNS server behind {ref}, if your router or your nodes use it as a resolver"


def _find_secrets(snapshot: Snapshot, ref: Ref) -> list[Ref]:
    references = snapshot.derived(ReferenceIndex).of.get(ref, ())
    return [reference.target for reference in references if reference.target.kind == "Secret"]


def _describe_secret(snapshot: Snapshot, secret: Ref) -> str:
    sources = snapshot.derived(ReferenceIndex).makers.get(secret)
    return f"{secret} (from {sources[0]})" if sources else str(secret)


def _describe_server(cluster: AddressMap, subject: str, address: str, namespace: str) -> Iterator[str]:
    hosts = (
        [host for host, _ in extract_addresses(address)]
        if is_redacted(address)
        else backends.parse_hosts(address)
    )
    for host in filter(None, hosts):
        if owner := cluster.find_owner(host, namespace):
            yield f"{subject} at {host}, served by {owner}"
