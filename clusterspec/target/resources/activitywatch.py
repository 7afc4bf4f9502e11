"""Creates temporary ActivityWatch buckets for scenarios."""

from collections.abc import Callable, Iterable
from datetime import UTC, datetime
from http import HTTPStatus
from typing import Any

from clusterspec.probes.oidc.walk import LoginSession, Page
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.vantage import Vantage
from clusterspec.target.resources import web
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.run import RunIdentity


class Buckets(NamedResourceFactory[tuple[str, Page | NetworkFailure]]):
    """Creates buckets as a signed-in user, and deletes them through ActivityWatch's localhost port.

    The `place` callback returns where ActivityWatch currently listens: a vantage point and a port on its localhost.
    """

    gone = "ActivityWatch has deleted the scenario's bucket"

    def __init__(self, place: Callable[[], tuple[Vantage, int]], run: RunIdentity) -> None:
        super().__init__(run)
        self._locate_api = place

    def make(self, user: LoginSession, host: str, text: str) -> tuple[str, Page | NetworkFailure]:
        """Store an event in a new bucket. Return the URL of the bucket's events and the last response.

        `user` is the HTTP session of a signed-in user.
        """
        bucket = f"https://{host}/api/0/buckets/{self._note(self.run.new_name())}"
        page = user.post_json(
            bucket, {"client": "clusterspec", "type": "clusterspec", "hostname": "clusterspec"}
        )
        if isinstance(page, Page) and page.status == HTTPStatus.OK:
            event = {"timestamp": datetime.now(UTC).isoformat(), "duration": 1, "data": {"text": text}}
            page = user.post_json(f"{bucket}/events", event)
        return f"{bucket}/events", page

    def _found(self) -> Iterable[str]:
        """List the names of all buckets."""
        return self._call_api("GET", "") or ()

    def _take_away(self, name: str) -> None:
        """Delete a bucket."""
        self._call_api("DELETE", f"{name}?force=1")

    def _call_api(self, method: str, path: str) -> Any:
        vantage, port = self._locate_api()
        status, body = web.request_json(
            vantage, method, f"http://localhost:{port}/api/0/buckets/{path}", None, {}, timeout=10.0
        )
        if status not in {HTTPStatus.OK, HTTPStatus.NOT_FOUND}:
            raise CannotObserve("the buckets of ActivityWatch", vantage.name, f"HTTP {status}")
        return body
