"""Sends requests to the services that watch over nights. No error contains an address, which may be a secret."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any

import requests
from requests.adapters import HTTPAdapter
from urllib3.util import Retry

from clusterspec.inventory.problem import Problem

SECONDS = 10.0
"""The maximum time for one attempt."""
AGAIN = Retry(total=3, backoff_factor=1.0, status_forcelist=(429, 502, 503, 504), raise_on_status=False)


class NotDelivered(Exception):
    """A channel did not accept a message; the text says why."""


def tried(channel: str, send: Callable[[], object]) -> Iterator[str]:
    """Yield why a channel failed, if it did."""
    try:
        send()
    except NotDelivered as why:
        yield f"The {channel} failed: {why}."
    except Problem as problem:
        yield f"The {channel} failed: {problem.says}."
    except OSError as error:
        yield f"The {channel} could not be written: {error.strerror or type(error).__name__}."


def request(
    method: str,
    url: str,
    *,
    headers: Mapping[str, str] | None = None,
    query: Mapping[str, str] | None = None,
    text: str | None = None,
    json: Any = None,
) -> requests.Response:
    """Return the answer to a request that the server accepted. Failed connections are tried again.

    Raises:
        NotDelivered: it was refused, or there was no answer.

    """
    with requests.Session() as session:
        for scheme in ("http://", "https://"):
            session.mount(scheme, HTTPAdapter(max_retries=AGAIN))
        try:
            answer = session.request(
                method,
                url,
                headers=dict(headers or {}),
                params=dict(query or {}),
                data=None if text is None else text.encode(),
                json=json,
                timeout=SECONDS,
            )
        except requests.RequestException as error:
            raise NotDelivered(f"no answer ({type(error).__name__})") from None
    if not answer.ok:
        raise NotDelivered(f"the answer is {answer.status_code} {answer.reason}")
    return answer
