"""Pushes test images to the platform's registry (OCI Distribution Specification 1.1).

In Harbor, each image gets its own public project so that nodes can pull it without credentials. In other registries,
each image is a tag in a shared repository. All images share one layer, so it is stored only once.
"""

import gzip
import hashlib
import io
import json
import tarfile
from collections.abc import Callable, Collection, Iterable, Mapping
from functools import cached_property
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urlsplit

from clusterspec.core.findings.finding import Finding, Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import parse_json_object, require_object_list
from clusterspec.probes.oidc.relying_party import Access, basic_auth_header
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.objects import Denied
from clusterspec.target.resources.run import PREFIX, RunIdentity

PUSH_REFUSED = Rule(
    "PushRefused",
    summary="A registry or a Git server does not accept a push.",
    remediation="Check the server's log.",
    failing="The Ingress returns HTTP 413 for a 20 MB layer.",
    harmless="The registry rejects the credential, so the push could not be tested.",
)


SHARED, IMAGE = "clusterspec", "pushed"
"""The two parts of the shared repository's name. In Harbor, the image's own project replaces the first part."""
_OCI = "application/vnd.oci.image"
_MANIFEST_MEDIA_TYPE = f"{_OCI}.manifest.v1+json"
_HARBOR_API = "/api/v2.0"
_TIMEOUT_SECONDS = 60.0
_SUCCESS_OR_NOT_FOUND = (HTTPStatus.OK, HTTPStatus.ACCEPTED, HTTPStatus.NOT_FOUND)
_FORBIDDEN = (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN, HTTPStatus.METHOD_NOT_ALLOWED)
_LOST_UPLOAD_CODES = ("BLOB_UPLOAD_INVALID", "BLOB_UPLOAD_UNKNOWN")
"""A replica's errors for an upload that another replica has started."""
_ADVICE_BY_STATUS: Mapping[int, str] = {
    HTTPStatus.REQUEST_ENTITY_TOO_LARGE: 'set `nginx.ingress.kubernetes.io/proxy-body-size: "0"` on its Ingress',
    HTTPStatus.METHOD_NOT_ALLOWED: "push to a registry that accepts writes; this registry is read-only or only a cache",
}


def digest(content: bytes) -> str:
    """Return the OCI digest of a blob or manifest."""
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _build_layer(megabytes: int) -> bytes:
    """Return a reproducible tar archive that contains one incompressible file."""
    content, buffer = hashlib.shake_128(b"clusterspec").digest(megabytes * 1_000_000), io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        file = tarfile.TarInfo("random")
        file.size = len(content)
        tar.addfile(file, io.BytesIO(content))
    return buffer.getvalue()


def _build_descriptor(kind: str, content: bytes) -> dict[str, object]:
    return {"mediaType": f"{_OCI}.{kind}", "digest": digest(content), "size": len(content)}


class Images(NamedResourceFactory[str]):
    """Pushes test images, which contain only random data."""

    gone = "the registry has removed the scenario's image"

    def __init__(
        self,
        run: RunIdentity,
        vantage: Vantage,
        origin: str,
        roots: Path | None,
        administrator: Callable[[], Access],
    ) -> None:
        """`origin` is "https://HOST". `administrator` returns the admin credential, and is called only for Harbor."""
        super().__init__(run)
        self._vantage, self._origin, self._roots = vantage, origin, roots
        self._host, self._administrator = urlsplit(origin).netloc, administrator

    @cached_property
    def _is_harbor(self) -> bool:
        system_info = http.get(self._vantage, f"{self._origin}{_HARBOR_API}/systeminfo", verify=self._roots)
        if isinstance(system_info, NetworkFailure) or system_info.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            raise CannotObserve(f"the registry {self._host}", self._vantage.name, str(system_info))
        return "auth_mode" in (parse_json_object(system_info.body) or {})

    def make(self, megabytes: int, architecture: str, name: str = "") -> str:
        """Push an image, register it for cleanup, and return its reference by digest.

        Raises `Found` if the registry rejects the image, or `CannotObserve` if the push cannot be tested.
        """
        is_harbor, name = self._is_harbor, name or self.run.new_name()
        repository, layer = f"{name if is_harbor else SHARED}/{IMAGE}", _build_layer(megabytes)
        blob, rootfs = gzip.compress(layer, 0, mtime=0), {"type": "layers", "diff_ids": [digest(layer)]}
        # The label makes the image unique, so no node has it cached.
        image_config = {"architecture": architecture, "os": "linux", "config": {"Labels": {"run": name}}}
        config = json.dumps({**image_config, "rootfs": rootfs}).encode()
        parts = {
            "config": _build_descriptor("config.v1+json", config),
            "layers": [_build_descriptor("layer.v1.tar+gzip", blob)],
        }
        manifest = json.dumps({"schemaVersion": 2, "mediaType": _MANIFEST_MEDIA_TYPE, **parts}).encode()
        if is_harbor:
            project = json.dumps({"project_name": self._note(name), "metadata": {"public": "true"}})
            self._push("POST", f"{_HARBOR_API}/projects", project.encode(), "application/json")
        for content in (blob, config):
            # Use only the path of the upload location, so that the password is never sent to another host.
            upload_url = urlsplit(
                self._push("POST", f"/v2/{repository}/blobs/uploads/").headers.get("location", "")
            )
            query = "&".join(filter(None, (upload_url.query, f"digest={digest(content)}")))
            self._push("PUT", f"{upload_url.path}?{query}", content)
        self._push(
            "PUT",
            f"/v2/{repository}/manifests/{name if is_harbor else self._note(name)}",
            manifest,
            _MANIFEST_MEDIA_TYPE,
        )
        return f"{self._host}/{repository}@{digest(manifest)}"

    def has_image(self, reference: str) -> bool:
        """Return whether the manifest and the blobs of an image from `make` are intact. Raises CannotObserve."""
        repository, _, manifest_digest = reference.partition("/")[2].partition("@")

        def download(kind: str, expected_digest: str) -> Response:
            statuses = (*_SUCCESS_OR_NOT_FOUND, *http.REDIRECTS)
            return self._request_expecting("GET", f"/v2/{repository}/{kind}/{expected_digest}", statuses)

        # Without this request, a proxy's 404 response would count as a missing image.
        self._request_expecting("GET", "/v2/", (HTTPStatus.OK,))
        manifest = download("manifests", manifest_digest).body
        if digest(manifest) != manifest_digest:
            return False
        document = load_json(manifest)
        for descriptor in (document["config"], *document["layers"]):
            blob = download("blobs", descriptor["digest"])
            # A registry with an object store redirects to a blob that it has.
            if blob.status not in http.REDIRECTS and digest(blob.body) != descriptor["digest"]:
                return False
        return True

    def _push(
        self, method: str, path: str, body: bytes = b"", content_type: str = "application/octet-stream"
    ) -> Response:
        reply = self._send(method, path, body, {"Content-Type": content_type})
        if isinstance(reply, Response) and reply.status in {HTTPStatus.CREATED, HTTPStatus.ACCEPTED}:
            return reply
        message, status = f"{method} {path.partition('?')[0]}: {reply}", getattr(reply, "status", 0)
        if status == HTTPStatus.UNAUTHORIZED:
            raise Denied(f"a push to {self._host}", self._vantage.name, message)
        advice = _ADVICE_BY_STATUS.get(status, "check the registry's log")
        if isinstance(reply, Response) and any(code in reply.text for code in _LOST_UPLOAD_CODES):
            advice = (
                "if the registry has several replicas, give them the same `http.secret` and shared storage"
            )
        raise Found([Finding.of(PUSH_REFUSED, Ref("Registry", "", self._host), message, remediation=advice)])

    def _found(self) -> Iterable[str]:
        """List the test images of all runs: Harbor project names, or the tags of the shared repository."""
        if self._is_harbor:
            projects = self._request_expecting(
                "GET", f"{_HARBOR_API}/projects?name={PREFIX}&page_size=100", (HTTPStatus.OK,)
            )
            return [str(project["name"]) for project in require_object_list(projects.json() or [])]
        tags = self._request_expecting("GET", f"/v2/{SHARED}/{IMAGE}/tags/list", _SUCCESS_OR_NOT_FOUND)
        return (parse_json_object(tags.body) or {}).get("tags") or ()

    def _take_away(self, name: str) -> None:
        """Delete a test image, and in Harbor also its project."""
        if self._is_harbor:
            for path in (f"{name}/repositories/{IMAGE}", name):
                self._request_expecting("DELETE", f"{_HARBOR_API}/projects/{path}", _SUCCESS_OR_NOT_FOUND)
            return
        manifests = f"/v2/{SHARED}/{IMAGE}/manifests"
        manifest = self._request_expecting("GET", f"{manifests}/{name}", _SUCCESS_OR_NOT_FOUND)
        if manifest.status == HTTPStatus.OK:
            self._request_expecting("DELETE", f"{manifests}/{digest(manifest.body)}", _SUCCESS_OR_NOT_FOUND)

    def _request_expecting(self, method: str, path: str, expected: Collection[int]) -> Response:
        reply = self._send(method, path, None, {"Accept": f"{_MANIFEST_MEDIA_TYPE}, application/json"})
        if isinstance(reply, Response) and reply.status in expected:
            return reply
        error_type = Denied if getattr(reply, "status", 0) in _FORBIDDEN else CannotObserve
        raise error_type(f"{method} {self._origin}{path}", self._vantage.name, str(reply))

    def _send(
        self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]
    ) -> Response | NetworkFailure:
        all_headers = {**headers, **(basic_auth_header(self._administrator()) if self._is_harbor else {})}
        url, verify = self._origin + path, self._roots
        return http.request(
            self._vantage,
            method,
            url,
            verify=verify,
            headers=all_headers,
            body=body,
            timeout=_TIMEOUT_SECONDS,
        )
