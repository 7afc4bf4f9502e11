"""Known causes of an unavailable API, missing leaders and unauthorized access."""

from collections.abc import Callable

from clusterspec.check.diagnosis.chapters import nodes
from clusterspec.check.diagnosis.chapters.control_plane import Observations
from clusterspec.check.diagnosis.known_issue import (
    Evidence,
    KnownIssue,
    define_issues,
    find_in_snapshot,
    has_violation,
    match_any,
    match_snapshot,
)
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.cluster.access import Allowed, BootstrapToken
from clusterspec.probes.cluster.apiserver import ApiHealth, HttpStatus
from clusterspec.probes.cluster.etcd import ETCD_PORT, Member, Status
from clusterspec.probes.cluster.kubeobjects import Pod
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.nodes.supervised import ServiceState
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.pki.expiry import Validity
from clusterspec.probes.web.http import Response

UNAUTHORIZED = 401
API_SERVER = "kube-apiserver"
_ETCD = "etcd"
_SCHEDULER = "kube-scheduler"
_OK = 200
_EXPIRY_WARNING_DAYS = 30
"""A certificate is reported if it expires within this many days."""


def _is_vip_unreachable(snapshot: Observations) -> bool:
    """Return whether the API responds on a control-plane node, but not at its VIP."""
    return snapshot.silent and any(health.answering for health in value_or(snapshot.servers, {}).values())


def _find_refusing_servers(evidence: Evidence) -> dict[str, ServiceState]:
    """Return the state of the API server's service on each node where it refuses connections."""
    snapshot, node_snapshot = evidence.snapshot(Observations), evidence.snapshot(nodes.Observations)
    if snapshot is None or node_snapshot is None:
        return {}
    refusing_nodes = (
        name for name, health in value_or(snapshot.servers, {}).items() if isinstance(health.outcome, Refused)
    )
    return {
        name: service.state for name in refusing_nodes if (service := node_snapshot.program(name, API_SERVER))
    }


def _find_stopped_servers(evidence: Evidence) -> list[str]:
    """Return the nodes whose API server is stopped while the API still responds at its VIP."""
    snapshot = evidence.snapshot(Observations)
    down = [
        name for name, state in _find_refusing_servers(evidence).items() if state is not ServiceState.RUNNING
    ]
    return down if snapshot and snapshot.answers else []


def _find_servers_without_ipv4(evidence: Evidence) -> list[str]:
    """Return the nodes whose API server is running but refuses IPv4 connections."""
    return [name for name, state in _find_refusing_servers(evidence).items() if state is ServiceState.RUNNING]


def _find_unreachable_members(snapshot: Observations) -> list[str]:
    """Return the etcd members that the workstation cannot reach. They may be firewalled or bound to loopback."""
    return [
        name for name, outcome in value_or(snapshot.members, {}).items() if not isinstance(outcome, Connected)
    ]


def _can_reach_any_member(snapshot: Observations) -> bool:
    """Return whether any etcd member is reachable. If none is, a closed port is no evidence of a failure."""
    return any(isinstance(outcome, Connected) for outcome in value_or(snapshot.members, {}).values())


def _get_etcd_states(evidence: Evidence) -> dict[str, ServiceState]:
    """Return the state of the etcd service on each node that reported its services."""
    node_snapshot = evidence.snapshot(nodes.Observations)
    if node_snapshot is None:
        return {}
    services = {name: node_snapshot.program(name, _ETCD) for name in value_or(node_snapshot.programs, {})}
    return {name: service.state for name, service in services.items() if service}


def _find_stopped_members(evidence: Evidence) -> set[str]:
    return {name for name, state in _get_etcd_states(evidence).items() if state is not ServiceState.RUNNING}


def _find_lost_members(evidence: Evidence, snapshot: Observations) -> list[str]:
    """Return the unreachable etcd members, excluding members that are known to be running."""
    states = _get_etcd_states(evidence)
    return [
        name for name in _find_unreachable_members(snapshot) if states.get(name) is not ServiceState.RUNNING
    ]


def _list_api_health(snapshot: Observations) -> list[ApiHealth]:
    responses = (snapshot.vip, *value_or(snapshot.servers, {}).values())
    return [health for health in responses if isinstance(health, ApiHealth)]


def _api_reports_etcd_failed(snapshot: Observations) -> bool:
    """Return whether /readyz reports a failed etcd check, as in "[-]etcd failed: reason withheld"."""
    outcomes = [health.outcome for health in _list_api_health(snapshot)]
    return any(isinstance(outcome, HttpStatus) and "[-]etcd" in outcome.text for outcome in outcomes)


def _find_single_lost_member(evidence: Evidence) -> list[str]:
    """Return the only unreachable etcd member, provided that its node is Ready and the API responds at its VIP."""
    snapshot, node_snapshot = evidence.snapshot(Observations), evidence.snapshot(nodes.Observations)
    if snapshot is None or node_snapshot is None:
        return []
    if not snapshot.answers or not _can_reach_any_member(snapshot):
        return []
    ready = {
        node.name for node in value_or(node_snapshot.nodes, ()) if nodes.get_ready_status(node) == nodes.READY
    }
    lost = _find_lost_members(evidence, snapshot)
    return lost if len(lost) == 1 and lost[0] in ready else []


def _find_members_breaking_quorum(evidence: Evidence) -> list[str]:
    """Return the unreachable etcd members, if they are at least half of all members and no API server is ready."""
    snapshot = evidence.snapshot(Observations)
    # A server is ready only while its own check of etcd passes, which needs the quorum.
    if snapshot is None or any(health.answering for health in _list_api_health(snapshot)):
        return []
    has_etcd_evidence = (
        _api_reports_etcd_failed(snapshot)
        or _can_reach_any_member(snapshot)
        or _find_stopped_members(evidence)
    )
    lost = _find_lost_members(evidence, snapshot)
    return lost if has_etcd_evidence and 2 * len(lost) >= len(value_or(snapshot.members, {})) else []


def _are_members_confirmed_down(evidence: Evidence) -> bool:
    """Return whether the unreachable etcd members are confirmed to be down.

    Either their nodes report the service as stopped, or the API's etcd check fails while other members are reachable.
    """
    snapshot = evidence.snapshot(Observations)
    if snapshot is None:
        return False
    stopped = _find_stopped_members(evidence).issuperset(_find_lost_members(evidence, snapshot))
    return stopped or (_api_reports_etcd_failed(snapshot) and _can_reach_any_member(snapshot))


def _describe_lost_members(evidence: Evidence) -> str:
    snapshot = evidence.snapshot(Observations)
    lost_count = len(_find_lost_members(evidence, snapshot)) if snapshot else 0
    member_count = len(value_or(snapshot.members, {})) if snapshot else 0
    state = "down" if _are_members_confirmed_down(evidence) else "not reachable from the workstation"
    if member_count == 1:
        return f"The only member of etcd is {state}."
    return f"{lost_count} of {member_count} members of etcd {'is' if lost_count == 1 else 'are'} {state}."


def _match_stopped_everywhere(program: str) -> Callable[[nodes.Observations], bool]:
    """Return a predicate that is true if the service exists on some nodes but is not running on any."""

    def matches(snapshot: nodes.Observations) -> bool:
        services = (snapshot.program(name, program) for name in value_or(snapshot.programs, {}))
        states = {service.state for service in services if service is not None}
        return bool(states) and ServiceState.RUNNING not in states

    return matches


def _is_scheduler_leaderless(evidence: Evidence) -> bool:
    """Return whether the scheduler lease has no holder while a pod is unscheduled.

    The lease alone is not enough evidence, because it is briefly unheld during a leader change.
    """
    snapshot = evidence.snapshot(Observations)
    lease = value_or(snapshot.leaders, {}).get(_SCHEDULER) if snapshot else None
    return lease is not None and not lease.holder and any(not pod.node for pod in evidence.facts(Pod))


def _find_anonymous_servers(snapshot: Observations) -> list[str]:
    """Return the API servers that respond to an unauthenticated request with a status other than 401."""
    responses = value_or(snapshot.anonymous, {}).items()
    return [
        name
        for name, response in responses
        if isinstance(response, Response) and response.status != UNAUTHORIZED
    ]


def _can_kubelet_modify_other_nodes(evidence: Evidence) -> bool:
    """Return whether a kubelet was allowed to modify more than one node."""
    allowed = (
        request for request in evidence.facts(Allowed) if request.identity and request.identity.is_node
    )
    return len({request.path for request in allowed}) > 1


def _can_any_account_read_secrets(evidence: Evidence) -> bool:
    """Return whether a ServiceAccount without permissions of its own was allowed to read Secrets."""
    return any(request.identity and not request.identity.is_node for request in evidence.facts(Allowed))


KNOWN_ISSUES = define_issues(
    "APIServer *",
    KnownIssue(
        slug="api-vip-unheld",
        symptom="kubectl cannot reach the API, and healthy nodes become NotReady.",
        observation="The API responds on a control-plane node, but not at its VIP.",
        cause="No node holds the VIP, because keepalived or Talos is not running or its health check fails.",
        inspection="On each control-plane node, see whether `ip address` lists {vips.api}.",
        matches=match_snapshot(Observations, _is_vip_unreachable),
        object="VIP {vips.api}",
        about=("*",),
        underlies=True,
        reproduce="clusterspec lab run --profile conformance --fault api_vip_unheld",
    ),
    KnownIssue(
        slug="apiserver-down",
        symptom="The API responds at its VIP, but not on one control-plane node.",
        cause="The API server on this node is not running and refuses connections.",
        remediation="Read the API server's log, and check its certificates and its connection to etcd.",
        finds=_find_stopped_servers,
        reproduce="clusterspec lab run --profile conformance --fault api_server_stopped",
    ),
    KnownIssue(
        slug="apiserver-ipv6-bind",
        symptom="The API times out although etcd is healthy, and the CNI is never installed.",
        observation="The API server is running, but refuses IPv4 connections.",
        cause="The API server listens only on [::].",
        remediation="Check the API server's --bind-address; the platform expects 0.0.0.0.",
        matches=has_violation,
        finds=_find_servers_without_ipv4,
        about=(
            "api-answers",
            "anonymous-request-refused[the API at its VIP, the cluster's secrets]",
            "anonymous-request-refused[the API at every control-plane node, the cluster's secrets]",
            "anonymous-request-refused[the API at every control-plane node, its own health]",
            "decision-api-listens-on-ipv4",
        ),
        unproven="This issue cannot be injected as a fault, because the lab has no IPv6.",
    ),
    KnownIssue(
        slug="etcd-member-down",
        symptom="etcd has lost a member; without a majority it accepts no writes.",
        cause="An etcd member is down.",
        inspection=(
            "On {name}, check that etcd is running and read its log. A firewall may just be blocking the workstation."
        ),
        finds=_find_single_lost_member,
        object="EtcdMember *",
        about=("nodes/high_availability",),
        confirms=_are_members_confirmed_down,
        describes=_describe_lost_members,
        reproduce="clusterspec lab run --profile conformance --fault etcd_member_stopped",
    ),
    KnownIssue(
        slug="etcd-quorum-lost",
        symptom="The API times out or returns errors, and no pod is scheduled.",
        cause="At least half of the etcd members are down.",
        inspection=(
            "On {name}, check that etcd is running and read its log. A firewall may just be blocking the workstation."
        ),
        finds=_find_members_breaking_quorum,
        object="EtcdMember *",
        about=("*",),
        underlies=True,
        confirms=_are_members_confirmed_down,
        describes=_describe_lost_members,
        reproduce="clusterspec lab run --profile conformance --fault quorum_lost",
    ),
    KnownIssue(
        slug="leaderless-scheduler",
        symptom="New pods stay Pending without an event; running pods are not affected.",
        cause="No scheduler is running, or no scheduler holds the leader lease.",
        remediation="Start the schedulers, and check their connection to the API.",
        matches=match_any(
            match_snapshot(nodes.Observations, _match_stopped_everywhere(_SCHEDULER)),
            _is_scheduler_leaderless,
        ),
        object="Lease kube-system/kube-scheduler",
        about=("*",),
        reproduce="clusterspec lab run --profile conformance --fault schedulers_stopped",
    ),
    KnownIssue(
        slug="leaderless-controller-manager",
        symptom="New namespaces get no ServiceAccount, workloads get no pods, and failed nodes stay Ready.",
        cause="kube-controller-manager is not running on any of the nodes that could be inspected.",
        remediation="Start the controller managers, and check their connection to the API.",
        matches=match_snapshot(nodes.Observations, _match_stopped_everywhere("kube-controller-manager")),
        object="Lease kube-system/kube-controller-manager",
        about=("*",),
        reproduce="clusterspec lab run --profile conformance --fault controller_managers_stopped",
    ),
    KnownIssue(
        slug="anonymous-api",
        symptom="An unauthenticated request returns HTTP 200, or 403 for system:anonymous, instead of 401.",
        observation="The API server did not reject an unauthenticated request with HTTP 401.",
        cause="Anonymous authentication is enabled.",
        remediation="Set --anonymous-auth=false on every control-plane node.",
        finds=find_in_snapshot(Observations, _find_anonymous_servers),
        reproduce="clusterspec lab run --profile conformance --fault anonymous_access_allowed",
    ),
    KnownIssue(
        slug="node-restriction-off",
        symptom="The kubelet credentials of one worker can label, taint and annotate every node.",
        observation="A kubelet's identity was allowed to modify more than one node.",
        cause="The NodeRestriction admission plugin is disabled.",
        remediation="Enable the NodeRestriction admission plugin on every API server.",
        matches=_can_kubelet_modify_other_nodes,
        object="AdmissionPlugin NodeRestriction",
        reproduce="clusterspec lab run --profile conformance --fault node_restriction_off",
    ),
    KnownIssue(
        slug="secrets-readable-by-all",
        symptom="Any pod with a service account token can read every Secret.",
        observation="A ServiceAccount without permissions of its own was allowed to read Secrets.",
        cause="A role that can read Secrets is bound to a group that contains all ServiceAccounts.",
        remediation=(
            "Review the bindings to system:authenticated and system:serviceaccounts, and remove those that "
            "grant access to Secrets."
        ),
        matches=_can_any_account_read_secrets,
        object="Permission list secrets",
        reproduce="clusterspec lab run --profile conformance --fault secrets_readable_by_all",
    ),
    KnownIssue(
        slug="etcd-open",
        symptom="Any client in the network can read and change every object, Secrets included.",
        cause="The etcd member returned HTTP 200 to a client without a certificate.",
        remediation="Set --client-cert-auth and --trusted-ca-file for every etcd member.",
        finds=lambda evidence: [
            response.peer
            for response in evidence.facts(Response)
            if response.status == _OK and response.port == ETCD_PORT
        ],
        object="EtcdMember *",
        reproduce="clusterspec lab run --profile conformance --fault etcd_open",
    ),
    KnownIssue(
        slug="etcd-member-missing",
        symptom="All running etcd members are healthy, but the cluster tolerates fewer member failures than expected.",
        observation="The etcd member list contains a member that has never started.",
        cause="A node was replaced, or did not finish joining.",
        remediation="Start the etcd member. If its node was permanently removed, run `etcdctl member remove`.",
        finds=lambda evidence: [member.id for member in evidence.facts(Member) if not member.name],
        object="EtcdMember *",
        reproduce="clusterspec lab run --profile conformance --fault etcd_member_missing",
    ),
    KnownIssue(
        slug="etcd-no-space",
        symptom="API reads succeed, but every write fails with 'database space exceeded'.",
        cause="The etcd member reports the NOSPACE alarm: the database has reached its quota.",
        inspection="Run `etcdctl alarm list` and `etcdctl endpoint status` on a control-plane node.",
        finds=lambda evidence: [
            status.member for status in evidence.facts(Status) if "NOSPACE" in status.alarms
        ],
        object="EtcdMember *",
        reproduce="clusterspec lab run --profile conformance --fault etcd_space_exceeded",
    ),
    KnownIssue(
        slug="bootstrap-token-permanent",
        symptom="A token from an old script or log still lets a machine join the cluster.",
        finds=lambda evidence: [
            token.name or token.secret for token in evidence.facts(BootstrapToken) if token.ends is None
        ],
        object="Secret kube-system/*",
        reproduce="clusterspec lab run --profile conformance --fault bootstrap_token_permanent",
    ),
    KnownIssue(
        slug="cluster-certificate-ending",
        symptom="The API server, kubelets or webhooks will soon reject each other's certificates.",
        observation="The certificate has expired or expires within 30 days.",
        cause="Certificate rotation is disabled, or the certificate was created manually.",
        remediation=(
            "Renew the certificate (kubeadm certs renew, talosctl or cert-manager), and restart the "
            "components that use it."
        ),
        finds=lambda evidence: [
            validity.owner for validity in evidence.facts(Validity) if validity.days < _EXPIRY_WARNING_DAYS
        ],
        object="Certificate of *",
        host="*",
        reproduce="clusterspec lab run --profile conformance --fault kubelet_certificate_ending",
    ),
    inspection="Run `kubectl get --raw '/readyz?verbose'` and `kubectl -n kube-system get leases`.",
)
