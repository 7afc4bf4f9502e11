"""Cache one list per kind, so that all readers see the same snapshot of the cluster.

Objects are cached unredacted and only in memory. Secrets are never cached, and a request for Secrets is never widened
to more namespaces.
"""

from __future__ import annotations

import json
import re
import threading
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping

from clusterspec.jsonobjects import JsonObject
from clusterspec.kube import selectors
from clusterspec.kube.fields import namespace_of
from clusterspec.probes.outcomes import CannotObserve

COLLECTION = re.compile(
    r"(?P<group>/api/v1|/apis/[^/]+/[^/]+)(?:/namespaces/(?P<namespace>[^/]+))?/(?P<plural>[^/]+)"
)


class ListCache:
    """For `Api.caching`. namespace: lists are widened only to this one. only: the plurals to keep, if not all."""

    def __init__(self, namespace: str = "", only: Collection[str] = ()) -> None:
        self._namespace, self._only = namespace, only
        self._lists: dict[str, list[JsonObject] | CannotObserve] = {}
        self._path_locks = defaultdict[str, threading.Lock](threading.Lock)
        self._lock = threading.Lock()

    def answer(
        self, path: str, query: Mapping[str, str], whole: Callable[[str], list[JsonObject]], *, metadata: bool
    ) -> list[JsonObject] | None:
        """Return copies of the objects that a request selects; None if the server must be asked.

        whole: lists a collection without a selector. If it raises CannotObserve, the error is cached too.
        """
        match = COLLECTION.fullmatch(path)
        is_selected = selectors.compile_query(query.get("labelSelector", ""), query.get("fieldSelector", ""))
        if not match or not is_selected or query.keys() - {"labelSelector", "fieldSelector"}:
            return None
        namespace, plural = match["namespace"], match["plural"]
        if plural == "secrets" or (self._only and plural not in self._only):
            return None
        cache_path = f"{match['group']}/{plural}" if namespace and not self._namespace else path
        cached = self._get_or_load(cache_path, whole)
        if isinstance(cached, CannotObserve):
            # A role may permit one namespace, or one name.
            if cached.because.startswith("forbidden") and (cache_path != path or query.get("fieldSelector")):
                return None
            raise CannotObserve(cached.what, cached.vantage, cached.because)
        items = (item for item in cached if namespace in {None, namespace_of(item)} and is_selected(item))
        return json.loads(
            json.dumps([{"metadata": item["metadata"]} if metadata else item for item in items])
        )

    def _get_or_load(
        self, path: str, whole: Callable[[str], list[JsonObject]]
    ) -> list[JsonObject] | CannotObserve:
        with self._lock:
            path_lock = self._path_locks[path]
        with path_lock:
            if path not in self._lists:
                try:
                    self._lists[path] = whole(path)
                except CannotObserve as error:
                    self._lists[path] = error
            return self._lists[path]
