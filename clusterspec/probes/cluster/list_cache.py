"""Caches Kubernetes list responses, so that all readers see the same snapshot of the cluster.

The first request for a kind lists all of its objects. Namespaces and selectors are then applied locally. Objects are
cached unredacted and only in memory. Requests for Secrets bypass the cache, so no more Secrets are read than were
requested.
"""

import json
import re
import threading
from collections import defaultdict
from collections.abc import Callable, Collection, Mapping

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.core.kube import selectors
from clusterspec.core.kube.fields import namespace_of
from clusterspec.probes.outcomes import CannotObserve

LIST_PATH_PATTERN = re.compile(
    r"(?P<group>/api/v1|/apis/[^/]+/[^/]+)(?:/namespaces/(?P<namespace>[^/]+))?/(?P<plural>[^/]+)"
)


class ListCache:
    """A cache of object lists, to be passed to `Api.caching`.

    If `namespace` is set, a request for one namespace loads only that namespace, instead of the whole cluster. If
    `only` is not empty, only the resources with those plural names are cached.
    """

    def __init__(self, namespace: str = "", only: Collection[str] = ()) -> None:
        self._namespace, self._only = namespace, only
        self._lists: dict[str, list[JsonObject] | CannotObserve] = {}
        self._path_locks = defaultdict[str, threading.Lock](threading.Lock)
        self._lock = threading.Lock()

    def answer(
        self, path: str, query: Mapping[str, str], whole: Callable[[str], list[JsonObject]], *, metadata: bool
    ) -> list[JsonObject] | None:
        """Return copies of the objects that a list request selects, or None if the cache cannot serve it.

        On a cache miss, `whole` is called with a collection path and must return all objects there. If it raises
        CannotObserve, the error is cached too. If `metadata` is true, only each object's metadata is returned.
        """
        match = LIST_PATH_PATTERN.fullmatch(path)
        is_selected = selectors.compile_query(query.get("labelSelector", ""), query.get("fieldSelector", ""))
        if not match or not is_selected or query.keys() - {"labelSelector", "fieldSelector"}:
            return None
        namespace, plural = match["namespace"], match["plural"]
        if plural == "secrets" or (self._only and plural not in self._only):
            return None
        cache_path = f"{match['group']}/{plural}" if namespace and not self._namespace else path
        cached = self._get_or_load(cache_path, whole)
        if isinstance(cached, CannotObserve):
            # RBAC may still allow the original request, which is limited to one namespace or name.
            if cached.because.startswith("forbidden") and (cache_path != path or query.get("fieldSelector")):
                return None
            raise CannotObserve(cached.what, cached.vantage, cached.because)
        items = (item for item in cached if namespace in {None, namespace_of(item)} and is_selected(item))
        return json.loads(
            json.dumps([{"metadata": item["metadata"]} if metadata else item for item in items])
        )

    def _get_or_load(
        self, path: str, list_all: Callable[[str], list[JsonObject]]
    ) -> list[JsonObject] | CannotObserve:
        with self._lock:
            path_lock = self._path_locks[path]
        with path_lock:
            if path not in self._lists:
                try:
                    self._lists[path] = list_all(path)
                except CannotObserve as error:
                    self._lists[path] = error
            return self._lists[path]
