"""Takes snapshots of the platform after a failure: one frozen dataclass of probe results per category.

Each category is a module in `diagnosis.chapters` with an ``Observations`` dataclass and a ``COLLECTORS`` mapping from
field names to functions that take a `Context`. Every field has the type ``T | Unavailable``; a collector that raises
an exception yields ``Unavailable``. Collectors are read-only, and their results contain no secrets.
"""

from __future__ import annotations

import contextlib
import dataclasses
import importlib
import pkgutil
import queue
import threading
from collections.abc import Callable, Hashable, Iterator, Mapping
from concurrent.futures import Future
from dataclasses import dataclass, field
from functools import cache, partial
from pathlib import Path
from typing import Any, TypeVar, cast

from clusterspec.diagnosis import chapters
from clusterspec.inventory import Strict
from clusterspec.probes import deadlines, kubernetes
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.probes.describe import describe
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.vantage import Vantage

T = TypeVar("T")
SECONDS = 30.0
"""Time limit for all snapshots together, in seconds."""
QUICK = 3.0
"""Time limit of one request, in seconds."""
API_SECONDS = 10.0
"""Time limit of one request to the API, in seconds; on a busy machine long lists need more than ``QUICK``."""
ON_NODE = 12.0
"""Time limit of one command on a node or in a pod, in seconds; it includes `kubectl exec` on a busy machine."""
_AT_ONCE = 24
_LATE = "it took more than"
_LISTED_WHOLE = ("daemonsets", "deployments", "ingresses", "nodes", "pods", "statefulsets")
"""Kinds that at least one category lists in full. Other requests for them are served from that cached list."""
_PLACE_BY_FIELD = {
    ("control_plane", "vip"): "api-vip",
    ("control_plane", "servers"): "api-servers",
    ("control_plane", "anonymous"): "api-servers",
    ("control_plane", "members"): "etcd",
    ("nodes", "kubelets"): "kubelets",
    ("nodes", "clocks"): "node-proxy",
    ("public_path", "api"): "api-vip",
    ("public_path", "ports"): "websites",
    ("public_path", "unknown_sni"): "ingress-vip",
}
"""The entry of ``out_of_reach.places`` that each field connects to. Such connections fail on a healthy cluster too."""


@dataclass(frozen=True, slots=True)
class Unavailable:
    """A value that could not be observed."""

    because: str

    def __str__(self) -> str:
        return f"unseen: {self.because}"


UNRECORDED = Unavailable("it was not recorded")
"""The value of a field that an older record does not have."""


def value_or(value: T | Unavailable | None, otherwise: T) -> T:
    """Return the value of a snapshot's field, or `otherwise` if it was not observed."""
    return otherwise if value is None or isinstance(value, Unavailable) else value


class Once:
    """A thread-safe cache that runs each query only once per snapshot."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._answers: dict[Hashable, Future[Any]] = {}

    def __call__(self, key: Hashable, ask: Callable[[], T]) -> T:
        """Return the result, or raise the exception, of the first call with this key."""
        with self._lock:
            answer = self._answers.get(key)
            first = answer is None
            if answer is None:
                answer = self._answers[key] = Future()
        if first:
            try:
                answer.set_result(ask())
            except Exception as error:  # noqa: BLE001 - raised again for every caller
                answer.set_exception(error)
        return cast("T", answer.result())


class _CachingApi(Api):
    """An API client for one snapshot. It lists each kind once and sends every other GET request once."""

    def __init__(self, *given: Any, **named: Any) -> None:
        super().__init__(*given, **named)
        self._once, self._cache = Once(), ListCache(only=_LISTED_WHOLE)

    def request(self, method: str, path: str, *, what: str, **more: Any) -> Any:
        send = partial(super().request, method, path, what=what, **more)
        return self._once((path, str(more)), send) if method == "GET" else send()


@dataclass(frozen=True, slots=True)
class Context:
    """Gives collectors access to the platform.

    vantages: the vantage points by inventory name. Another vantage point may substitute for "internet".
    in_pod: returns the vantage point inside a pod, given its namespace and name.
    on_node: returns the vantage point on a node, given its name.
    programs: returns the supervised services of each host; None if the provider does not supervise them.
    administration: sends a GET to the identity provider's admin API. The path is relative to the realm, or absolute
    (`/admin/...`). None if the inventory has no identity provider.
    """

    inventory: Strict
    kubeconfig: Path
    vantages: Mapping[str, Vantage]
    in_pod: Callable[[str, str], Vantage]
    on_node: Callable[[str], Vantage]
    programs: Callable[[], Mapping[str, tuple[NodeService, ...]]] | None = None
    administration: Callable[[str], Any] | None = None
    once: Once = field(default_factory=Once, repr=False, compare=False)

    def ask(self, question: Callable[[Api], T]) -> T:
        """Call a function with the API client, and cache its result for this snapshot."""
        return self.once(question, lambda: question(self.api()))

    def workloads(self, *services: str) -> tuple[Workload, ...]:
        """Return the workloads in the namespaces of these services. Raises KeyError if the inventory lacks one."""
        spaces = {self.inventory.services[each].namespace for each in services}
        return tuple(each for each in self.ask(kubernetes.workloads) if each.namespace in spaces)

    def workloads_called(self, *names: str) -> tuple[Workload, ...]:
        """Return the workloads with one of these names, in all namespaces."""
        return tuple(each for each in self.ask(kubernetes.workloads) if each.name in names)

    def stranger(self) -> Vantage:
        """Return the real internet vantage point. Raises LeftOut if the inventory has only a substitute."""
        _ = self.inventory.vantages["internet"]
        return self.vantages["internet"]

    def api(self) -> Api:
        """Return the API at its VIP, or else on the first control-plane node that answers."""
        return self.once(Context.api, self._api)

    def _api(self) -> Api:
        workstation = self.vantages["workstation"]
        for place in (None, *(str(each.address) for each in self.inventory.controlplanes)):
            if kubernetes.api_health(workstation, self.kubeconfig, place, timeout=QUICK).answering:
                return _CachingApi(self.kubeconfig, workstation, address=place, timeout=API_SECONDS)
        return _CachingApi(self.kubeconfig, workstation, timeout=QUICK)


Collector = Callable[[Context], object]


@cache
def places() -> Mapping[str, Any]:
    """Return the modules that define snapshot collectors, keyed by category name."""
    found = (
        (each.name, importlib.import_module(f"{chapters.__name__}.{each.name}"))
        for each in pkgutil.iter_modules(chapters.__path__)
    )
    return {name: module for name, module in found if hasattr(module, "COLLECTORS")}


def snapshots(context: Context) -> Mapping[str, Any]:
    """Collect the snapshot of every category within ``SECONDS``. Never raises."""
    return _snapshots(
        context, {name: (each.Observations, each.COLLECTORS) for name, each in places().items()}
    )


def _snapshots(
    context: Context, wanted: Mapping[str, tuple[type[Any], Mapping[str, Collector]]], within: float = SECONDS
) -> Mapping[str, Any]:
    late = Unavailable(f"{_LATE} {within:g} s")
    values = {(chapter, name): late for chapter, (_, collectors) in wanted.items() for name in collectors}
    found: dict[tuple[str, str], object] = {**values}
    asked: queue.SimpleQueue[tuple[tuple[str, str], Collector]] = queue.SimpleQueue()
    for chapter, name in values:
        asked.put(((chapter, name), wanted[chapter][1][name]))

    def work() -> None:
        with contextlib.suppress(queue.Empty):
            while True:
                place, collector = asked.get_nowait()
                found[place] = tried(partial(_collect_field, place, collector, context))

    # Daemon threads, because one that hangs must not keep the process alive.
    workers = [threading.Thread(target=work, name="snapshot", daemon=True) for _ in range(_AT_ONCE)]
    for worker in workers:
        worker.start()
    deadline = deadlines.Deadline(within)
    for worker in workers:
        while worker.is_alive() and deadline.remaining:
            worker.join(deadline.remaining)
    now = dict(found)
    return {
        chapter: kind(**{name: now[chapter, name] for name in collectors})
        for chapter, (kind, collectors) in wanted.items()
    }


def _collect_field(key: tuple[str, str], collector: Collector, context: Context) -> object:
    place = _PLACE_BY_FIELD.get(key)
    if place and place in context.inventory.out_of_reach.places:
        return Unavailable(f"out_of_reach.places lists {place}")
    return collector(context)


def ran_out_of_time(snapshot: Any) -> bool:
    """Return whether the overall time limit expired before all fields of this snapshot were collected."""
    values = (getattr(snapshot, each.name) for each in dataclasses.fields(snapshot))
    return any(isinstance(each, Unavailable) and each.because.startswith(_LATE) for each in values)


def tried(ask: Callable[[], T]) -> T | Unavailable:
    """Return the observation; an exception becomes `Unavailable`."""
    try:
        return ask()
    except Exception as error:  # noqa: BLE001 - recorded as unavailable
        return Unavailable(f"{type(error).__name__}: {error}")


def described(snapshot: Any) -> str:
    """Return a snapshot as text, with one value per line below each field."""
    return "\n".join(
        line
        for each in dataclasses.fields(snapshot)
        for line in _lines(each.name, getattr(snapshot, each.name))
    )


def _lines(name: str, value: object) -> Iterator[str]:
    yield f"== {name.replace('_', ' ')}"
    if isinstance(value, Mapping):
        pairs = cast("Mapping[object, object]", value).items()
        yield from (f"{key}: {describe(one)}" for key, one in pairs)
    elif isinstance(value, tuple | frozenset):
        yield from map(str, cast("frozenset[object]", value))
    else:
        yield str(value)
