"""Find the primary PowerDNS server, as a rendered workload or as a Helm release."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from clusterspec.bootstrap.repository.analysis import known_charts, pod_templates
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, find_line, get
from clusterspec.core.jsonobjects import filter_mappings


@dataclass(frozen=True, slots=True)
class Server:
    """An authoritative PowerDNS server. Exactly one of ``pods`` and ``release`` is set.

    Attributes:
        said: The display name for messages.
        pods: The workload, such as a Deployment, that runs the server.
    """

    said: str
    namespace: str
    place: FileLocation
    pods: RenderedObject | None = None
    release: HelmRelease | None = None

    def value(self, *path: str) -> tuple[Any, FileLocation]:
        """Return a Helm value and its location. Release values override chart defaults.

        If the server is not a Helm release, return None and the server's location.
        """
        if self.release is None:
            return None, self.place
        override = self.release.object.get("spec", "values", *path)
        if override is not None:
            return override, self.release.object.at("spec", "values", *path)
        local = self.release.local
        if local and local.values:
            return get(local.values.body, *path), FileLocation(
                local.values.file, find_line(local.values.body, *path)
            )
        return get(self.release.values, *path), self.release.object.at("spec", "values")


def find_servers(repo: Repository) -> Iterator[Server]:
    """Yield the authoritative PowerDNS servers that the repository deploys."""
    for obj in repo.objects:
        if pod_templates.find_template_path(obj) is not None and any(
            _is_server(container) for _, container in pod_templates.list_containers(obj)
        ):
            yield Server(str(obj), obj.namespace, obj.at("metadata", "name"), pods=obj)
    for release in repo.releases:
        if known_charts.name_of(release) in {"pdns", "pdns-auth", "powerdns"}:
            yield Server(
                str(release), release.namespace, release.object.at("metadata", "name"), release=release
            )


def _is_server(container: dict[str, Any]) -> bool:
    image = str(container.get("image", "")).lower()
    return ("pdns" in image or "powerdns" in image) and not any(
        other in image for other in ("operator", "webhook", "recursor", "dnsdist", "admin", "exporter")
    )


def why_not_applicable(repo: Repository) -> str:
    """Why a rule about PowerDNS does not apply; an empty string when it does."""
    return "" if next(find_servers(repo), None) else "this repository deploys no authoritative PowerDNS"


def find_dns_services(repo: Repository, server: Server) -> Iterator[RenderedObject]:
    """Yield the Services in a server's namespace that expose port 53."""
    for service in repo.kinds("Service"):
        ports = [port.get("port") for port in filter_mappings(service.get("spec", "ports", default=[]))]
        if service.namespace == server.namespace and 53 in ports:  # noqa: PLR2004 - DNS
            yield service
