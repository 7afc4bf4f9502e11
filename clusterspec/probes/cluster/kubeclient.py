"""Configure the official Kubernetes client with a kubeconfig's server, proxy and impersonation."""

from __future__ import annotations

import ssl
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import unquote, urlsplit

import kubernetes.client
import urllib3

from clusterspec.kube.ports import API_PORT
from clusterspec.probes import contacts, memory
from clusterspec.probes.cluster import kubeauth
from clusterspec.probes.cluster.kubefiles import Unusable
from clusterspec.probes.network.pools import Burst, dial_from
from clusterspec.probes.network.socks import Proxied
from clusterspec.probes.network.verification import disable_strict_x509

if TYPE_CHECKING:
    from clusterspec.probes.cluster.kubeconfig import Kubeconfig
    from clusterspec.probes.vantage import Vantage

# The client's types differ from those of its stubs.
_client: Any = kubernetes.client
_POOL_SIZE = 16
"""The connection pool size per server. The client's default depends on the CPU count."""


def create_client(
    access: Kubeconfig, vantage: Vantage, address: str | None, *, reuse: bool | Burst = False
) -> Any:
    """Return an `ApiClient` that has no credentials yet. Raises Unusable or NoCredential for a bad kubeconfig.

    `access` is the kubeconfig context, and `vantage` is the machine or network namespace to connect from. `address`
    ("HOST" or "HOST:PORT") overrides the kubeconfig's server. `reuse` controls whether connections are kept for later
    requests.
    """
    configuration = _client.Configuration()
    _configure(configuration, access, address)
    client = _client.ApiClient(configuration)
    pools, proxy = client.rest_client.pool_manager, str(access.cluster.get("proxy-url"))
    dial_from(pools, Proxied(vantage, proxy) if urlsplit(proxy).scheme == "socks5" else vantage, reuse=reuse)
    _add_to_requests(pools, kubeauth.impersonation(access))
    return client


def _configure(configuration: Any, kubeconfig: Kubeconfig, address: str | None) -> None:
    cluster = kubeconfig.cluster
    scheme = kubeconfig.server.partition("://")[0]
    configuration.host = kubeconfig.server if address is None else f"{scheme}://{_add_default_port(address)}"
    contacts.ignore_api_server(configuration.host)
    configuration.retries = False
    configuration.connection_pool_maxsize = _POOL_SIZE
    configuration.verify_ssl = cluster.get("insecure-skip-tls-verify") is not True
    configuration.tls_server_name = cluster.get("tls-server-name")
    configuration.ssl_ca_cert = kubeauth.data_file(cluster, "certificate-authority") or None
    configuration.proxy, configuration.no_proxy = (
        None,
        "",
    )  # ignore proxy variables: connections may start on another machine
    proxy = urlsplit(cluster.get("proxy-url") or "")
    if proxy.scheme in {"http", "https"}:
        configuration.proxy = f"{proxy.scheme}://{proxy.netloc.rpartition('@')[2]}"
        if proxy.username:
            login = unquote(f"{proxy.username}:{proxy.password or ''}")
            configuration.proxy_headers = urllib3.make_headers(proxy_basic_auth=login)
        if proxy.scheme == "https" and configuration.ssl_ca_cert:
            configuration.proxy_ssl_context = ssl_context = disable_strict_x509(ssl.create_default_context())
            ssl_context.load_verify_locations(cadata=memory.read(Path(configuration.ssl_ca_cert)).decode())
    elif cluster.get("proxy-url") and proxy.scheme != "socks5":
        raise Unusable(f"the proxy-url of {kubeconfig} has no known scheme", "use http, https or socks5")


def _add_to_requests(pools: Any, extra_headers: list[tuple[str, str]]) -> None:
    """Add headers to every request of a connection pool.

    The official client cannot send a header twice, which Impersonate-Group requires.
    """
    urlopen = pools.urlopen

    def urlopen_with_headers(*request: Any, **kwargs: Any) -> Any:
        headers = urllib3.HTTPHeaderDict(kwargs.get("headers"))
        headers.extend(extra_headers)
        return urlopen(*request, **{**kwargs, "headers": headers})

    if extra_headers:
        pools.urlopen = urlopen_with_headers


def _add_default_port(address: str) -> str:
    return address if urlsplit(f"//{address}").port else f"{address}:{API_PORT}"
