"""Tell an application's response from that of an ingress controller that cannot reach it."""

from collections.abc import Sequence
from http import HTTPStatus

from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http


def explain_silence(workstation: Vantage, hosts: Sequence[str]) -> list[str]:
    """Return what each URL gives instead of the application's response; nothing if one reaches it."""
    problems: list[str] = []
    for scheme, host in ((scheme, host) for host in hosts for scheme in ("https", "http")):
        url = f"{scheme}://{host}/"
        response = http.get(workstation, url, verify=False)
        if not isinstance(response, http.Response) or response.status >= HTTPStatus.INTERNAL_SERVER_ERROR:
            problems.append(f"{url}: {response}")
        elif scheme == "http" and response.headers.get("location", "").startswith(f"https://{host}"):
            problems.append(f"{url}: only a redirect to HTTPS")
        elif response.status == HTTPStatus.NOT_FOUND and _is_same_for_unknown_host(
            workstation, url, response
        ):
            problems.append(f"{url}: HTTP 404 from the ingress itself, as for a host without a route")
        else:
            return []
    return problems


def _is_same_for_unknown_host(workstation: Vantage, url: str, response: http.Response) -> bool:
    control = http.get(workstation, url.replace("://", "://no-route-", 1), verify=False)
    return isinstance(control, http.Response) and (control.status, control.body) == (
        response.status,
        response.body,
    )
