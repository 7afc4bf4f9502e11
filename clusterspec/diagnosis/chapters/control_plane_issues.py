"""Known causes of an API that does not answer, of missing leaders, and of open access."""

from __future__ import annotations

from collections.abc import Callable

from clusterspec.diagnosis.chapters import nodes
from clusterspec.diagnosis.chapters.control_plane import Snapshot
from clusterspec.diagnosis.known_issue import Evidence, KnownIssue, contradicted, either, on
from clusterspec.diagnosis.snapshot import value_or
from clusterspec.probes.cluster.access import Allowed, BootstrapToken
from clusterspec.probes.cluster.etcd import ETCD_PORT, Member, Status
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.nodes.supervised import ServiceState
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.pki.expiry import Validity
from clusterspec.probes.web.http import Response

UNAUTHORIZED = 401
API_SERVER = "kube-apiserver"
METRICS = "metrics-server"
_OK = 200
_SOON = 30
"""Days."""


def _unheld(snapshot: Snapshot) -> bool:
    """The API does not answer at its VIP, but on a control-plane node."""
    return snapshot.silent and any(each.answering for each in value_or(snapshot.servers, {}).values())


def _before_any_pod(snapshot: Snapshot) -> bool:
    """The same, before there is any workload."""
    return _unheld(snapshot) and snapshot.workloads == ()


def _refusing(evidence: Evidence) -> list[ServiceState]:
    """Return the state of the API server's service on each node where it refuses connections."""
    snapshot, machines = evidence.snapshot(Snapshot), evidence.snapshot(nodes.Snapshot)
    if snapshot is None or machines is None:
        return []
    refuse = (
        name for name, each in value_or(snapshot.servers, {}).items() if isinstance(each.outcome, Refused)
    )  # fmt: skip
    programs = (machines.program(name, API_SERVER) for name in refuse)
    return [each.state for each in programs if each is not None]


def _server_down(evidence: Evidence) -> bool:
    """The API answers at its VIP, and on one node the API server does not run."""
    snapshot = evidence.snapshot(Snapshot)
    down = any(each is not ServiceState.RUNNING for each in _refusing(evidence))
    return snapshot is not None and snapshot.answers and down


def _bound_elsewhere(evidence: Evidence) -> bool:
    """An API server runs, and refuses connections over IPv4."""
    return any(each is ServiceState.RUNNING for each in _refusing(evidence))


def _member_down(evidence: Evidence) -> bool:
    """Exactly one member of etcd refuses connections, on a Ready node, and the API is ready at its VIP."""
    snapshot, machines = evidence.snapshot(Snapshot), evidence.snapshot(nodes.Snapshot)
    if snapshot is None or machines is None or not snapshot.answers:
        return False
    down = {
        name for name, each in value_or(snapshot.members, {}).items() if not isinstance(each, Connected)
    }  # fmt: skip
    well = {each.name for each in value_or(machines.nodes, ()) if nodes.ready(each) == nodes.READY}
    return len(down) == 1 and down <= well


def _quorum_lost(snapshot: Snapshot) -> bool:
    """At least half of the members of etcd accept no connections."""
    members = value_or(snapshot.members, {}).values()
    up = sum(isinstance(each, Connected) for each in members)
    return bool(members) and 2 * up <= len(members)


def _nowhere(program: str) -> Callable[[nodes.Snapshot], bool]:
    """Return a match: some nodes have a service, and it runs on none of them."""

    def matches(snapshot: nodes.Snapshot) -> bool:
        found = (snapshot.program(name, program) for name in value_or(snapshot.programs, {}))
        states = {each.state for each in found if each is not None}
        return bool(states) and ServiceState.RUNNING not in states

    return matches


def _open(snapshot: Snapshot) -> bool:
    """An API server answers an anonymous request, and not with 401."""
    return any(
        isinstance(each, Response) and each.status != UNAUTHORIZED
        for each in value_or(snapshot.anonymous, {}).values()
    )


def _changes_others(evidence: Evidence) -> bool:
    """A kubelet was allowed to change more than one node."""
    allowed = (each for each in evidence.facts(Allowed) if each.identity and each.identity.is_node)
    return len({each.path for each in allowed}) > 1


def _reads_secrets(evidence: Evidence) -> bool:
    """A service account without rights was allowed to read Secrets."""
    return any(each.identity and not each.identity.is_node for each in evidence.facts(Allowed))


def _metrics_absent(snapshot: Snapshot) -> bool:
    """metrics-server has no ready pod, although kubelets can report to the API."""
    return not snapshot.silent and any(
        each.name == METRICS and each.ready == 0 for each in value_or(snapshot.workloads, ())
    )


def _member_missing(evidence: Evidence) -> bool:
    """Etcd lists a member that never started."""
    return any(not each.name for each in evidence.facts(Member))


def _no_space(evidence: Evidence) -> bool:
    """A member of etcd reports the alarm NOSPACE."""
    return any(each.alarms >= {"NOSPACE"} for each in evidence.facts(Status))


def _ending(evidence: Evidence) -> bool:
    """A certificate that the scenario observed expires soon."""
    return any(each.days < _SOON for each in evidence.facts(Validity))


KNOWN_ISSUES = (
    KnownIssue(
        slug="api-vip-unheld",
        symptom="kubectl cannot reach the API, and healthy nodes become NotReady.",
        cause="No control-plane node holds the VIP: keepalived or Talos does not run, or its health check fails.",
        remediation="Start it, or repair its health check.",
        matches=on(Snapshot, _unheld),
        about=("*",),
        underlies=True,
        reproduce="clusterspec lab run --profile conformance --fault api_vip_unheld",
    ),
    KnownIssue(
        slug="vip-waits-for-cni",
        symptom="Layer 01 hangs while it waits for the API.",
        cause="A gate before the CNI waits for the VIP, which the CNI would announce.",
        remediation="Before there is a CNI, ask the first control-plane node directly.",
        matches=either(contradicted, on(Snapshot, _before_any_pod)),
        about=("bootstrap/*", "layers-complete-in-order", "decision-gates-before-cni"),
        unproven="The lab's VIP does not wait for the CNI, and its gates ask the first control-plane node.",
    ),
    KnownIssue(
        slug="apiserver-down",
        symptom="The API answers at its VIP, but not on one control-plane node.",
        cause="The API server of that node does not run.",
        remediation="Read its log; check its certificates and its connection to etcd.",
        matches=_server_down,
        reproduce="clusterspec lab run --profile conformance --fault api_server_stopped",
    ),
    KnownIssue(
        slug="apiserver-ipv6-bind",
        symptom="The API times out although etcd is healthy, and the CNI is never installed.",
        cause="The API server listens on [::] only.",
        remediation="Bind it to 0.0.0.0.",
        matches=either(contradicted, _bound_elsewhere),
        about=(
            "api-answers",
            "anonymous-request-refused[the API at its VIP, the cluster's secrets]",
            "anonymous-request-refused[the API at every control-plane node, the cluster's secrets]",
            "anonymous-request-refused[the API at every control-plane node, its own health]",
            "decision-api-listens-on-ipv4",
        ),
        unproven="No fault makes an API server listen over IPv6 only; the lab has no IPv6.",
    ),
    KnownIssue(
        slug="etcd-member-down",
        symptom="etcd has two members left; without another one it accepts no writes.",
        cause="The process or the machine of a member died.",
        remediation="Start the member, or replace it if its data is lost.",
        matches=_member_down,
        about=("nodes/high_availability",),
        reproduce="clusterspec lab run --profile conformance --fault etcd_member_stopped",
    ),
    KnownIssue(
        slug="etcd-quorum-lost",
        symptom="The API times out or answers with errors, and no pod is scheduled.",
        cause="Two of three members of etcd are down or unreachable.",
        remediation="Start a second member. If their data is lost, restore a snapshot.",
        matches=on(Snapshot, _quorum_lost),
        about=("*",),
        underlies=True,
        reproduce="clusterspec lab run --profile conformance --fault quorum_lost",
    ),
    KnownIssue(
        slug="leaderless-scheduler",
        symptom="New pods stay Pending without an event; running pods are not affected.",
        cause="No scheduler runs, or none can renew its lease.",
        remediation="Start the schedulers, and check their connection to the API.",
        matches=on(nodes.Snapshot, _nowhere("kube-scheduler")),
        about=("*",),
        reproduce="clusterspec lab run --profile conformance --fault schedulers_stopped",
    ),
    KnownIssue(
        slug="leaderless-controller-manager",
        symptom="New namespaces get no service account, workloads get no pods, and dead nodes stay Ready.",
        cause="No controller manager runs, or none can renew its lease.",
        remediation="Start the controller managers, and check their connection to the API.",
        matches=on(nodes.Snapshot, _nowhere("kube-controller-manager")),
        about=("*",),
        reproduce="clusterspec lab run --profile conformance --fault controller_managers_stopped",
    ),
    KnownIssue(
        slug="anonymous-api",
        symptom="An anonymous request is answered 200, or 403 for system:anonymous, instead of 401.",
        cause="An API server allows anonymous authentication.",
        remediation="Set --anonymous-auth=false on every control-plane node.",
        matches=on(Snapshot, _open),
        reproduce="clusterspec lab run --profile conformance --fault anonymous_access_allowed",
    ),
    KnownIssue(
        slug="node-restriction-off",
        symptom="The kubelet credentials of one worker can label, taint and annotate every node.",
        cause="The admission plugin NodeRestriction is disabled.",
        remediation="Enable it on every API server.",
        matches=_changes_others,
        reproduce="clusterspec lab run --profile conformance --fault node_restriction_off",
    ),
    KnownIssue(
        slug="secrets-readable-by-all",
        symptom="Any pod with a service account token can read every Secret.",
        cause="A role that can read Secrets is bound to a group with all accounts.",
        remediation="Remove the binding; look for others of system:authenticated or system:serviceaccounts.",
        matches=_reads_secrets,
        reproduce="clusterspec lab run --profile conformance --fault secrets_readable_by_all",
    ),
    KnownIssue(
        slug="metrics-api-down",
        symptom='"kubectl top" says that metrics are not available, and autoscalers stop.',
        cause="No pod of metrics-server is ready, or it cannot reach the kubelets.",
        remediation="Scale it up, and check its log for untrusted certificates.",
        matches=on(Snapshot, _metrics_absent),
        reproduce="clusterspec lab run --profile conformance --fault metrics_server_absent",
    ),
    KnownIssue(
        slug="etcd-open",
        symptom="Any client in the network can read and change every object, Secrets included.",
        cause="A member of etcd does not require client certificates.",
        remediation="Set --client-cert-auth and --trusted-ca-file for every member.",
        matches=lambda evidence: any(
            each.status == _OK and each.port == ETCD_PORT for each in evidence.facts(Response)
        ),
        reproduce="clusterspec lab run --profile conformance --fault etcd_open",
    ),
    KnownIssue(
        slug="etcd-member-missing",
        symptom="All running members are healthy, but the loss of one more than planned ends the quorum.",
        cause="The member list has a member that never started: a node was replaced or joined only partly.",
        remediation="Remove it by `etcdctl member remove`, or start it.",
        matches=_member_missing,
        reproduce="clusterspec lab run --profile conformance --fault etcd_member_missing",
    ),
    KnownIssue(
        slug="etcd-no-space",
        symptom="The API answers reads, and every write fails with 'database space exceeded'.",
        cause="The database of a member has reached its quota, and etcd has raised the alarm NOSPACE.",
        remediation="Compact and defragment etcd, then run `etcdctl alarm disarm`.",
        matches=_no_space,
        reproduce="clusterspec lab run --profile conformance --fault etcd_space_exceeded",
    ),
    KnownIssue(
        slug="bootstrap-token-permanent",
        symptom="A token from an old script or log still lets a machine join the cluster.",
        cause="The token was created without a ttl.",
        remediation="Delete its Secret in kube-system, and create tokens with a ttl.",
        matches=lambda evidence: any(each.ends is None for each in evidence.facts(BootstrapToken)),
        reproduce="clusterspec lab run --profile conformance --fault bootstrap_token_permanent",
    ),
    KnownIssue(
        slug="cluster-certificate-ending",
        symptom="The API, its kubelets or its webhooks will soon reject each other's certificates.",
        cause="A certificate or authority is not renewed: its rotation is off, or it was created by hand.",
        remediation="Renew it (kubeadm certs renew, talosctl, cert-manager), and restart what uses it.",
        matches=_ending,
        reproduce="clusterspec lab run --profile conformance --fault kubelet_certificate_ending",
    ),
)


# Former names.
INCIDENTS = KNOWN_ISSUES
