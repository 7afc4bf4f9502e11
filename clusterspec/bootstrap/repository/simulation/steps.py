"""The graph of a bootstrap: a step happens once each of its needs is met by at least one other step.

The steps of a ``Stage`` are ``started``, ``applied`` and ``ready``. Those of each object in it (a ``Member``) are
``exists``, ``installed`` and ``ready``. Steps that can never happen indicate a deadlock.

For example, ``apps`` has ``dependsOn: [infra]``, so its ``started`` step needs the ``ready`` step of ``infra``. If
``infra`` waits for a Deployment whose Secret is applied by ``apps``, neither step ever happens.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property
from typing import NamedTuple

from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject

CRD = "CustomResourceDefinition"
OPERATOR = "Operator"
"""The kind of a target that is the running controller of an API group."""


class Target(NamedTuple):
    """Something that an object needs. For CRDs, ``name`` is the API group, and ``namespace`` the kind or empty."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        if self.kind in (CRD, OPERATOR):
            return f"the {'CRDs' if self.kind == CRD else 'operator'} of {self.name}"
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"


@dataclass(frozen=True, slots=True)
class Reference:
    """A reference to another object. ``certain`` is false if the referring object may be ready without it."""

    target: Target
    place: FileLocation
    certain: bool = True


class Link(Enum):
    """The reason for a need."""

    SEQUENCE = auto()  # the previous step of the same object, or the previous sync wave
    DEPENDS_ON = auto()  # a dependsOn entry
    APPLIED_BY = auto()  # an object exists once its stage applies it
    WAITS_FOR = auto()  # a stage or Application waits for one of its objects
    HEALTH_CHECK = auto()  # a healthChecks entry
    ADMISSION = auto()  # a CRD or Namespace, without which the API server rejects an object
    REFERENCE = auto()  # an object uses another, such as a Secret


@dataclass(eq=False, slots=True)
class Step:
    """An event such as "applied" or "Ready". ``subject`` names the object to which it happens."""

    subject: str
    stage: Stage | None = field(default=None, repr=False)
    needs: list[Need] = field(default_factory=list["Need"], repr=False)


@dataclass(frozen=True, eq=False, slots=True)
class Need:
    """A condition of a step.

    Attributes:
        options: The steps that meet the condition. One is enough.
        text: The condition as a sentence, or "" if a chain need not show it.
        member: The object that causes the condition.
        certain: False if the object may also work without the target.
        assumed: Whether a script or guide seems to create the target first.
    """

    link: Link
    options: tuple[Step, ...]
    text: str = ""
    place: FileLocation | None = None
    member: Member | None = None
    target: Target | None = None
    certain: bool = True
    assumed: bool = False


@dataclass(frozen=True, eq=False, slots=True)
class Use:
    """A reference with everything that may satisfy it, whether or not it can block.

    Attributes:
        providers: The objects that are known to create the target.
        possible: The further steps that may create it, such as unread input.
        exists_before: Whether the target is assumed to exist before the controller starts.
    """

    user: Member | Stage
    reference: Reference
    providers: tuple[Member, ...]
    possible: tuple[Step, ...]
    exists_before: bool


class Stage:
    """Objects that are applied together: a Flux Kustomization, or one sync wave of an Application.

    Attributes:
        object: The Kustomization, Application or ApplicationSet.
        application: The step at which Argo CD starts the sync that includes this wave; None for Flux.
        wave: The Argo CD phase and wave number.
        waits: Whether the stage is ready only after all its objects are.
        parent: The stage that applies ``object``.
        destination: The cluster that receives the objects, or "" for the controller's own.
    """

    def __init__(self, name: str, obj: RenderedObject, *, waits: bool, destination: str = "") -> None:
        self.name, self.object, self.waits, self.destination = name, obj, waits, destination
        self.application: Step | None = None
        self.wave: tuple[str, int] = ("Sync", 0)
        self.parent: Stage | None = None
        self.members: list[Member] = []
        self.pending_uses: list[Callable[[], Use]] = []
        self.started = Step(name, self)
        self.applied = Step(name, self, [after(self.started)])
        self.ready = Step(name, self, [after(self.applied)])

    @cached_property
    def uses(self) -> list[Use]:
        """The references of this stage and its objects. The search of scripts for them is slow, so it is deferred."""
        return [build() for build in self.pending_uses]

    @property
    def is_flux(self) -> bool:
        """Whether this is a Kustomization, which applies nothing if the dry run rejects one of its objects."""
        return self.application is None

    def get_apply_step(self, obj: RenderedObject) -> Step:
        """Return the step that creates an object. Flux applies CRDs, Namespaces and classes before that dry run."""
        is_early = obj.kind in (
            CRD,
            "Namespace",
            "IngressClass",
            "PriorityClass",
            "RuntimeClass",
            "StorageClass",
        )
        return self.started if is_early else self.applied


class Member:
    """An object, or a Helm release, in a stage.

    Attributes:
        releases: The release that the object installs, followed by the remote dependencies of its chart.
        installed: The step at which a chart's objects exist, or a PVC can be provisioned.
        written: The step at which its operator has created its Secret. Flux may count it as ready without an operator.
    """

    def __init__(
        self, stage: Stage, obj: RenderedObject, releases: tuple[HelmRelease, ...] = (), name: str = ""
    ) -> None:
        self.stage, self.object, self.releases, self.name = stage, obj, releases, name or str(obj)
        text = f"{self.name} is applied by {stage.name}"
        placement = Need(Link.APPLIED_BY, (stage.get_apply_step(obj),), text, obj.at("kind"), self)
        self.exists = Step(self.name, stage, [placement])
        self.installed = Step(self.name, stage, [after(self.exists)])
        self.ready = Step(self.name, stage, [after(self.installed)])
        self.written = Step(self.name, stage, [after(self.ready)])
        stage.members.append(self)


Needs = Mapping[Step, tuple[Need, ...]]
"""A graph. Every option of a need is also a key."""


def after(step: Step) -> Need:
    """Return the need for a preceding step."""
    return Need(Link.SEQUENCE, (step,))


def collect_needs(stages: Iterable[Stage]) -> dict[Step, tuple[Need, ...]]:
    """Return the graph of these stages, their objects and everything that they need."""
    graph: dict[Step, tuple[Need, ...]] = {}
    steps = [step for stage in stages for step in (stage.ready, *(member.ready for member in stage.members))]
    for step in steps:  # The list grows during the loop.
        if step not in graph:
            graph[step] = tuple(step.needs)
            steps.extend(option for need in step.needs for option in need.options)
    return graph


def find_blocked(graph: Needs) -> set[Step]:
    """Start from an empty cluster, take every step whose needs are met, and return the steps that remain."""
    unmet = {step: len(needs) for step, needs in graph.items()}
    waiting: dict[Step, list[tuple[Step, int]]] = defaultdict(list)
    for step, needs in graph.items():
        for index, need in enumerate(needs):
            for option in need.options:
                waiting[option].append((step, index))
    met: set[tuple[Step, int]] = set()
    pending = [step for step, count in unmet.items() if not count]
    while pending:
        for entry in waiting.get(pending.pop(), ()):
            if entry not in met:
                met.add(entry)
                unmet[entry[0]] -= 1
                if not unmet[entry[0]]:
                    pending.append(entry[0])
    return {step for step, count in unmet.items() if count}


def find_reachable(graph: Needs, start: Step, links: Iterable[Link] = Link) -> set[Step]:
    """Return ``start`` and the steps that it may wait for, directly or not, through these links."""
    followed, reached, pending = tuple(links), {start}, [start]
    while pending:
        for need in graph[pending.pop()]:
            for option in need.options if need.link in followed else ():
                if option not in reached:
                    reached.add(option)
                    pending.append(option)
    return reached
