"""Check that workload images can still be pulled. A node's cache can hide a missing image.

The manifest is requested from the registry itself (HEAD, which Docker Hub does not count as a pull), with the
workload's pull secrets. Mirrors are not queried, because they are caches.
"""

import re
from base64 import b64encode
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from functools import cache, partial
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlencode, urlsplit

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import deduplicate_findings, sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.core.kube.fields import decode_data, name_of
from clusterspec.core.kube.objects import Objects
from clusterspec.probes.cluster import rights, snapshots
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.recovery import scheduler
from clusterspec.probes.recovery.templates import Template, containers_of
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import anonymous, http, redirects
from clusterspec.probes.web.bodies import read_json_object

IMAGE_NOT_FOUND = Rule(
    "ImageNotFound",
    summary=(
        "The registry no longer has a workload's image, so only nodes with a cached copy can start the pod. "
        "List images that intentionally exist only on nodes in `cluster.preloaded_images`."
    ),
    remediation="Push the image again, use an image that exists, or renew the pull secret.",
    failing="The tag of a running Deployment was deleted in its registry.",
    harmless="The image is deliberately not in a registry, and is preloaded on every eligible node.",
)
IMAGE_PULL_DENIED = Rule(
    "ImagePullDenied",
    summary="The registry rejects a workload's image pull secrets.",
    remediation="Renew the pull secret, and check that the image exists and the credentials may pull it.",
    failing="The token in the pull secret of a running Deployment was revoked.",
    harmless="The first of two pull secrets is refused, and the second is accepted.",
)
REGISTRY_UNREACHABLE = Rule(
    "RegistryUnreachable",
    summary="The registry of a workload's image is unreachable.",
    remediation="Check the registry's hostname, DNS record and availability, or use an image from another registry.",
    failing="The registry's hostname no longer resolves.",
    harmless="The registry is reachable from a node, but not from the workstation.",
)
_HUB, _HUB_API = "docker.io", "registry-1.docker.io"
_MANIFEST_MEDIA_TYPES = (
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.docker.distribution.manifest.v2+json",
)
_MAX_NODE_IMAGES = 50
"""The kubelet's default limit on the images listed in a node's status."""
_DENIED = (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN)
_RULE_BY_HTTP_STATUS = {401: IMAGE_PULL_DENIED, 403: IMAGE_PULL_DENIED, 404: IMAGE_NOT_FOUND}


@dataclass(frozen=True, slots=True)
class Image:
    """A parsed image reference. `version` is the digest if the reference has one, and otherwise the tag."""

    registry: str
    repository: str
    version: str

    @property
    def name(self) -> str:
        """The repository with its registry."""
        return f"{self.registry}/{self.repository}"

    @classmethod
    def of(cls, written: str) -> Image:
        """Parse an image reference as container runtimes do."""
        name, _, digest = written.partition("@")
        first, slash, rest = name.partition("/")
        registry, path = (first, rest) if slash and re.search(r"[.:]|^localhost$", first) else (_HUB, name)
        repository, _, tag = path.partition(":")
        official = registry == _HUB and "/" not in repository
        return cls(registry, f"library/{repository}" if official else repository, digest or tag or "latest")


@dataclass(frozen=True, slots=True)
class Pull:
    """An image to pull. `logins` holds the credentials that a kubelet would try, as base64 of "USER:PASSWORD"."""

    image: Image
    logins: tuple[str, ...] = field(default=(), repr=False)


@dataclass(frozen=True, slots=True)
class Registries:
    """A client that requests image manifests from their registries.

    The machines in `places` are tried in order until one gets an HTTP response. `roots` returns the CA file to trust
    for a hostname, or None for the default CAs.
    """

    places: Sequence[Vantage]
    roots: Callable[[str], Path | None]

    def answer(self, pull: Pull) -> http.Response | NetworkFailure:
        """Try each login, then none. Return the success, or else the first HTTP response. Raises CannotObserve."""
        replies: list[http.Response | NetworkFailure] = []
        for vantage in self.places:
            for login in (*pull.logins, ""):
                replies.append(self._request_manifest(vantage, pull.image, login))
                if isinstance(last := replies[-1], http.Response) and last.status == HTTPStatus.OK:
                    return last
            if responses := [reply for reply in replies if isinstance(reply, http.Response)]:
                return responses[0]
        return replies[0]

    def _request_manifest(self, vantage: Vantage, image: Image, login: str) -> http.Response | NetworkFailure:
        def send(
            method: str, url: str, authorization: str = "", server: str = ""
        ) -> http.Response | NetworkFailure:
            headers = {
                "Accept": ", ".join(_MANIFEST_MEDIA_TYPES),
                **({"Authorization": authorization} if authorization else {}),
            }
            if not login:  # nodes may trust CAs that this machine does not
                return anonymous.request(vantage, method, url, headers=headers, server=server)
            verify = self.roots(urlsplit(url).hostname or "")
            return http.request(vantage, method, url, headers=headers, verify=verify, server=server)

        host = _HUB_API if image.registry == _HUB else image.registry
        url = f"https://{host}/v2/{image.repository}/manifests/{image.version}"
        last = redirects.last_hop(url, lambda url: send("HEAD", url), lambda _: True, requests=2)
        if isinstance(last, NetworkFailure):
            return last
        url, reply = last.url, last.answer
        if reply.status != HTTPStatus.UNAUTHORIZED:
            return reply
        # The 401 may name a token service (`realm`), which exchanges the login for a bearer token. Otherwise use Basic.
        challenge = dict(re.findall(r'(\w+)="([^"]*)"', reply.headers.get("www-authenticate", "")))
        basic = login and f"Basic {login}"
        if not challenge.get("realm", "").startswith("https://"):
            return send("HEAD", url, basic) if login else reply
        query = {"service": challenge.get("service", ""), "scope": f"repository:{image.repository}:pull"}
        token_response = send("GET", f"{challenge['realm']}?{urlencode(query)}", basic)
        if isinstance(token_response, NetworkFailure) or token_response.status != HTTPStatus.OK:
            return token_response
        token = read_json_object(token_response) or {}
        bearer = f"Bearer {token.get('token') or token.get('access_token')}"
        # A registry may issue the same token for all repositories, and accept it only for some.
        return send("HEAD", url, bearer, server=f"{host}/{image.repository}")


RegistryResponses = Mapping[Pull, "http.Response | NetworkFailure"]


def list_served_repositories(answers: RegistryResponses) -> set[str]:
    """Return "REGISTRY/REPOSITORY" for each image whose manifest request succeeded."""
    return {
        pull.image.name
        for pull, reply in answers.items()
        if isinstance(reply, http.Response) and reply.status == HTTPStatus.OK
    }


def find_node_only_pulls(answers: RegistryResponses) -> set[Pull]:
    """Return the pulls that failed here but may work on a node, which can have other routes and credentials."""
    return {
        pull
        for pull, reply in answers.items()
        if isinstance(reply, NetworkFailure) or (reply.status in _DENIED and not pull.logins)
    }


def find_unpullable(
    api: Api,
    templates: Iterable[Template],
    registries: Registries,
    preloaded: Sequence[str] = (),
    judged: Callable[[RegistryResponses], RegistryResponses] = dict,
) -> list[Finding]:
    """Return findings for images that a newly created pod could not pull.

    `preloaded` has glob patterns of images that are loaded directly onto the nodes and exist in no registry. `judged`
    selects the registry responses to evaluate, by default all.

    Raises:
        CannotObserve: there is no finding, and a registry is busy or limits the rate.

    """
    # A kind is listed only if a template needs it, but the RBAC role for this check must always allow all three.
    rights.record_permissions(*snapshots.get_list_permissions("Node", "ServiceAccount", "Secret"))
    list_objects = cache(partial(snapshots.take_snapshot, api))
    findings: list[Finding] = []
    templates_by_pull: dict[Pull, list[tuple[Template, str]]] = {}
    for template in templates:
        for container in containers_of(template.spec):
            image_name = str(container.get("image", ""))
            if any(fnmatchcase(image_name, pattern) for pattern in preloaded):
                findings += _check_preloaded(
                    list_objects("Node"), template, image_name, container.get("imagePullPolicy")
                )
            else:
                image = Image.of(image_name)
                pull = Pull(image, tuple(_list_pull_credentials(list_objects, template, image.registry)))
                templates_by_pull.setdefault(pull, []).append((template, image_name))
    inconclusive_responses: list[str] = []
    for pull, reply in judged(map_concurrently(registries.answer, templates_by_pull, most=8)).items():
        if isinstance(reply, NetworkFailure):
            rule, outcome = REGISTRY_UNREACHABLE, str(reply)
        else:
            rule, outcome = _RULE_BY_HTTP_STATUS.get(reply.status), f"HTTP {reply.status}"
        detail = f"{pull.image.registry}: {outcome}"
        if rule:
            for template, image_name in templates_by_pull[pull]:
                message = f"{image_name} cannot be pulled ({detail})"
                findings.append(Finding.of(rule, template.workload, message))
        elif isinstance(reply, http.Response) and reply.status != HTTPStatus.OK:
            inconclusive_responses.append(detail)
    if inconclusive_responses and not findings:
        raise CannotObserve("the images", api.vantage.name, "; ".join(sorted(set(inconclusive_responses))))
    return sort_findings(deduplicate_findings(findings))


def _check_preloaded(
    objects: Objects, template: Template, image_name: str, policy: object
) -> Iterator[Finding]:
    if policy == "Always":
        message = f"{image_name} is in no registry, and its imagePullPolicy is Always"
        yield Finding.of(
            IMAGE_NOT_FOUND, template.workload, message, remediation="Set imagePullPolicy to IfNotPresent."
        )
    nodes_without_image = [
        name_of(node)
        for node in objects.all("Node")
        if not any(scheduler.explain_node_mismatch(template.spec, node)) and _lacks_image(node, image_name)
    ]
    if nodes_without_image:
        message = f"{image_name} is in no registry, and is not preloaded on {', '.join(nodes_without_image)}"
        yield Finding.of(
            IMAGE_NOT_FOUND, template.workload, message, remediation="Load the image on these nodes."
        )


def _lacks_image(node: JsonObject, image_name: str) -> bool:
    images = get_list(node, "status", "images")
    cached = (Image.of(name) for entry in images for name in entry.get("names") or ())
    return len(images) < _MAX_NODE_IMAGES and Image.of(image_name) not in cached


def _list_pull_credentials(
    list_objects: Callable[[str], Objects], template: Template, registry: str
) -> Iterator[str]:
    service_account = list_objects("ServiceAccount").get(
        Ref("ServiceAccount", template.namespace, template.spec.get("serviceAccountName", "default"))
    )
    references = get_list(template.spec, "imagePullSecrets") or get_list(service_account, "imagePullSecrets")
    for reference in references:
        secret = list_objects("Secret").get(Ref("Secret", template.namespace, reference.get("name", "")))
        values = decode_data(secret) if secret else {}
        auths = get_mapping(parse_json_object(values.get(".dockerconfigjson", b"")) or {}, "auths")
        for server, login in (auths or parse_json_object(values.get(".dockercfg", b"")) or {}).items():
            host = server.split("://")[-1].partition("/")[0].removeprefix("index.")
            if fnmatchcase(registry, host):
                credentials = f"{login.get('username')}:{login.get('password')}"
                yield login.get("auth") or b64encode(credentials.encode()).decode()
