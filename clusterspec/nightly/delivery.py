"""HTTP requests with retries for the notification channels.

URLs may be secret, and a server may repeat them anywhere in its reply. Errors therefore quote neither.
"""

import os
import threading
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import Future, wait
from http.client import responses
from io import BytesIO
from pathlib import Path
from typing import Any
from urllib.parse import urljoin, urlsplit

import requests
import urllib3
from urllib3.util import Retry

from clusterspec.probes.pki.authorities import extend_bundle, read_certificates, trusted_ca_file
from clusterspec.probes.pki.libraries import trust_private_cas
from clusterspec.probes.waiting import SYSTEM_CLOCK
from clusterspec.probes.web.bodies import load_body
from clusterspec.target.inventory.problem import UserError

ATTEMPT_TIMEOUT = 10.0
"""The socket timeout of one attempt, in seconds."""
DEADLINE_SECONDS = 60.0
"""The maximum time for a request with all its attempts, in seconds."""
RETRYABLE_STATUSES = frozenset({408, 429, 500, 502, 503, 504})
"""The statuses after which another attempt may succeed."""
RETRY_POLICY = Retry(
    total=3,
    redirect=False,
    backoff_factor=1.0,
    status_forcelist=RETRYABLE_STATUSES,
    allowed_methods=None,
    raise_on_status=False,
)
_MAX_RESPONSE_BYTES = 16 * 2**20


class NotDelivered(Exception):
    """A channel did not accept a message; the text says why."""


class Busy(NotDelivered):
    """A temporary failure. ``pause`` is the server's Retry-After value in seconds."""

    def __init__(self, why: str, pause: float = 0.0) -> None:
        super().__init__(why)
        self.pause = pause


class Rejected(NotDelivered):
    """The server returned an error status that retrying will not fix."""

    def __init__(self, why: str, status: int, body: bytes = b"") -> None:
        super().__init__(why)
        self.status, self.body = status, body


def try_channel(channel: str, send: Callable[[], object]) -> Iterator[str]:
    """Call ``send``, and yield an error message if the channel fails."""
    try:
        send()
    except NotDelivered as failure:
        yield f"The {channel} failed: {failure}."
    except UserError as problem:
        yield f"The {channel} failed: {problem.says}."
    except OSError as error:
        yield f"The {channel} could not be written: {error.strerror or type(error).__name__}."
    except Exception as error:  # noqa: BLE001 - the other channels continue; the message may contain a secret
        yield f"The {channel} failed: {type(error).__name__}."


def run_with_deadline[T](action: Callable[[], T]) -> T:
    """Return the result of an action, or raise ``NotDelivered`` after ``DEADLINE_SECONDS``.

    Socket timeouts do not limit a DNS lookup or a slowly trickling response. Whichever library the action uses, its
    connections trust the private CAs.
    """
    result = Future[T]()

    def run() -> None:
        try:
            with trust_private_cas(_read_configured_cas()):
                result.set_result(action())
        except Exception as error:  # noqa: BLE001 - raised again in the calling thread
            result.set_exception(error)

    threading.Thread(target=run, daemon=True).start()
    if not wait([result], DEADLINE_SECONDS).done:
        raise NotDelivered(f"no complete response within {DEADLINE_SECONDS:g} s")
    return result.result()


def run_with_retries[T](attempt: Callable[[], T]) -> T:
    """Return the result of the first attempt that is not ``Busy``, within ``DEADLINE_SECONDS``.

    Raises ``NotDelivered``.
    """
    policy, deadline = Retry.from_int(RETRY_POLICY), SYSTEM_CLOCK.now() + DEADLINE_SECONDS

    def run_attempts() -> T:
        for number in range(policy.total or 0):
            try:
                return attempt()
            except Busy as busy:
                pause = max(busy.pause, policy.backoff_factor * 2**number)
                if SYSTEM_CLOCK.now() + pause >= deadline:
                    raise
                SYSTEM_CLOCK.sleep(pause)
        return attempt()

    return run_with_deadline(run_attempts)


def get_ca_bundle() -> str:
    """Return the CA bundle from REQUESTS_CA_BUNDLE or CURL_CA_BUNDLE, or else the default bundle."""
    bundle = _get_configured_bundle()
    return str(extend_bundle(bundle) if bundle else trusted_ca_file())


def _get_configured_bundle() -> Path | None:
    name = os.environ.get("REQUESTS_CA_BUNDLE") or os.environ.get("CURL_CA_BUNDLE")
    return Path(name) if name else None


def _read_configured_cas() -> bytes:
    bundle = _get_configured_bundle()
    return b"".join(read_certificates(bundle).values()) if bundle and bundle.is_file() else b""


def convert_network_error(error: Exception) -> NotDelivered:
    """Convert a requests or urllib3 error into ``NotDelivered``, omitting the possibly secret URL."""
    if "CERTIFICATE_VERIFY_FAILED" in str(error):
        if "certificate is not valid for" in str(error):
            return NotDelivered("its certificate is for another host: check its url in the inventory")
        if "certificate has expired" in str(error):
            return NotDelivered("its certificate has expired")
        return NotDelivered(
            "its certificate is not trusted: set cluster.ca_file or REQUESTS_CA_BUNDLE to its CA certificate"
        )
    return Busy(f"no response ({type(error).__name__})")


def request_with_retries(
    method: str,
    url: str,
    *,
    headers: Mapping[str, str] | None = None,
    query: Mapping[str, str] | None = None,
    text: str | None = None,
    json: Any = None,
) -> requests.Response:
    """Send a request with retries. Use this only for requests that are safe to repeat."""
    return run_with_retries(
        lambda: request_once(method, url, headers=headers, query=query, text=text, json=json)
    )


def request_once(
    method: str,
    url: str,
    *,
    headers: Mapping[str, str] | None = None,
    query: Mapping[str, str] | None = None,
    text: str | None = None,
    json: Any = None,
) -> requests.Response:
    """Send one request and return its 2xx response. The caller must check that the right service responded.

    Raises:
        NotDelivered: the request was rejected or redirected, or got no response.

    """
    with _Session() as session:
        try:
            response = session.request(
                method,
                url,
                headers=dict(headers or {}),
                params=dict(query or {}),
                data=None if text is None else text.encode(),
                json=json,
                auth=lambda prepared_request: prepared_request,  # stops ~/.netrc from replacing the token
                timeout=ATTEMPT_TIMEOUT,
                verify=get_ca_bundle(),
                stream=True,
            )
            with response:
                body = response.raw.read(_MAX_RESPONSE_BYTES, decode_content=True)
        except requests.exceptions.InvalidHeader, UnicodeError:
            raise NotDelivered("its credential has a character that HTTP does not permit") from None
        except (requests.RequestException, urllib3.exceptions.HTTPError) as error:
            raise convert_network_error(error) from None
    response.raw = BytesIO(body)
    _check_status(response)
    return response


def _check_status(response: requests.Response) -> None:
    status = response.status_code
    message = f"the response is {status} {responses.get(status, '')}".strip()
    if response.is_redirect:
        raise NotDelivered(f"{message}, a redirect: set the redirect's target URL in the inventory")
    if status in RETRYABLE_STATUSES:
        raise Busy(message, _parse_retry_after(response))
    if status // 100 != 2:  # noqa: PLR2004 - any 2xx status
        raise Rejected(message, status, response.content)


def _parse_retry_after(response: requests.Response) -> float:
    try:
        return Retry().parse_retry_after(response.headers.get("Retry-After", "0"))
    except urllib3.exceptions.InvalidHeader:
        return 0.0


class _Session(requests.Session):
    def get_redirect_target(self, resp: requests.Response) -> str | None:
        """Follow only redirects that keep the method and TLS. After 301, 302 or 303, a POST becomes a GET."""
        target = super().get_redirect_target(resp)
        if target is None or resp.status_code not in {307, 308}:
            return None
        if urlsplit(urljoin(resp.url, target)).scheme not in {"https", urlsplit(resp.url).scheme}:
            return None
        load_body(resp, _MAX_RESPONSE_BYTES)  # requests would read all of it before it follows the redirect
        return target
