"""A story is a test case that creates PVCs or a database in its own namespace, backs up, and changes them.

A story has no expected result: a real restore decides (see `judge`).
"""

import random
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta

from bench.restores import site as sites
from bench.restores.kubectl import Object, at, name_of, wait
from bench.restores.site import LOCAL, PREFIX, Site

FILES = ("documents/marker", "settings/marker")
"""The files that hold a PVC's marker. A restore succeeds only if both come back."""
_WORDS = ("albums", "books", "films", "letters", "maps", "music", "notes", "photos", "recipes", "scans")
_MAX_PVCS_PER_POD = 4


@dataclass(frozen=True, slots=True)
class Case:
    """A PVC or database under test. `state` describes how it was set up or changed."""

    tool: str
    state: str
    namespace: str
    name: str
    marker: str


class Story:
    """Builds a story's objects. Names and markers depend only on the seed and the story's name."""

    def __init__(self, site: Site, tool: str, name: str, seed: int) -> None:
        self.site, self.kubectl, self.tool = site, site.kubectl, tool
        self.name = f"{tool.lower()}-{name.replace('_', '-')}"
        self.namespace = f"{PREFIX}-{self.name}"
        self.random = random.Random(f"{seed} {self.name}")  # noqa: S311
        self.cases: dict[str, Case] = {}
        self._pvc_manifests: dict[str, Object] = {}
        self._unwritten: dict[str, str] = {}
        self._applications: list[tuple[str, Object]] = []

    def new_name(self) -> str:
        """Return a random name for a PVC, a database or an application."""
        return f"{self.random.choice(_WORDS)}-{self.random.getrandbits(16):04x}"

    def case(self, state: str, name: str = "") -> Case:
        """Register a case with a unique marker."""
        name = name or self.new_name()
        self.cases[name] = Case(self.tool, state, self.namespace, name, self._marker())
        return self.cases[name]

    def _marker(self) -> str:
        return f"{self.random.getrandbits(64):016x}"

    def declare_pvc(
        self, state: str, *, name: str = "", storage_class: str = LOCAL, then: str = "", **metadata: Object
    ) -> str:
        """Declare a PVC and return its name. `then` is a command to run in it after writing the marker."""
        name = self.case(state, name).name
        self._pvc_manifests[name], self._unwritten[name] = (
            sites.build_pvc(name, storage_class, metadata),
            then,
        )
        return name

    def declare_ordinary_pvcs(self, count: int) -> Iterator[list[str]]:
        """Declare `count` ordinary PVCs, and yield them in groups, one per application."""
        while count:
            group_size = self.random.randint(min(2, count), min(_MAX_PVCS_PER_POD, count))
            count -= group_size
            yield [self.declare_pvc("ordinary") for _ in range(group_size)]

    def declare_deployment(
        self,
        pvcs: Sequence[str],
        metadata: Object | None = None,
        pod: Object | None = None,
        **deployment_metadata: Object,
    ) -> str:
        """Declare a Deployment and return its name.

        metadata, pod: the pod template's metadata and spec.
        """
        name = self.new_name()
        spec = _build_workload_spec(name, metadata or {}, pod or self.site.pod(pvcs))
        item = {"kind": "Deployment", "metadata": {"name": name, **deployment_metadata}, "spec": spec}
        spec["strategy"] = {"type": "Recreate"}
        self._applications.append(("deployments", item))
        return name

    def declare_stateful_set(self, metadata: Object | None = None) -> None:
        """Declare a StatefulSet with two pods, each with the volume `data`."""
        name, pod = self.new_name(), self.site.pod([])
        pod["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
        for ordinal in range(2):
            self.declare_pvc("of a StatefulSet", name=f"data-{name}-{ordinal}")
        spec = _build_workload_spec(name, metadata or {}, pod) | {
            "replicas": 2,
            "podManagementPolicy": "Parallel",
            "volumeClaimTemplates": [sites.build_pvc("data")],
        }
        item = {"kind": "StatefulSet", "metadata": {"name": name}, "spec": spec}
        self._applications.append(("statefulsets", item))

    def start(self, *, stopped: Sequence[str] = (), pending: Sequence[str] = ()) -> None:
        """Create the declared objects. A one-off pod writes the markers, so restored pods cannot rewrite them."""
        self._write_markers()
        applications, self._applications = self._applications, []
        for resource, item in applications:
            if name_of(item) in stopped:
                item["spec"]["replicas"] = 0
            self.kubectl.create(resource, self.namespace, item)
        for resource, item in applications:
            if name_of(item) in pending:
                wait(f"{name_of(item)} has a pod", lambda item=item: self.pods(name_of(item)))
            else:
                self.settle(name_of(item), resource)

    def _write_markers(self) -> None:
        unwritten, self._unwritten = self._unwritten, {}
        lines: list[str] = []
        for name, then in unwritten.items():
            self.kubectl.create("persistentvolumeclaims", self.namespace, self._pvc_manifests[name])
            lines += (f"cd /claims/{name}", "mkdir documents settings")
            lines += (*(f"echo {self.cases[name].marker} >{file}" for file in FILES), then)
        if unwritten:
            self.site.run(self.namespace, [*unwritten], "\n".join(lines))

    def pods(self, application: str) -> list[Object]:
        """Return an application's pods."""
        return self.kubectl.list("pods", self.namespace, f"app={application}")

    def settle(self, application: str, resource: str = "deployments") -> None:
        """Wait until the workload's rollout is complete and no old pods remain."""

        def is_settled() -> bool:
            item = self.kubectl.get(resource, self.namespace, application)
            counts = {
                at(item, f"status.{key}") or 0 for key in ("replicas", "updatedReplicas", "readyReplicas")
            }
            is_seen = at(item, "status.observedGeneration") == at(item, "metadata.generation")
            return is_seen and counts == {at(item, "spec.replicas")} == {len(self.pods(application))}

        wait(f"{self.namespace}/{application} has settled", is_settled)

    def change(self, application: str, **spec: object) -> None:
        """Change a Deployment, and wait for its pods."""
        self.kubectl.patch("deployments", self.namespace, application, {"spec": spec})
        self.settle(application)

    def recreate_pvc(self, pvc: str, application: str, *, with_new_data: bool) -> None:
        """Recreate a PVC. Without new data, the expected marker remains the one on the old volume."""
        self.change(application, replicas=0)
        # A completed backup pod also blocks the PVC's deletion.
        for pod in self.kubectl.list("pods", self.namespace, "k8upjob"):
            self.kubectl.delete("pods", self.namespace, name_of(pod))
        self.site.remove("persistentvolumeclaims", self.namespace, pvc)
        if with_new_data:
            self.cases[pvc], self._unwritten[pvc] = replace(self.cases[pvc], marker=self._marker()), ""
            self._write_markers()
        else:
            self.kubectl.create("persistentvolumeclaims", self.namespace, self._pvc_manifests[pvc])
        self.change(application, replicas=1)


StoryScript = Callable[[Story], None]


def _build_workload_spec(name: str, metadata: Object, pod: Object) -> Object:
    labels = {"app": name, **metadata.get("labels", {})}
    template = {"metadata": {**metadata, "labels": labels}, "spec": pod}
    return {"replicas": 1, "selector": {"matchLabels": {"app": name}}, "template": template}


def daily_schedule() -> str:
    """Return a daily schedule that does not come due during a run."""
    return f"0 {(datetime.now(UTC) + timedelta(hours=12)).hour} * * *"
