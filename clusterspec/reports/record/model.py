"""The record of one run: the schema of ``run.json`` (version 1).

Units and formats in this module:

* times are ISO 8601 in UTC, ``2025-12-10T21:04:11.250Z``; ``""`` if unknown;
* durations are seconds (float);
* tags have no leading ``@``;
* ``vantage`` names the network location that a request was sent from, such as ``"the public internet"``, or is ``""``.

The record holds observations, not conclusions: a scenario tagged ``planned`` whose steps pass is recorded as
``pass``, and ``reports.evaluation.run_evaluation`` decides what that means.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import Any

from clusterspec.core.findings.slugs import format_reason

SCHEMA = 1
CHECK = "check"
"""The `Run.kind` of ``clusterspec check``."""

HEALTH = "-m health"
"""The `Run.selection` of a check that has read only objects."""

NOT_REACHED = "The run ended before this scenario was reached."
UNFINISHED = "The run ended while this scenario was running."
"""The reasons of the placeholders that a scenario has until it finishes."""

Fact = str | int | float


class Verdict(Enum):
    """The verdict of a scenario or a step. Only ``PASS`` is green (a success); a red verdict fails the run.

    ``UNKNOWN`` is the zero value: a verdict that is missing or cannot be read is unknown, and red.
    """

    UNKNOWN = "unknown"
    """No observation was possible (the API is down, access denied), or the suite's own code failed. Red."""
    PASS = "pass"  # noqa: S105 - a verdict, not a password
    FAIL = "fail"
    """The observation contradicts the specification. Red."""
    NOT_RUN = "not-run"
    """A prerequisite is missing: a bootstrap unit did not become ready, or the run ended early. Red."""
    PLANNED = "planned"
    """An item of the roadmap that is not built yet. Neither green nor red."""
    UNSUPPORTED = "unsupported"
    """The target lacks a capability that the scenario needs. Neither green nor red."""

    __hash__ = (
        object.__hash__
    )  # Enum's own is written in Python, and a history hashes many thousands of verdicts

    @classmethod
    def _missing_(cls, value: object) -> Verdict:  # noqa: ARG003 - enum's own signature
        return cls.UNKNOWN

    @property
    def red(self) -> bool:
        """Whether this verdict fails the run."""
        return self in RED

    @property
    def colour(self) -> str:
        """The word for a run with this verdict: "green", "red" or "unknown"."""
        return {Verdict.PASS: "green", Verdict.FAIL: "red"}.get(self, "unknown")


RED = frozenset({Verdict.UNKNOWN, Verdict.FAIL, Verdict.NOT_RUN})
VERDICT_BY_COLOUR = {"green": Verdict.PASS, "red": Verdict.FAIL, "unknown": Verdict.UNKNOWN}


@dataclass(frozen=True, slots=True)
class Observation:
    """A value that a scenario observed.

    Attributes:
        value: The observed value as text of any length.
        fact: The same value as JSON data, or None.
        waited: The seconds until the value was observed, or 0 if the scenario did not wait for it.
        within: The timeout of that wait in seconds, or 0.

    """

    what: str
    value: str
    vantage: str = ""
    at: str = ""
    fact: Any = None
    waited: float = 0.0
    within: float = 0.0


@dataclass(frozen=True, slots=True)
class Attachment:
    """Evidence longer than a line. Create one with ``reports.record.attachments.AttachmentWriter.attach``.

    Either ``text`` or ``path`` holds the content; neither if it was withheld, and then ``note`` says why.
    ``path`` is relative to the run's folder. ``size`` is in bytes, before truncation.
    """

    name: str
    media_type: str = "text/plain"
    text: str = ""
    path: str = ""
    size: int = 0
    note: str = ""


@dataclass(frozen=True, slots=True)
class Violation:
    """A place in the user's repository that violates a rule, or where the rule cannot be checked.

    ``file`` is relative to the repository. ``level`` is ``violation`` or ``unknown``. ``waived`` is the reason given
    in its waiver, or ``""``. ``aspect`` names the violated requirement if the rule has several.

    ``found`` describes what the file contains, and ``would_satisfy`` what the rule expects instead.
    """

    rule: str
    file: str
    line: int = 1
    object: str = ""
    found: str = ""
    would_satisfy: str = ""
    level: str = "unknown"
    waived: str = ""
    aspect: str = ""


@dataclass(frozen=True, slots=True)
class Hop:
    """One object on the dependency path that leads from a user's request to the cause of a failure.

    ``state`` is ``ok``, ``broken``, ``affected`` or ``unknown``. For a workload, ``ready`` is the number of ready
    pods and ``reason`` is the reason of its finding; ``detail`` has both as text.
    """

    name: str
    state: str = "unknown"
    detail: str = ""
    ready: int | None = field(default=None, compare=False)
    reason: str = field(default="", compare=False)


@dataclass(frozen=True, slots=True)
class Cause:
    """A finding as it is stored (`reports.record.causes`): an object, the reason why it fails, and the evidence.

    Attributes:
        object: The broken object, as ``Kind namespace/name`` or ``Kind name``.
        message: The error, in the words of the product that reported it.
        evidence: Quotations from the product that support the finding.
        suspect: True if no observation confirms that this finding causes the failure.
        slug: The identifier of the matching known issue, if any.
        change: The commit or edit that came just before the failure.
        affects: What users cannot use as a result, such as hostnames.
        path: The chain of dependencies from what is affected to the broken object.

    """

    object: str
    reason: str
    message: str = ""
    remediation: str = ""
    evidence: tuple[str, ...] = ()
    suspect: bool = False
    slug: str = ""
    change: str = ""
    affects: tuple[str, ...] = ()
    path: tuple[Hop, ...] = ()
    warning: bool = False
    """Whether the finding is based only on a log or a heuristic."""
    latent: bool = False
    """Whether the finding is harmless until the next restart, renewal or drain."""
    since: str = ""
    effects: tuple[str, ...] = ()
    """The other objects that fail as a result."""
    accepted: str = ""
    """The reason and expiry of the matching ``[[accepted]]`` entry."""
    commit: str = ""
    """The full hash of the commit that made ``change``, if known."""
    revert: str = ""
    """The command that reverts ``change``."""
    rule: str = ""
    """The rule's name, if ``reason`` is a reason reported by the product or the slug of a known issue."""
    symptom: str = ""
    """How the traced request failed: ``tls``, ``http``, ``timeout`` or ``dns``."""
    hosts: tuple[str, ...] = ()
    """The websites that the finding is limited to, whether or not they are down."""
    blamed: bool = False
    """Whether this is only the failed step's own observation, with no confirmed root cause."""

    @property
    def name(self) -> str:
        """The name under which ``Scenario.causes`` lists this cause."""
        return self.slug or self.reason

    @property
    def statement(self) -> str:
        """Object, reason and message in one line."""
        reason = format_reason(self.reason)
        return ": ".join(filter(None, (self.object, reason, self.message.partition("\n")[0])))

    @property
    def headline(self) -> str:
        """The statement, which begins with "Suspect" unless it is confirmed."""
        return f"Suspect: {self.statement}" if self.suspect else self.statement


@dataclass(frozen=True, slots=True)
class Step:
    """One Given, When or Then. ``expected`` and ``observed`` are short; ``error`` is the whole message.

    A step that was not reached has the verdict ``NOT_RUN``. ``fact`` is the last observation of a wait that
    failed.
    """

    keyword: str
    text: str
    verdict: Verdict = Verdict.UNKNOWN
    vantage: str = ""
    seconds: float = 0.0
    error: str = ""
    expected: str = ""
    observed: str = ""
    line: int = 0
    table: tuple[tuple[str, ...], ...] = ()
    docstring: str = ""
    fact: Any = None
    observations: tuple[Observation, ...] = ()
    attachments: tuple[Attachment, ...] = ()
    blamed: Cause | None = None
    """The object that the step itself reports as broken (`findings.blame`)."""


@dataclass(frozen=True, slots=True)
class NotJudged:
    """Something that a scenario could not check. ``what`` includes the count, and ``names`` are examples."""

    count: int
    what: str
    why: str
    names: tuple[str, ...] = ()
    is_about_objects: bool = False

    def __str__(self) -> str:
        return f"{self.what}: {self.why}"


@dataclass(frozen=True, slots=True)
class Scenario:
    """One scenario, or one row of a scenario outline.

    Attributes:
        id: An identifier that is unique in the run and does not change with the scenario's wording.
        chapter: The scenario's category, such as "dns".
        incidents: The slugs of known issues that could make this scenario fail.
        causes: The names of the causes that the observations confirm, most certain first.
        root: The name of another failure's cause, if this failure is only a consequence of it.
        clean_up: The error of the scenario's clean-up, or "".
        observations: The observations that belong to no single step.
        attachments: The attachments that belong to no single step, such as evidence collected after a failure.
        node: The pytest node id.
        broken: True if the test suite's own code failed.
        rights: The RBAC permissions that the scenario's API requests needed, such as ``list pods``, ``get
            deployments.apps in *`` or, for a Secret in the inventory, ``get secrets in credentials.NAME``.

    """

    id: str
    feature: str
    name: str
    verdict: Verdict = Verdict.UNKNOWN
    reason: str = ""
    chapter: str = ""
    feature_file: str = ""
    feature_description: str = ""
    rule: str = ""
    description: str = ""
    tags: tuple[str, ...] = ()
    seconds: float = 0.0
    started: str = ""
    worker: str = ""
    line: int = 0
    steps: tuple[Step, ...] = ()
    incidents: tuple[str, ...] = ()
    causes: tuple[str, ...] = ()
    root: str = ""
    clean_up: str = ""
    observations: tuple[Observation, ...] = ()
    attachments: tuple[Attachment, ...] = ()
    findings: tuple[Violation, ...] = ()
    node: str = ""
    broken: bool = False
    rights: tuple[str, ...] = ()
    diagnosis: tuple[Cause, ...] = ()
    """The causes of the failure. ``causes`` has their slugs, or else their reasons."""
    also_broken: tuple[Cause, ...] = ()
    """Problems that existed at the same time but are unrelated to this failure."""
    warnings: tuple[Cause, ...] = ()
    """Findings that do not fail the scenario."""
    not_judged: tuple[NotJudged, ...] = ()
    accepted: tuple[Cause, ...] = ()
    """Findings that match an ``[[accepted]]`` entry."""
    matched: tuple[str, ...] = ()
    """The entries of ``Run.acceptances`` that matched a finding of this scenario."""
    tls_failed_at: tuple[str, ...] = ()
    """The hosts named by the failed step, if it failed in a TLS handshake."""
    subjects: tuple[str, ...] = ()
    """The hosts and objects that its library steps name, such as ``Host wiki.example.org``."""
    contacted: tuple[str, ...] = ()
    """The hosts, Services and workloads to which its steps sent a request or a command."""
    is_custom: bool = False
    """Whether the scenario is the user's own, and not a built-in one."""
    has_local_error: bool = False
    """Whether the scenario ended with an error on the local machine, unrelated to the cluster."""


@dataclass(frozen=True, slots=True)
class Application:
    """The state of a website or a workload, derived from cluster objects.

    ``kind`` is ``Website`` or the workload's kind. ``state`` is ``down``, ``failing``, ``warning``, ``accepted``,
    ``starting``, ``unknown``, ``idle`` or ``ok``. ``object`` and ``reason`` identify the root cause, and ``path``
    leads to it.
    """

    kind: str
    name: str
    namespace: str = ""
    state: str = "unknown"
    detail: str = ""
    object: str = ""
    reason: str = ""
    path: tuple[Hop, ...] = ()


@dataclass(frozen=True, slots=True)
class Phase:
    """One execution of a bootstrap unit. ``build`` distinguishes the builds of one run.

    ``outcome`` is ``ready``, ``unchanged``, ``failed`` or another outcome of provisioning.
    """

    layer: str
    unit: str
    started: str = ""
    seconds: float = 0.0
    outcome: str = "unknown"
    detail: str = ""
    build: str = "build"


@dataclass(frozen=True, slots=True)
class StandIn:
    """A test double in the target: its name, what it replaces, and why."""

    name: str
    stands_for: str
    why: str = ""
    kind: str = ""
    """The type of test double, or "" if unknown.

    ``build`` is another build of the same product, ``product`` a different real product, ``imitation`` a simulator,
    and ``canned`` a stub with a fixed response.
    """


@dataclass(frozen=True, slots=True)
class Incident:
    """A known issue: its symptom, cause and remediation (``cure``), and the command that reproduces it in the lab."""

    slug: str
    symptom: str = ""
    cause: str = ""
    cure: str = ""
    reproduce: str = ""


@dataclass(frozen=True, slots=True)
class Decision:
    """A rule that the repository was checked against.

    ``rule`` is its name, ``decision`` states it as a sentence, and ``incident`` is the known issue that it prevents.
    """

    rule: str
    decision: str
    rationale: str = ""
    incident: str = ""


@dataclass(frozen=True, slots=True)
class GraphNode:
    """A box of a graph. ``depth`` is its column, from 0; ``wrong`` describes a problem with it.

    ``blocked`` is true if a new cluster never gets past this box, because of a deadlock here or before it.
    """

    name: str
    depth: int = 0
    note: str = ""
    critical: bool = False
    wrong: str = ""
    blocked: bool = False


@dataclass(frozen=True, slots=True)
class Graph:
    """Dependencies. ``edges`` are (dependency, dependent); ``critical`` is the critical path.

    ``deadlocked`` are the edges that form a deadlock, and ``node_kind`` says what a box stands for.
    """

    name: str
    nodes: tuple[GraphNode, ...] = ()
    edges: tuple[tuple[str, ...], ...] = ()
    critical: tuple[str, ...] = ()
    seconds: float = 0.0
    deadlocked: tuple[tuple[str, ...], ...] = ()
    node_kind: str = "Kustomization"


@dataclass(frozen=True, slots=True)
class Pin:
    """The expected result of one scenario, from the pins file.

    Attributes:
        profile: The group of scenarios that this one belongs to, such as "conformance".
        expected: "run", "planned", "unsupported" or "known-failure"; "" if the scenario only has to be present.
        why: The reason why the scenario is unsupported, or the slug of the known issue that makes it fail.
        tiers: The scenario's tags that select a subset of the profiles, such as "smoke".

    """

    profile: str
    expected: str
    why: str = ""
    tiers: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Roles:
    """The scenario ids of a roadmap item, by how they count (see docs/roadmap.md). An id may be in several fields.

    Attributes:
        required: All of these must pass.
        either: All scenarios in at least one of these groups must pass.
        where_supported: Each must pass, unless it is unsupported and not expected to run.
        conventions: Platform-specific checks. All must pass if such checks are enabled; otherwise only those that
            ran.
        supporting: None is required, but the item fails if one fails.

    """

    required: tuple[str, ...] = ()
    either: tuple[tuple[str, ...], ...] = ()
    where_supported: tuple[str, ...] = ()
    conventions: tuple[str, ...] = ()
    supporting: tuple[str, ...] = ()

    @property
    def scenarios(self) -> tuple[str, ...]:
        """The scenarios of all roles, without duplicates."""
        alternatives = (scenario_id for alternative in self.either for scenario_id in alternative)
        optional = (*self.where_supported, *self.conventions, *self.supporting)
        return tuple(dict.fromkeys((*self.required, *alternatives, *optional)))


@dataclass(frozen=True, slots=True)
class Product:
    """A product that a roadmap names, and how a run recognizes it. docs/roadmap.md explains each field."""

    name: str
    images: tuple[str, ...] = ()
    scenarios: tuple[str, ...] = ()
    alternatives: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class RoadmapLine:
    """One item of the roadmap, the checklist of platform capabilities. ``note`` says what its scenarios do not cover.

    ``scenarios`` are the ids of all its scenarios, selected or not, and ``planned`` are the ones not built yet.
    Without ``roles``, all are required. ``parts`` names the components involved, as in `StandIn.stands_for`, or is
    None if the roadmap does not say. ``products`` are its subject. The weakest of both is what it was tested against.
    """

    section: str
    text: str
    scenarios: tuple[str, ...] = ()
    planned: tuple[str, ...] = ()
    note: str = ""
    roles: Roles | None = None
    parts: tuple[str, ...] | None = None
    products: tuple[Product, ...] = ()


@dataclass(frozen=True, slots=True)
class Roadmap:
    """The roadmap at the start of the run. ``conventions``: whether platform-specific checks are enabled."""

    title: str
    lines: tuple[RoadmapLine, ...] = ()
    conventions: bool = True
    beyond: tuple[str, ...] = ()
    """The scenarios that go beyond the roadmap, and belong to no line."""


@dataclass(frozen=True, slots=True)
class Item:
    """One thing that a command was asked to test, such as a changed object, and the evidence that it got.

    The verdict is ``not-run`` without evidence, and ``unsupported`` if the user has accepted that.
    """

    name: str
    verdict: Verdict
    evidence: str
    next_step: str = ""


@dataclass(frozen=True, slots=True)
class Entry:
    """A `reports.evaluation.digest.DigestEntry` as it is stored."""

    cause: Cause
    scenarios: tuple[str, ...] = ()
    is_new: bool = False
    subject: str = ""
    observations: tuple[str, ...] = ()
    similar: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Conclusion:
    """The verdict of a command that asks about a change, such as ``verify``, rather than whether scenarios pass.

    It replaces the verdict of the run's scenarios everywhere. The run is saved with an empty conclusion, which is
    unknown, until the command has its answer.

    Attributes:
        items: Everything that was asked for. They alone decide the verdict; the other fields explain it.
        older: The problems that the change did not cause.
        headline, place, problems, unobserved, flaws, warnings, gaps, notes, passes: As in
        `reports.evaluation.digest.Digest`.

    """

    items: tuple[Item, ...] = ()
    headline: str = "no verdict yet: the command is still running, or was killed"
    place: str = ""
    problems: tuple[Entry, ...] = ()
    unobserved: tuple[Entry, ...] = ()
    flaws: tuple[str, ...] = ()
    warnings: tuple[Entry, ...] = ()
    older: tuple[Entry, ...] = ()
    gaps: tuple[NotJudged, ...] = ()
    notes: tuple[str, ...] = ()
    passes: str = ""

    @property
    def verdict(self) -> Verdict:
        """``fail`` if an item has failed, ``pass`` if each has its evidence or is accepted, and else ``unknown``."""
        verdicts = {item.verdict for item in self.items}
        if Verdict.FAIL in verdicts:
            return Verdict.FAIL
        return Verdict.PASS if Verdict.PASS in verdicts and RED.isdisjoint(verdicts) else Verdict.UNKNOWN


@dataclass(frozen=True, slots=True)
class Run:
    """Everything that one run recorded.

    selection: the options that restricted the run, such as ``-m conformance``; ``""`` for a full run.
    left_out: the number of scenarios that were not selected.
    finished: ``""`` until the run ends, so a killed run never has it.
    interrupted: the reason why the run ended early.
    problems: errors in the suite itself, such as a feature without a test.
    pins: the expected results by scenario id.
    facts: values to display. A name that ends in ``_bytes`` or ``_seconds`` is formatted in that unit.
    versions, settings, objects: component versions, the flattened inventory, and each cluster object's last change.
        All three are compared with the last green run.
    faults: the faults injected for the whole run. Such a run is excluded from the target's history.
    limits: the limitations of a green result.
    weak_secrets: the names of secrets that are too short for the final scan (``redaction.redactor``).
    rights: the API permissions used to attach to an existing cluster, formatted as in `Scenario`.
    """

    id: str
    cluster: str
    target: str
    started: str
    provider: str = ""
    identity: str = ""
    inventory: str = ""
    command: str = ""
    selection: str = ""
    left_out: int = 0
    updated: str = ""
    finished: str = ""
    interrupted: str = ""
    seconds: float = 0.0
    schema: int = SCHEMA
    pins: Mapping[str, Pin] = field(default_factory=dict[str, Pin])
    facts: Mapping[str, Fact] = field(default_factory=dict[str, Fact])
    versions: Mapping[str, str] = field(default_factory=dict[str, str])
    settings: Mapping[str, str] = field(default_factory=dict[str, str])
    objects: Mapping[str, str] = field(default_factory=dict[str, str])
    faults: tuple[str, ...] = ()
    problems: tuple[str, ...] = ()
    limits: tuple[str, ...] = ()
    weak_secrets: tuple[str, ...] = ()
    rights: tuple[str, ...] = ()
    stand_ins: tuple[StandIn, ...] = ()
    incidents: tuple[Incident, ...] = ()
    phases: tuple[Phase, ...] = ()
    scenarios: tuple[Scenario, ...] = ()
    decisions: tuple[Decision, ...] = ()
    graphs: tuple[Graph, ...] = ()
    expected: Mapping[str, int] = field(default_factory=dict[str, int])
    """The minimum number of scenarios per profile. Set only in runs that predate the pins file."""
    roadmap: Roadmap | None = None
    acceptances: tuple[str, ...] = ()
    """The tables ``[[accepted]]``, each as "Deployment shop/*: CrashLoopBackOff"."""
    notes: tuple[str, ...] = ()
    """Notes for the reader about the run's configuration, such as disabled rules."""
    kind: str = ""
    """`CHECK`, or "" for a run with an inventory, which is compared with its pins file."""
    namespace: str = ""
    """The namespace that a check was limited to, if any."""
    applications: tuple[Application, ...] = ()
    unpinned: tuple[str, ...] = ()
    """The ids of the scenarios, of any profile, that are newer than the pins."""
    vanished: tuple[str, ...] = ()
    """The ids in the pins that no scenario has any more."""
    nodes: tuple[str, ...] = ()
    """The names of all nodes, in a check that could list them."""
    doubts: tuple[str, ...] = ()
    """Why the scenarios' passes cannot be relied on, such as an injected fault that they did not detect."""
    conclusion: Conclusion | None = None
    predecessors: tuple[str, ...] = ()
    """The identities that this cluster had before its confirmed rebuilds."""
    suites: tuple[str, ...] = ()
    """The names of the sets of features that the run has read."""
    unselected: Mapping[str, str] = field(default_factory=dict[str, str])
    """The profile of each scenario in these features that the run does not include, by id."""

    @property
    def is_attempt(self) -> bool:
        """Whether the command has recorded no more than that it has begun (`reports.record.attempts`)."""
        return not (self.scenarios or self.finished)

    @property
    def is_complete(self) -> bool:
        """Whether the command has reached its end and has a verdict."""
        is_pending = self.conclusion is not None and not self.conclusion.items
        return bool(self.finished) and not (self.interrupted or is_pending)
