"""Access to a Kubernetes API from a vantage point, with the credentials of a kubeconfig; answers are plain JSON.

The official client does authentication and TLS. Its models are not used, because they refuse invalid objects, which
probes must be able to see.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode, urlsplit

import kubernetes.client
import kubernetes.config
import urllib3
import yaml

from clusterspec.probes import memory, sent
from clusterspec.probes.cluster import rights
from clusterspec.probes.jsonobjects import JsonObject, parsed, part, parts
from clusterspec.probes.network.pools import Bounded, dial_from
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut, classify

if TYPE_CHECKING:
    from collections.abc import Mapping
    from pathlib import Path

    from clusterspec.probes.vantage import Vantage

# The client's types differ from those of its stubs.
_client: Any = kubernetes.client
_config: Any = kubernetes.config
PAGE = 500
"""Objects per page of a list."""
OURS, NOT_OURS = "app.kubernetes.io/managed-by=clusterspec", "app.kubernetes.io/managed-by!=clusterspec"
"""Label selectors for the objects that scenarios create, and for those of the platform."""
_PAGES = 200
_CONNECT_TIMEOUT = 5.0
_WHOLE = 3
"""Time limit for a whole answer, as a multiple of the timeout for its next bytes."""
_PORT = 6443
_OK = range(200, 300)
_METADATA = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
_WORDS = {401: "not authenticated", 403: "forbidden", 404: "not found"}


_in_memory: dict[str | bytes, str] = {}


def _path_of(content: str | bytes, *_: object, **__: object) -> str:
    """Return the path of a file in memory. The client would write keys to disk, where a killed process leaves them."""
    data = content.encode() if isinstance(content, str) else content
    if b"PRIVATE KEY" in data:
        sent.announce("the client's private key", data.decode())
    if content not in _in_memory:
        _in_memory[content] = str(memory.path(memory.file("kubeconfig", data)))
    return _in_memory[content]


_config.kube_config._create_temp_file_with_content = _path_of  # noqa: SLF001 - it has no option for this


class Api:
    """A Kubernetes API with one set of credentials, from a vantage point.

    Each request opens a new connection, because a kept one may belong to a server that is gone.

    Attributes:
        vantage: the source of the connections.
        client: the official client, which connects from there too.

    """

    def __init__(
        self,
        kubeconfig: Path,
        vantage: Vantage,
        *,
        address: str | None = None,
        timeout: float = 10.0,
        recorded: bool = True,
    ) -> None:
        """Read the kubeconfig.

        Args:
            kubeconfig: the file.
            vantage: the source of the connections.
            address: "HOST" or "HOST:PORT" instead of the kubeconfig's server.
            timeout: seconds to wait for the next bytes of an answer.
            recorded: whether the scenario that runs needs the rights of these requests (see `probes.cluster.rights`).

        Raises:
            CannotObserve: the kubeconfig does not exist, or is invalid.

        """
        configuration = _client.Configuration()
        try:
            # The client's own parser is in Python, and takes longer than a request.
            written = yaml.load(kubeconfig.read_bytes(), Loader=yaml.CSafeLoader)
            loader = _config.kube_config.KubeConfigLoader(written, config_base_path=str(kubeconfig.parent))
            loader.load_and_set(configuration)
        except Exception as error:  # noqa: BLE001 - the client, YAML and base64 each have their own
            # Other errors may quote the file, which contains credentials.
            safe = isinstance(error, (_config.ConfigException, OSError))
            why = f"kubeconfig {kubeconfig}: {error if safe else type(error).__name__}"
            raise CannotObserve("the Kubernetes API", vantage.name, why) from None
        configuration.proxy = None  # the environment's proxy is not at the vantage point
        configuration.retries = False
        if address is not None:
            scheme = str(configuration.host).partition("://")[0]
            configuration.host = f"{scheme}://{_with_port(address)}"
        self.vantage = vantage
        self.client = _client.ApiClient(configuration)
        self._configuration = configuration
        self._timeout = timeout
        self._file = kubeconfig
        self._recorded = recorded
        self._pools: urllib3.PoolManager = self.client.rest_client.pool_manager
        dial_from(self._pools, vantage, reuse=False)

    @property
    def server(self) -> str:
        """The URL of the API server."""
        return str(self._configuration.host)

    def get(
        self, what: str, path: str, *, optional: bool = False, metadata: bool = False
    ) -> JsonObject | None:
        """Return one object. what: its name in errors; optional: return None if it does not exist.

        metadata: of each object, the server sends only the metadata.

        Raises:
            CannotObserve: there was no answer, or an error.

        """
        reply = self.request("GET", path, what=what, extra={"Accept": _METADATA} if metadata else None)
        if isinstance(reply, NetworkFailure):
            why = f"{reply} ({self.server}, {self._file})"
            raise CannotObserve(what, self.vantage.name, why)
        if optional and reply.status == 404 and _status(reply.data).get("reason") == "NotFound":  # noqa: PLR2004
            return None
        if reply.status not in _OK:
            raise CannotObserve(what, self.vantage.name, refusal(reply))
        found = parsed(reply.data)
        if not found:
            why = f"the answer is not a JSON object: {reply.data[:100]!r}"
            raise CannotObserve(what, self.vantage.name, why)
        return found

    def list(self, what: str, path: str, *, metadata: bool = False, **selectors: str) -> list[JsonObject]:
        """Return all objects of a collection, page by page. Raises as `get`; metadata: as there."""
        items: list[JsonObject] = []
        resume = ""
        for _page in range(_PAGES):
            asked = {"limit": str(PAGE), "continue": resume, **selectors}
            query = urlencode({key: value for key, value in asked.items() if value})
            page = self.get(what, f"{path}?{query}", metadata=metadata) or {}
            if "items" not in page:
                raise CannotObserve(what, self.vantage.name, f"the answer has no items: {str(page)[:200]}")
            items += parts(page, "items")
            resume = str(part(page, "metadata").get("continue") or "")
            if not resume:
                return items
        raise CannotObserve(what, self.vantage.name, f"the list did not end within {_PAGES} pages")

    def request(
        self,
        method: str,
        path: str,
        *,
        what: str,
        body: Mapping[str, Any] | None = None,
        kind: str = "",
        extra: Mapping[str, str] | None = None,
    ) -> urllib3.BaseHTTPResponse | NetworkFailure:
        """Send one request and return the whole answer, with any status.

        kind: the content type of `body`; extra: more headers.
        Raises CannotObserve as `Vantage.dial`.
        """
        headers = {"Accept": "application/json", "Connection": "close", **(extra or {})}
        if kind:
            headers["Content-Type"] = kind
        if self._recorded:
            rights.need(*rights.of_request(method, path, headers))
        settings: dict[str, Any] = self._configuration.auth_settings()
        headers |= {auth["key"]: auth["value"] for auth in settings.values()}
        whole = _WHOLE * self._timeout
        with Bounded(self.vantage, whole) as bounded:
            try:
                reply = self._pools.request(
                    method,
                    self.server + path,
                    body=None if body is None else json.dumps(body).encode(),
                    headers=headers,
                    timeout=urllib3.Timeout(connect=min(_CONNECT_TIMEOUT, self._timeout), read=self._timeout),
                    redirect=False,
                    retries=False,
                )
            except (urllib3.exceptions.HTTPError, OSError) as error:
                failure = TimedOut(whole) if bounded.expired else classify(error, after=self._timeout)
                if failure is None:
                    why = f"{type(error).__name__}: {error}"
                    raise CannotObserve(what, self.vantage.name, why) from error
                return failure
            return TimedOut(whole) if bounded.expired else reply  # a truncated answer may look complete


def refusal(reply: urllib3.BaseHTTPResponse) -> str:
    """Return the API's error message: "forbidden (403): nodes is forbidden: ..."."""
    words = _status(reply.data).get("message") or " ".join(reply.data.decode(errors="replace")[:300].split())
    return f"{_WORDS.get(reply.status, 'error')} ({reply.status})" + (f": {words}" if words else "")


def _status(data: bytes) -> JsonObject:
    found = parsed(data) or {}
    return found if found.get("kind") == "Status" else {}


def _with_port(address: str) -> str:
    return address if urlsplit(f"//{address}").port else f"{address}:{_PORT}"
