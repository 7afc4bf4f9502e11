"""Define one bootstrap unit for each Flux Kustomization in the platform's repository.

`MORE` adds readiness checks beyond the rollout of the workloads. An application with SSO must also redirect logins
to the identity provider.
"""

from collections.abc import Callable, Mapping

from clusterspec.lab.lab import Lab
from clusterspec.lab.units import first_repository, first_run, kustomization, publishing
from clusterspec.lab.units.layer_01_infrastructure import registry_mirrors
from clusterspec.probes.kubernetes import node_metrics
from clusterspec.probes.web import http


def nodes_without_metrics(lab: Lab) -> tuple[str, ...]:
    """Return the nodes without metrics."""
    measured = {node.name for node in node_metrics(lab.api())}
    return tuple(f"{host.name} has no metrics" for host in lab.nodes if host.name not in measured)


def ingress_vip_problems(lab: Lab) -> tuple[str, ...]:
    """Return why HTTP gets no response at the ingress VIP. Any response shows that the LAN reaches a pod."""
    url = f"http://{lab.inventory.vips.ingress}/"
    response = http.get(lab.vantage("workstation"), url, timeout=3.0)
    return () if isinstance(response, http.Response) else (f"{url} from the workstation: {response}",)


MORE: Mapping[str, Callable[[Lab], tuple[str, ...]]] = {
    "etcd-snapshot": lambda lab: first_run.poll_first_job(lab, "kube-system", "etcd-snapshot"),
    "gitea-backup": first_repository.poll_first_backup,
    "harbor": lambda lab: publishing.http_problems(
        lab, "registry", f"{registry_mirrors.PREFIX}/v2/", vantage=lab.vantage(lab.nodes[-1].name)
    ),
    "identity-backup": lambda lab: first_run.poll_first_job(lab, "identity", "identity-backup"),
    "ingress-nginx": ingress_vip_problems,
    "metrics-server": nodes_without_metrics,
    "powerdns-backup": lambda lab: first_run.poll_first_job(lab, "dns-system", "powerdns-backup"),
    "test-app": lambda lab: publishing.http_problems(
        lab, "test-app", "/", text=str(lab.inventory.services["test-app"].host)
    ),
    "vault-ingress": lambda lab: publishing.http_problems(lab, "vault", "/v1/sys/health?standbyok=true"),
    "vault-snapshot": lambda lab: first_run.poll_first_job(lab, "vault", "vault-snapshot"),
}
# The key in the inventory's `[timeouts]` for each Kustomization that is slow to become ready.
TIMEOUTS = {"authentik": "identity_provider"}
AFTER = {"identity-backup": ("vault_oidc",), "powerdns-backup": ("gitea", "matrix")}
"""Extra dependencies, so that the first backups include the OIDC clients and the last applications' DNS records.

A restore test cannot tell the age of a record that was written during the dump.
"""
UNITS = kustomization.create_units(MORE, TIMEOUTS, after=AFTER)
