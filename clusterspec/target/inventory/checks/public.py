"""Validates the inventory sections for the DNS zone, the image registry, the ACME CAs and the VPS."""

from collections.abc import Iterator

from clusterspec.target.inventory.cluster import Cluster
from clusterspec.target.inventory.mistake import Check, Mistake
from clusterspec.target.inventory.services import Acme, Dns, Ingress, Registry, Storage, Vps

_SECTIONS_REQUIRED_BY_LAB = ("dns", "ingress", "storage", "acme", "vps")


def _check_zone(cluster: Cluster, dns: Dns | None) -> Iterator[Mistake]:
    if dns is None:
        return
    if cluster.domain is None:
        yield Mistake("cluster.domain", "nothing", "the name of the zone, which [dns] needs")
    elif not cluster.domain.endswith(f".{dns.parent}"):
        yield Mistake(
            "dns.parent", f'"{dns.parent}"', f'a parent domain of cluster.domain, "{cluster.domain}"'
        )
    if not dns.nameservers:
        yield Mistake("dns.nameservers", "an empty list", "at least one name that the parent delegates to")
    if len(set(dns.nameservers)) != len(dns.nameservers):
        yield Mistake("dns.nameservers", "a duplicate name", "each name once")
    if dns.retry > dns.refresh:
        yield Mistake(
            "dns.retry",
            f"{dns.retry:g} s",
            f"at most the {dns.refresh:g} s of dns.refresh: it is the shorter wait after a failed transfer",
        )


def _check_vps_sites(cluster: Cluster, vps: Vps | None) -> Iterator[Mistake]:
    for site in vps.own_sites if vps else ():
        if cluster.domain and f".{site}".endswith(f".{cluster.domain}"):
            yield Mistake(
                "vps.own_sites", f'"{site}"', f'names outside of "{cluster.domain}", which the cluster serves'
            )


def _check_registry(registry: Registry | None) -> Iterator[Mistake]:
    """Require mirrored registries, and test images that are not cached yet (`unseen`) from among them."""
    if registry is None:
        return
    for key in ("mirrored", "unseen"):
        if not getattr(registry, key):
            yield Mistake(f"registry.{key}", "an empty list", "at least one name")
    for image in registry.unseen:
        if image.partition("/")[0] not in registry.mirrored:
            yield Mistake(
                "registry.unseen",
                f'"{image}"',
                f"images of registry.mirrored: {', '.join(registry.mirrored)}",
            )


def _check_acme_environments(acme: Acme | None) -> Iterator[Mistake]:
    if acme is not None and acme.production.directory == acme.staging.directory:
        yield Mistake(
            "acme.staging.directory",
            f'"{acme.staging.directory}"',
            "a URL other than acme.production.directory",
        )


def _check_lab_sections(
    cluster: Cluster,
    dns: Dns | None,
    ingress: Ingress | None,
    storage: Storage | None,
    acme: Acme | None,
    vps: Vps | None,
) -> Iterator[Mistake]:
    if cluster.provider != "lab":
        return
    for name, section in zip(_SECTIONS_REQUIRED_BY_LAB, (dns, ingress, storage, acme, vps), strict=True):
        if section is None:
            yield Mistake(name, "nothing", 'a table, which the provider "lab" needs')
    if dns is not None and dns.parent_server is None:
        yield Mistake("dns.parent_server", "nothing", 'an IPv4 address, which the provider "lab" needs')
    if acme is not None:
        for name in ("production", "staging"):
            if getattr(acme, name).roots is not None:
                yield Mistake(
                    f"acme.{name}.roots",
                    "a file",
                    'nothing: the provider "lab" generates new root certificates with each build',
                )


CHECKS = (
    Check(_check_zone, ("cluster", "dns")),
    Check(_check_acme_environments, ("acme",)),
    Check(_check_registry, ("registry",), whole=("registry",)),
    Check(_check_vps_sites, ("cluster", "vps")),
    Check(_check_lab_sections, ("cluster", *_SECTIONS_REQUIRED_BY_LAB)),
)
