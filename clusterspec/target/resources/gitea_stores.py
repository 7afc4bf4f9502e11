"""Writes and reads one file in each of Gitea's file stores, whose locations are configured separately.

A store that is disabled, or that an old version lacks, rejects the file and is left out of the canary.
"""

import base64
import hashlib
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from http import HTTPStatus
from urllib.parse import quote, urlsplit

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.probes.products.session import Session
from clusterspec.probes.web.bodies import read_json_object
from clusterspec.probes.web.http import REDIRECTS, Response

_FILE = "canary.txt"
_TAG = "canary"
_BOUNDARY = "clusterspec-boundary"
_PNG = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
"""An image with one pixel, in Base64."""
_LFS_TYPE = "application/vnd.git-lfs+json"
_UNAVAILABLE = frozenset({HTTPStatus.BAD_GATEWAY, HTTPStatus.SERVICE_UNAVAILABLE, HTTPStatus.GATEWAY_TIMEOUT})


class _Rejected(Exception):
    """Gitea does not offer a store, or does not accept the file."""


@dataclass(frozen=True, slots=True)
class GiteaStores:
    """The file stores behind one repository, given as "OWNER/NAME". `name` is also the content of each file."""

    session: Session
    repository: str
    name: str

    def write(self) -> dict[str, str]:
        """Return the download path of each stored file, by the kind of file. Raises OSError or `Found`."""
        writers: Mapping[str, Callable[[], str]] = {
            "release attachment": self._write_attachment,
            "LFS object": self._write_lfs_object,
            "package": self._write_package,
            "repository avatar": self._write_repository_avatar,
            "organization avatar": self._write_organization_avatar,
        }
        paths: dict[str, str] = {}
        for kind, write_file in writers.items():
            try:
                paths[kind] = write_file()
            except _Rejected:
                continue
        # A file that cannot be downloaded now, as behind a proxy's login, would later look like a loss.
        return {
            kind: path for kind, path in paths.items() if self._is_intact(kind, self._download(kind, path))
        }

    def list_losses(self, paths: Mapping[str, str]) -> Iterator[str]:
        """Yield each file that cannot be downloaded. Raises OSError or `Found`."""
        for kind, path in paths.items():
            response = self._download(kind, path)
            # With SERVE_DIRECT, Gitea redirects to an object store that this machine may not be allowed to reach.
            if not (self._is_intact(kind, response) or _leads_to_object_store(response)):
                yield f"the {kind} (HTTP {response.status})"

    def _download(self, kind: str, path: str) -> Response:
        session = self._with_headers({"Accept": _LFS_TYPE}) if kind == "LFS object" else self.session
        response = session.send_request(f"download the {kind}", "GET", path)
        if response.status in _UNAVAILABLE:
            raise OSError(f"the download of the {kind} returned HTTP {response.status}")
        return response

    def _is_intact(self, kind: str, response: Response) -> bool:
        if response.status != HTTPStatus.OK:
            return False
        # Gitea may convert an avatar to another format.
        is_image = response.headers.get("content-type", "").startswith("image/")
        return is_image if kind.endswith("avatar") else response.body == self.name.encode()

    def _with_headers(self, headers: Mapping[str, str]) -> Session:
        return replace(self.session, headers={**self.session.headers, **headers})

    def _send(self, method: str, path: str, body: JsonObject | bytes | None, **headers: str) -> JsonObject:
        session = self._with_headers({name.replace("_", "-"): value for name, value in headers.items()})
        response = session.send_request("store a file", method, path, body)
        if response.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            raise OSError(f"{method} {path} returned HTTP {response.status}")
        if response.status >= HTTPStatus.MULTIPLE_CHOICES:
            raise _Rejected
        return read_json_object(response) or {}

    @property
    def _api(self) -> str:
        return f"/api/v1/repos/{quote(self.repository)}"

    def _write_attachment(self) -> str:
        release = self._send("POST", f"{self._api}/releases", {"tag_name": _TAG})
        form = (
            f'--{_BOUNDARY}\r\nContent-Disposition: form-data; name="attachment"; filename="{_FILE}"\r\n\r\n'
            f"{self.name}\r\n--{_BOUNDARY}--\r\n"
        )
        self._send(
            "POST",
            f"{self._api}/releases/{release.get('id')}/assets",
            form.encode(),
            Content_Type=f"multipart/form-data; boundary={_BOUNDARY}",
        )
        return f"/{quote(self.repository)}/releases/download/{_TAG}/{_FILE}"

    def _write_lfs_object(self) -> str:
        content = self.name.encode()
        oid, path = hashlib.sha256(content).hexdigest(), f"/{quote(self.repository)}.git/info/lfs/objects"
        self._send("PUT", f"{path}/{oid}/{len(content)}", content, Accept=_LFS_TYPE)
        # Gitea's garbage collection deletes an LFS object to which no commit points.
        pointer = f"version https://git-lfs.github.com/spec/v1\noid sha256:{oid}\nsize {len(content)}\n"
        self._send(
            "POST", f"{self._api}/contents/{_FILE}", {"content": base64.b64encode(pointer.encode()).decode()}
        )
        return f"{path}/{oid}"

    def _write_package(self) -> str:
        path = f"/api/packages/{quote(self.repository.partition('/')[0])}/generic/{self.name}/1/{_FILE}"
        self._send("PUT", path, self.name.encode())
        return path

    def _write_repository_avatar(self) -> str:
        self._send("POST", f"{self._api}/avatar", {"image": _PNG})
        return _get_avatar_path(self._send("GET", self._api, None))

    def _write_organization_avatar(self) -> str:
        """Set an organization's avatar, which tests the store of user avatars without changing a real user's avatar."""
        self._send("POST", "/api/v1/orgs", {"username": self.name, "visibility": "private"})
        self._send("POST", f"/api/v1/orgs/{self.name}/avatar", {"image": _PNG})
        return _get_avatar_path(self._send("GET", f"/api/v1/orgs/{self.name}", None))


def _get_avatar_path(owner: JsonObject) -> str:
    if not (path := urlsplit(str(owner.get("avatar_url") or "")).path):
        raise _Rejected
    return path


def _leads_to_object_store(response: Response) -> bool:
    return response.status in REDIRECTS and "signature=" in response.headers.get("location", "").lower()
