"""A copy reaches nothing but other copies. That is observed in its own pod, before the application starts."""

from __future__ import annotations

from fnmatch import fnmatchcase

from clusterspec.drills import pods
from clusterspec.drills.model import CannotDrill, Place
from clusterspec.drills.site import NO_PROGRAM, Site
from clusterspec.health.backups.data import place
from clusterspec.health.model import Ref
from clusterspec.probes.waiting import Timeouts

# Every pod is told the address of the API server, and needs no name for it.
_CONNECT = """
connect() {
  if command -v bash >/dev/null && command -v timeout >/dev/null; then
    timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2"
  elif nc -h 2>&1 | grep -q BusyBox; then nc -w 2 "$1" "$2" -e true
  else nc -z -w 2 "$1" "$2"
  fi
}
for name_server; do connect "$name_server" 53 || exit; done
connect "$KUBERNETES_SERVICE_HOST" "$KUBERNETES_SERVICE_PORT"
"""
_CONNECTS = Timeouts(within=10.0)
_TAKES_EFFECT = Timeouts(within=15.0, hold=1.0)
"""With the hold, one lost packet is not taken for a policy."""


def has_consent(site: Site, workload: Ref) -> bool:
    """Whether the inventory lets a workload start on a copy that may reach others."""
    return any(fnmatchcase(place(workload), pattern) for pattern in site.inventory.drills.without_isolation)


def require_consent(site: Site, workload: Ref, why: str) -> None:
    """Raise CannotDrill without that consent. why: the copy is not isolated."""
    if not has_consent(site, workload):
        raise CannotDrill(
            f"{why}, so a copy of {workload} could reach what the original does; "
            f'to allow that, add "{place(workload)}" to drills.without_isolation in the inventory'
        )


def isolate(site: Site, gate: Place, workload: Ref) -> bool:
    """Close a pod by a NetworkPolicy; return whether that was seen to work. Raises as `require_consent` if not.

    gate: a container of the pod that has a shell. workload: what the pod is a copy of.
    """
    if has_consent(site, workload) and not site.inventory.cni.enforces_policies:
        _create_policy(site, gate.pod)
        return False
    shell, name_servers = site.shell(gate), list[str]()

    def status() -> int:
        return shell(_CONNECT, *name_servers).returncode

    before = site.wait(status, lambda code: code in {0, NO_PROGRAM}, "the copy can connect", _CONNECTS)
    if not before:
        name_servers += [
            address for address in _name_servers(site) if not shell(_CONNECT, address).returncode
        ]
    _create_policy(site, gate.pod)
    if before == NO_PROGRAM:
        why = "the backup's image has neither nc nor bash to try the NetworkPolicy"
    elif before:
        why = "the API server was out of reach before the NetworkPolicy, whose effect was therefore not seen"
    else:
        seen: list[int] = []

        def look() -> int:
            seen.append(status())
            return seen[-1]

        site.wait(look, bool, "the NetworkPolicy stops the copy's connections", _TAKES_EFFECT)
        if len(seen) > 1 and all(seen[-2:]):
            return True
        why = "the network does not enforce a NetworkPolicy"
    require_consent(site, workload, why)
    return False


def _name_servers(site: Site) -> list[str]:
    """Return a second witness: a pod may always reach its own node, on which the API server may run."""
    path = "/api/v1/namespaces/kube-system/services"
    services = site.api.list("the cluster's DNS", path, labelSelector="k8s-app=kube-dns")
    return [
        address for service in services if (address := service["spec"].get("clusterIP", "None")) != "None"
    ]


def _create_policy(site: Site, pod: str) -> None:
    copies = [{"podSelector": {"matchLabels": {pods.ROLE: "copy"}}}]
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
            "metadata": {"name": pod},
            "spec": spec,
        }
    )
