"""Send HTTP requests that carry no credentials and therefore skip TLS certificate verification."""

import warnings
lazy from collections.abc import Mapping

from urllib3.exceptions import InsecureRequestWarning

from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import MAX_BODY_BYTES
lazy from clusterspec.probes.outcomes import NetworkFailure
lazy from clusterspec.probes.vantage import Vantage


def get(vantage: Vantage, url: str, *, timeout: float = 10.0) -> http.Response | NetworkFailure:
    """Send a GET over HTTPS, without credentials and without verifying the server's certificate.

    A kubelet's certificate may be self-signed, and the request contains no secret.
    """
    return request(vantage, "GET", url, timeout=timeout)


def request(
    vantage: Vantage,
    method: str,
    url: str,
    *,
    headers: Mapping[str, str] | None = None,
    timeout: float = 10.0,
    server: str = "",
) -> http.Response | NetworkFailure:
    """Like `get`, but with any method. The headers must contain no secret.

    `server` is the name under which a rejected token is recorded; see `http.session`.
    """
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", InsecureRequestWarning)
        return http.request(
            vantage,
            method,
            url,
            verify=False,
            headers=headers or {},
            timeout=timeout,
            server=server,
            max_bytes=MAX_BODY_BYTES,
        )
