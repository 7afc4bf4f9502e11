"""Find Ingresses whose host or path disagrees with the backend application's settings."""

import re
from collections.abc import Iterator

from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

PREFIX_STRIPPED = Rule(
    "PrefixStripped",
    summary="An ingress-nginx rewrite strips the path prefix that the backend expects, according to its probe path.",
    remediation="Remove the rewrite, or configure the application to serve at /.",
    failing="`/maps` is rewritten to `/`, and the pod is probed at `/maps/`.",
    harmless="`/maps` is rewritten to `/`, and the pod is probed at `/`.",
    check="references",
    level="warning",
    needs=("Ingress", "Service"),
)
PUBLIC_URL_INTERNAL = Rule(
    "PublicUrlInternal",
    summary="A website's public URL variable points to a cluster-internal address.",
    remediation="Set the variable to the public address.",
    failing="`ROOT_URL` is `http://localhost:3000` behind an Ingress.",
    harmless="`LOCAL_ROOT_URL` is `http://localhost:3000`.",
    check="references",
    level="warning",
    needs=("Ingress", "Service"),
)

_REWRITE_ANNOTATION = "nginx.ingress.kubernetes.io/rewrite-target"
# Matches rewrite targets that drop the prefix, such as / and /$2.
_TARGET_WITHOUT_PREFIX = re.compile(r"/(?:\$\d)?")
# The "/maps" of /maps(/|$)(.*)
_PREFIX = re.compile(r"(?:/[\w-]+)+")
# GF_SERVER_ROOT_URL, but not GITEA__server__LOCAL_ROOT_URL
_PUBLIC_URL_VARIABLE = re.compile(
    r"(?i)(?!.*(?:LOCAL|INTERNAL))"
    r"(?:.*_)?(?:(?:ROOT|EXTERNAL|PUBLIC|SITE|NEXTAUTH|REDIRECT)_UR[IL]|(?:OIDC|OAUTH2?)_CALLBACK_URL)|ORIGIN"
)
"""Environment variables from which an application builds its links and its login callback URL."""


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report stripped path prefixes, and public URLs that point inside the cluster."""
    for ingress in snapshot.of("Ingress"):
        for backend in snapshot.derived(ReferenceIndex).of.get(ingress, ()):
            if not (backend.host and backend.path):
                continue
            for workload in Service(snapshot, backend.target).workloads():
                for container in get_containers(get_pod_template(snapshot.get(workload))):
                    yield from _check_stripped_prefix(snapshot, ingress, backend, workload, container)
                    yield from _check_public_urls(ingress, backend, workload, container)


def _check_stripped_prefix(
    snapshot: Snapshot, ingress: Ref, backend: Reference, workload: Ref, container: JsonObject
) -> Iterator[Finding]:
    """Report a rewrite that strips the prefix used by the backend's readiness probe.

    A probe of the prefix itself confirms that pages are served there. A probe of a subpath may be a coincidence.
    """
    target = mapping_or_empty(snapshot.get(ingress), "metadata", "annotations").get(_REWRITE_ANNOTATION, "")
    prefix = _PREFIX.match(backend.path)
    probed = str(mapping_or_empty(container, "readinessProbe", "httpGet").get("path", ""))
    if prefix and _TARGET_WITHOUT_PREFIX.fullmatch(target) and f"{probed}/".startswith(f"{prefix[0]}/"):
        serves_at_prefix = probed.rstrip("/") == prefix[0]
        yield Finding.of(
            PREFIX_STRIPPED,
            ingress,
            f"its rewrite-target {target} strips {prefix[0]}, but {workload} serves its probe at {probed}",
            check=None if serves_at_prefix else "other",
            related=(workload,),
            suspect=not serves_at_prefix,
        )


def _check_public_urls(
    ingress: Ref, backend: Reference, workload: Ref, container: JsonObject
) -> Iterator[Finding]:
    service = backend.target
    qualified = f"{service.name}.{service.namespace}.svc"
    for variable in filter_mappings(container.get("env")):
        if not _PUBLIC_URL_VARIABLE.fullmatch(variable.get("name", "")):
            continue
        hosts = [host for host, _ in extract_addresses(str(variable.get("value", "")))]
        if hosts and all(host in {"localhost", service.name} or host.startswith(qualified) for host in hosts):
            yield Finding.of(
                PUBLIC_URL_INTERNAL,
                workload,
                f"{variable['name']} sends links and callbacks to {hosts[0]}, "
                f"but visitors reach it at {backend.host}",
                remediation=f"Set {variable['name']} to a URL on {backend.host}.",
                related=(ingress,),
                aside=True,
            )
