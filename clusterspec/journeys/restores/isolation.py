"""Restricts a restored pod's traffic to other restored pods, and verifies this before the application starts.

A workload that runs on restored data must not reach production services.
"""

from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase
from operator import not_

from clusterspec.check.health.backups.data import format_name
from clusterspec.check.health.fields import is_ready
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.ports import KUBELET_PORT
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.text import join_with_and
from clusterspec.journeys.restores import pods
from clusterspec.journeys.restores.model import CannotDrill, ContainerRef
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, RestoreNamespace, Shell
from clusterspec.probes.waiting import Timeouts

# Every pod has the API server's address in its environment, so no DNS is needed.
_CONNECT_SCRIPT = """
connect() {
  if command -v bash >/dev/null && command -v timeout >/dev/null; then
    timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2"
  elif nc -h 2>&1 | grep -q BusyBox; then nc -w 2 "$1" "$2" -e true
  else nc -z -w 2 "$1" "$2"
  fi
}
connect "${2:-$KUBERNETES_SERVICE_HOST}" "${1:-$KUBERNETES_SERVICE_PORT}"
"""
_BASELINE_TIMEOUTS = Timeouts(within=10.0)
_ENFORCEMENT_TIMEOUTS = Timeouts(within=15.0, hold=1.0)
"""Connections must stay blocked for `hold` seconds, so that one lost packet is not mistaken for an enforced policy."""
_API_SERVER = "the API server"
_CNI_POLICY_RESOURCES = (
    ("cilium.io", "v2", "ciliumnetworkpolicies"),
    ("crd.projectcalico.org", "v1", "networkpolicies"),
)


def has_consent(site: RestoreNamespace, workload: Ref) -> bool:
    """Whether the inventory allows a copy of this workload to start without network isolation."""
    return any(
        fnmatchcase(format_name(workload), pattern) for pattern in site.inventory.drills.without_isolation
    )


def require_consent(site: RestoreNamespace, workload: Ref, reason: str) -> None:
    """Raise CannotDrill unless the inventory waives isolation. `reason` says why the copy is not isolated."""
    if not has_consent(site, workload):
        raise CannotDrill(
            f"{reason}, so a copy of {workload} could reach production services; "
            f'to allow that, add "{format_name(workload)}" to drills.without_isolation in the inventory'
        )


def isolate(site: RestoreNamespace, gate: ContainerRef, workload: Ref) -> bool:
    """Isolate a pod with a NetworkPolicy, and return whether the isolation was verified.

    The API server must be reachable before the policy exists, and no test target afterwards. Raises CannotDrill if
    verification fails and the inventory does not waive isolation.

    `gate` is a container of the pod that has a shell, from which test connections are made. `workload` is the
    production workload that the pod is a copy of.
    """
    if has_consent(site, workload) and not site.inventory.cni.enforces_policies:
        _create_policy(site, gate.pod)
        return False
    shell, pod = site.shell(gate), site.pod(gate.pod)
    targets = _list_probe_targets(site, pod)

    baseline_exit_code = site.wait(
        lambda: shell(_CONNECT_SCRIPT).returncode,
        lambda code: code in {0, EXIT_PROGRAM_MISSING},
        "the copy can connect",
        _BASELINE_TIMEOUTS,
    )
    _create_policy(site, gate.pod)
    if baseline_exit_code == EXIT_PROGRAM_MISSING:
        reason = "the backup's image has neither nc nor bash to test the NetworkPolicy"
    elif baseline_exit_code:
        reason = "the NetworkPolicy could not be verified because the API server was already unreachable"
    else:
        reached = _wait_until_blocked(site, shell, targets)
        if len(reached) == len(targets):
            reason = "the CNI plugin does not enforce a NetworkPolicy"
        elif reached:
            reason = f"despite its NetworkPolicy, a pod reaches {join_with_and(reached)}"
        elif foreign := _find_foreign_policies(site, pod):
            reason = (
                "network policies are additive, and the restore test's namespace also has "
                f"{join_with_and(foreign)}"
            )
        else:
            return True
    require_consent(site, workload, reason)
    return False


def _wait_until_blocked(
    site: RestoreNamespace, shell: Shell, targets: dict[str, tuple[str, ...]]
) -> list[str]:
    """Wait until no target is reachable, and return the targets that are not verified to be blocked."""
    polls: list[list[str]] = []

    def list_reachable() -> list[str]:
        with ThreadPoolExecutor() as pool:
            attempts = pool.map(lambda address: shell(_CONNECT_SCRIPT, *address), targets.values())
            polls.append(
                [name for name, process in zip(targets, attempts, strict=True) if not process.returncode]
            )
        return polls[-1]

    expected = "the NetworkPolicy blocks the restored application's connections"
    site.wait(list_reachable, not_, expected, _ENFORCEMENT_TIMEOUTS)
    # The wait may have timed out, so only two blocked polls in a row count as isolation.
    if polls[-1]:
        return polls[-1]
    return polls[-2] if len(polls) > 1 else [*targets]


def _list_probe_targets(site: RestoreNamespace, pod: JsonObject) -> dict[str, tuple[str, ...]]:
    """Return the port and address of each test target. CNI plugins treat pods, local and remote nodes differently."""
    targets: dict[str, tuple[str, ...]] = {_API_SERVER: ()}
    path = "/api/v1/namespaces/kube-system/services"
    for service in site.api.list("the cluster's DNS", path, labelSelector="k8s-app=kube-dns"):
        if (address := service["spec"].get("clusterIP", "None")) != "None":
            targets["the cluster's DNS"] = ("53", address)
    for node in site.api.list("the nodes", "/api/v1/nodes"):
        is_pod_node = node["metadata"]["name"] == get_mapping(pod, "spec").get("nodeName")
        port = get_mapping(node, "status", "daemonEndpoints", "kubeletEndpoint").get("Port") or KUBELET_PORT
        for node_address in get_list(node, "status", "addresses"):
            if node_address.get("type") == "InternalIP" and (is_pod_node or is_ready(node)):
                targets.setdefault(
                    "its own node" if is_pod_node else "another node", (str(port), node_address["address"])
                )
    return targets


def _find_foreign_policies(site: RestoreNamespace, pod: JsonObject) -> list[str]:
    """Return policies that a controller added to the namespace and that may allow the pod's traffic."""
    namespace_path = f"namespaces/{site.namespace}"
    policies = [
        f"the NetworkPolicy {policy['metadata']['name']}"
        for policy in site.api.list(
            "the restore test's policies", f"/apis/networking.k8s.io/v1/{namespace_path}/networkpolicies"
        )
        if pods.ROLE_LABEL not in labels_of(policy)
        and _has_allow_rules(get_mapping(policy, "spec"))
        and selector_matches(get_mapping(policy, "spec", "podSelector"), labels_of(pod))
    ]
    groups = {group["name"] for group in get_list(site.api.get("the API's groups", "/apis") or {}, "groups")}
    for group, version, plural in _CNI_POLICY_RESOURCES:
        if group in groups:
            policies += (
                f"the policy {policy['metadata']['name']} of {group}"
                for policy in site.api.list(
                    "the restore test's policies", f"/apis/{group}/{version}/{namespace_path}/{plural}"
                )
                if any(map(_has_allow_rules, (get_mapping(policy, "spec"), *get_list(policy, "specs"))))
            )
    return policies


def _has_allow_rules(spec: JsonObject) -> bool:
    return bool(spec.get("egress") or spec.get("ingress"))


def _create_policy(site: RestoreNamespace, pod: str) -> None:
    copies = [{"podSelector": {"matchLabels": {pods.ROLE_LABEL: "copy"}}}]
    spec = {
        "podSelector": {"matchLabels": {"clusterspec/pod": pod}},
        "policyTypes": ["Ingress", "Egress"],
        "ingress": [{"from": copies}],
        "egress": [{"to": copies}],
    }
    site.create(
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": pod, "labels": {pods.ROLE_LABEL: "policy"}},
            "spec": spec,
        }
    )
