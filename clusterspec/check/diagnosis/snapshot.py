"""Takes snapshots of the platform after a failure: one frozen dataclass of probe results per category.

Each category is a module in `diagnosis.chapters` with an ``Observations`` dataclass and a ``COLLECTORS`` mapping from
field names to functions that take a `Context`. Every field has the type ``T | Unavailable``; a collector that raises
an exception yields ``Unavailable``. Collectors are read-only, and their results contain no secrets.
"""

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
from typing import Any, cast

from clusterspec.check.diagnosis import chapters
from clusterspec.probes import deadlines, kubernetes
from clusterspec.probes.cluster.kubeobjects import Workload
from clusterspec.probes.cluster.list_cache import ListCache
from clusterspec.probes.describe import describe
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nodes.supervised import NodeService
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import StrictInventory

SNAPSHOT_TIMEOUT_SECONDS = 30.0
"""Time limit for all snapshots together, in seconds."""
REQUEST_TIMEOUT_SECONDS = 3.0
"""Time limit of one request, in seconds."""
API_TIMEOUT_SECONDS = 10.0
"""API request timeout in seconds. On a busy machine, long lists exceed ``REQUEST_TIMEOUT_SECONDS``."""
NODE_TIMEOUT_SECONDS = 12.0
"""Time limit of one command on a node or in a pod, in seconds; it includes `kubectl exec` on a busy machine."""
_WORKER_COUNT = 24
_TIMEOUT_PREFIX = "it took more than"
_CACHED_KINDS = ("daemonsets", "deployments", "ingresses", "nodes", "pods", "statefulsets")
"""Kinds that at least one category lists in full. Other requests for them are served from that cached list."""
_ENDPOINT_BY_FIELD = {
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
"""Maps (category, field) to the endpoint that the field's collector connects to.

The collector is skipped if the inventory lists that endpoint as unreachable (``out_of_reach.places``), because the
connection would fail on a healthy cluster too.
"""


@dataclass(frozen=True, slots=True)
class Unavailable:
    """A value that could not be observed. `because` gives the reason."""

    because: str

    def __str__(self) -> str:
        return f"unseen: {self.because}"


UNRECORDED = Unavailable("it was not recorded")
"""The value of a field that an older record does not have."""


def value_or[T](value: T | Unavailable | None, otherwise: T) -> T:
    """Return the value of a snapshot's field, or `otherwise` if it was not observed."""
    return otherwise if value is None or isinstance(value, Unavailable) else value


class QueryCache:
    """A thread-safe cache that runs each query only once per snapshot."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._futures: dict[Hashable, Future[Any]] = {}

    def __call__[T](self, key: Hashable, ask: Callable[[], T]) -> T:
        """Return the result, or raise the exception, of the first call with this key."""
        with self._lock:
            future = self._futures.get(key)
            is_first_call = future is None
            if future is None:
                future = self._futures[key] = Future()
        if is_first_call:
            try:
                future.set_result(ask())
            except Exception as error:  # noqa: BLE001 - raised again for every caller
                future.set_exception(error)
        return cast("T", future.result())


class _CachingApi(Api):
    """An API client for one snapshot. It lists each kind once and sends every other GET request once."""

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._once, self._cache = QueryCache(), ListCache(only=_CACHED_KINDS)

    def request(self, method: str, path: str, *, what: str, **options: Any) -> Any:
        send = partial(super().request, method, path, what=what, **options)
        return self._once((path, str(options)), send) if method == "GET" else send()


@dataclass(frozen=True, slots=True)
class Context:
    """Gives collectors access to the platform.

    Attributes:
        vantages: The vantage points by inventory name. Another vantage point may substitute for "internet".
        in_pod: Returns the vantage point inside a pod, given the pod's namespace and name.
        on_node: Returns the vantage point on a node, given the node's name.
        programs: Returns the system services of each host. None if the cluster provider does not supervise them.
        administration: Sends a GET request to the identity provider's admin API. The path is relative to the realm,
            or absolute (`/admin/...`). None if the inventory has no identity provider.
        once: The cache through which collectors share query results.

    """

    inventory: StrictInventory
    kubeconfig: Path
    vantages: Mapping[str, Vantage]
    in_pod: Callable[[str, str], Vantage]
    on_node: Callable[[str], Vantage]
    programs: Callable[[], Mapping[str, tuple[NodeService, ...]]] | None = None
    administration: Callable[[str], Any] | None = None
    once: QueryCache = field(default_factory=QueryCache, repr=False, compare=False)

    def ask[T](self, question: Callable[[Api], T]) -> T:
        """Call a function with the API client, and cache its result for this snapshot."""
        return self.once(question, lambda: question(self.api()))

    def workloads(self, *services: str) -> tuple[Workload, ...]:
        """Return the workloads in the namespaces of these services. Raises KeyError if the inventory lacks one."""
        namespaces = {self.inventory.services[service].namespace for service in services}
        return tuple(
            workload for workload in self.ask(kubernetes.workloads) if workload.namespace in namespaces
        )

    def workloads_called(self, *names: str) -> tuple[Workload, ...]:
        """Return the workloads with one of these names, in all namespaces."""
        return tuple(workload for workload in self.ask(kubernetes.workloads) if workload.name in names)

    def require_internet_vantage(self) -> Vantage:
        """Return the vantage point on the internet, never a substitute.

        Raises `LeftOut` if the inventory does not define that vantage point.
        """
        _ = self.inventory.vantages["internet"]
        return self.vantages["internet"]

    def api(self) -> Api:
        """Return the API at its VIP, or else on the first control-plane node that responds."""
        return self.once(Context.api, self._connect_api)

    def _connect_api(self) -> Api:
        workstation = self.vantages["workstation"]
        for address in (None, *(str(node.address) for node in self.inventory.controlplanes)):
            if kubernetes.api_health(
                workstation, self.kubeconfig, address, timeout=REQUEST_TIMEOUT_SECONDS
            ).answering:
                return _CachingApi(self.kubeconfig, workstation, address=address, timeout=API_TIMEOUT_SECONDS)
        return _CachingApi(self.kubeconfig, workstation, timeout=REQUEST_TIMEOUT_SECONDS)


Collector = Callable[[Context], object]


@cache
def load_category_modules() -> Mapping[str, Any]:
    """Return the modules that define snapshot collectors, keyed by category name."""
    modules = (
        (module_info.name, importlib.import_module(f"{chapters.__name__}.{module_info.name}"))
        for module_info in pkgutil.iter_modules(chapters.__path__)
    )
    return {name: module for name, module in modules if hasattr(module, "COLLECTORS")}


def take_snapshots(context: Context) -> Mapping[str, Any]:
    """Collect the snapshot of every category within ``SNAPSHOT_TIMEOUT_SECONDS``. Never raises."""
    return _collect_snapshots(
        context,
        {name: (module.Observations, module.COLLECTORS) for name, module in load_category_modules().items()},
    )


def _collect_snapshots(
    context: Context,
    categories: Mapping[str, tuple[type[Any], Mapping[str, Collector]]],
    timeout_seconds: float = SNAPSHOT_TIMEOUT_SECONDS,
) -> Mapping[str, Any]:
    timed_out = Unavailable(f"{_TIMEOUT_PREFIX} {timeout_seconds:g} s")
    collected: dict[tuple[str, str], object] = {}
    pending: queue.SimpleQueue[tuple[tuple[str, str], Collector]] = queue.SimpleQueue()
    for category, (_, collectors) in categories.items():
        for name, collector in collectors.items():
            collected[category, name] = timed_out  # until a worker stores the result
            pending.put(((category, name), collector))

    def work() -> None:
        with contextlib.suppress(queue.Empty):
            while True:
                key, collector = pending.get_nowait()
                collected[key] = try_observe(partial(_collect_field, key, collector, context))

    # Daemon threads, because one that hangs must not keep the process alive.
    workers = [threading.Thread(target=work, name="snapshot", daemon=True) for _ in range(_WORKER_COUNT)]
    for worker in workers:
        worker.start()
    deadline = deadlines.Deadline(timeout_seconds)
    for worker in workers:
        while worker.is_alive() and deadline.remaining:
            worker.join(deadline.remaining)
    at_deadline = dict(collected)
    return {
        category: kind(**{name: at_deadline[category, name] for name in collectors})
        for category, (kind, collectors) in categories.items()
    }


def _collect_field(key: tuple[str, str], collector: Collector, context: Context) -> object:
    endpoint = _ENDPOINT_BY_FIELD.get(key)
    if endpoint and endpoint in context.inventory.out_of_reach.places:
        return Unavailable(f"out_of_reach.places lists {endpoint}")
    return collector(context)


def ran_out_of_time(snapshot: Any) -> bool:
    """Return whether the overall time limit expired before all fields of this snapshot were collected."""
    values = (getattr(snapshot, snapshot_field.name) for snapshot_field in dataclasses.fields(snapshot))
    return any(
        isinstance(value, Unavailable) and value.because.startswith(_TIMEOUT_PREFIX) for value in values
    )


def try_observe[T](probe: Callable[[], T]) -> T | Unavailable:
    """Return the observation; an exception becomes `Unavailable`."""
    try:
        return probe()
    except Exception as error:  # noqa: BLE001 - recorded as unavailable
        return Unavailable(f"{type(error).__name__}: {error}")


def format_snapshot(snapshot: Any) -> str:
    """Return a snapshot as text, with one value per line below each field."""
    return "\n".join(
        line
        for snapshot_field in dataclasses.fields(snapshot)
        for line in _format_field(snapshot_field.name, getattr(snapshot, snapshot_field.name))
    )


def _format_field(name: str, value: object) -> Iterator[str]:
    yield f"== {name.replace('_', ' ')}"
    if isinstance(value, Mapping):
        pairs = cast("Mapping[object, object]", value).items()
        yield from (f"{key}: {describe(entry)}" for key, entry in pairs)
    elif isinstance(value, tuple | frozenset):
        yield from map(str, cast("frozenset[object]", value))
    else:
        yield str(value)
