"""Configure the official Kubernetes client with a kubeconfig's server, proxy and impersonation."""

import functools
import os
import ssl
import sys
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import SplitResult, unquote, urlsplit

import kubernetes.client
import urllib3

from clusterspec.core import paths
from clusterspec.core.kube.ports import API_PORT
from clusterspec.probes import contacts, memory, sent
from clusterspec.probes.cluster import kubeauth, labs
from clusterspec.probes.cluster.kubeconfig import Kubeconfig
from clusterspec.probes.cluster.kubefiles import Unusable
from clusterspec.probes.network import proxy_variables
from clusterspec.probes.network.pools import ConnectionReuse, dial_from
from clusterspec.probes.network.socks import Proxied
from clusterspec.probes.network.verification import disable_strict_x509
from clusterspec.probes.vantage import Limited, LocalVantage, Vantage
from clusterspec.probes.web.bodies import limit_responses

# The client's types differ from those of its stubs.
_client: Any = kubernetes.client
_POOL_SIZE = 16
"""The connection pool size per server. The client's default depends on the CPU count."""
_SOCKS_SCHEMES = ("socks5", "socks5h")


class _Proxy(NamedTuple):
    """A proxy, and the kubeconfig key or environment variable that names it."""

    url: SplitResult
    setting: str

    @property
    def address(self) -> str:
        """The host and port, without the password."""
        return self.url.netloc.rpartition("@")[2]


def create_client(
    access: Kubeconfig, vantage: Vantage, address: str | None, *, reuse: bool | ConnectionReuse = False
) -> Any:
    """Return an `ApiClient` that has no credentials yet. Raises Unusable or NoCredential for a bad kubeconfig.

    `access` is the kubeconfig context. `address` ("HOST" or "HOST:PORT") overrides the kubeconfig's server. `reuse`
    controls whether connections are kept for later requests. The client's `proxy_description` names its proxy for
    error messages, and is empty without one.
    """
    configuration = _client.Configuration()
    _configure(configuration, access, address)
    proxy = _select_proxy(access, vantage, configuration.host)
    if proxy and proxy.url.scheme in _SOCKS_SCHEMES:
        vantage = Proxied(vantage, proxy.url.geturl())
    elif proxy:
        _configure_http_proxy(configuration, proxy)
    client = _client.ApiClient(configuration)
    client.user_agent = build_user_agent()
    client.proxy_description = f"the proxy {proxy.address}, set by {proxy.setting}" if proxy else ""
    dial_from(client.rest_client.pool_manager, vantage, reuse=reuse)
    _add_request_headers(client.rest_client.pool_manager, access)
    limit_responses(client.rest_client.pool_manager)
    return client


@functools.cache
def build_user_agent() -> str:
    """Return the User-Agent. The API server logs it, and uses its first word as the default field manager."""
    return f"clusterspec/{paths.read_release()} ({sys.platform})"


def _configure(configuration: Any, kubeconfig: Kubeconfig, address: str | None) -> None:
    cluster = kubeconfig.cluster
    scheme = kubeconfig.server.partition("://")[0]
    configuration.host = kubeconfig.server if address is None else f"{scheme}://{_add_default_port(address)}"
    contacts.ignore_api_server(configuration.host)
    configuration.retries = False
    configuration.connection_pool_maxsize = _POOL_SIZE
    configuration.verify_ssl = cluster.get("insecure-skip-tls-verify") is not True
    configuration.tls_server_name = cluster.get("tls-server-name")
    configuration.ssl_ca_cert = kubeauth.inline_data_path(cluster, "certificate-authority") or None
    # The official client has read the proxy variables, by rules that differ from kubectl's.
    configuration.proxy, configuration.no_proxy = None, ""


def _select_proxy(access: Kubeconfig, vantage: Vantage, server: str) -> _Proxy | None:
    """Return the proxy for a server of this cluster. Raises Unusable if its URL is invalid."""
    if labs.is_lab_context(access):
        return None  # behind a proxy, a lab's addresses could belong to a real cluster
    if url := access.cluster.get("proxy-url"):
        return _parse_proxy(url, "proxy-url", f"the proxy-url of {access}")
    while isinstance(vantage, Limited):
        vantage = vantage.place
    # The variables describe only this machine's network. Exempting the cluster exempts all of its servers.
    if (
        isinstance(vantage, LocalVantage)
        and proxy_variables.select_variable(access.server)
        and (variable := proxy_variables.select_variable(server))
    ):
        url = os.environ[variable]
        return _parse_proxy(url if "://" in url else f"http://{url}", variable, variable)
    return None


def _parse_proxy(text: str, setting: str, subject: str) -> _Proxy:
    """Parse a proxy URL. Errors name `subject` instead of the URL, which may contain a password."""
    invalid_url = Unusable(
        f"{subject} is not a valid URL",
        "write it as http://HOST:PORT, and percent-encode any user name and password",
    )
    try:
        url = urlsplit(text)
        port = url.port
    except ValueError:
        raise invalid_url from None
    if url.scheme not in {"http", "https", *_SOCKS_SCHEMES}:
        raise Unusable(f"{subject} has no known scheme", "use http, https or socks5")
    if not url.hostname or port == 0 or "@" in url.path + url.query + url.fragment:
        raise invalid_url
    return _Proxy(url, setting)


def _configure_http_proxy(configuration: Any, proxy: _Proxy) -> None:
    configuration.proxy = f"{proxy.url.scheme}://{proxy.address}"
    configuration.proxy_headers = {"User-Agent": build_user_agent()}
    if proxy.url.username:
        # urllib3 encodes the login as Latin-1, so this passes the URL's bytes through unchanged.
        login = unquote(f"{proxy.url.username}:{proxy.url.password or ''}".encode(), "latin-1")
        configuration.proxy_headers |= urllib3.make_headers(proxy_basic_auth=login)
        sent.announce_request(configuration.proxy_headers, None)
    if proxy.url.scheme == "https" and configuration.ssl_ca_cert:
        configuration.proxy_ssl_context = ssl_context = disable_strict_x509(ssl.create_default_context())
        ssl_context.load_verify_locations(cadata=memory.read(Path(configuration.ssl_ca_cert)).decode())


def _add_request_headers(pools: Any, access: Kubeconfig) -> None:
    """Add the user agent, compression and impersonation headers to every request of a connection pool.

    The official client cannot send a header twice, which Impersonate-Group requires.
    """
    urlopen, impersonation = pools.urlopen, kubeauth.impersonation_headers(access)

    def urlopen_with_headers(*request: Any, **kwargs: Any) -> Any:
        headers = urllib3.HTTPHeaderDict(kwargs.get("headers"))
        headers.setdefault("User-Agent", build_user_agent())
        # Do not compress range requests: part of a gzip stream cannot be decompressed.
        if access.cluster.get("disable-compression") is not True and "Range" not in headers:
            headers.setdefault("Accept-Encoding", "gzip")
        headers.extend(impersonation)
        return urlopen(*request, **{**kwargs, "headers": headers})

    pools.urlopen = urlopen_with_headers


def _add_default_port(address: str) -> str:
    return address if urlsplit(f"//{address}").port else f"{address}:{API_PORT}"
