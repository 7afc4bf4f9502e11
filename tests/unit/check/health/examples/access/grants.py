from clusterspec.check.health.access.grants import (
    ANONYMOUS_ACCESS,
    GRANTED_TO_EVERY_ACCOUNT,
    POD_ADMINISTERS_CLUSTER,
)
from tests.apiserver.objects import READY
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.objects import RBAC, of_cluster


def bound(site, role, kind, name, **subject):
    reference = {"kind": "ClusterRole", "name": role}
    subjects = [{"kind": kind, "name": name, **subject}]
    of_cluster(site, RBAC, "ClusterRoleBinding", "open", roleRef=reference, subjects=subjects)


@failing(ANONYMOUS_ACCESS)
def anonymous_administrator(site):
    bound(site, "cluster-admin", "User", "system:anonymous")


@harmless(ANONYMOUS_ACCESS)
def cluster_info(site):
    rule = {
        "apiGroups": [""],
        "resources": ["configmaps"],
        "resourceNames": ["cluster-info"],
        "verbs": ["get"],
    }
    of_cluster(site, RBAC, "ClusterRole", "info", rules=[rule])
    bound(site, "info", "User", "system:anonymous")


@failing(GRANTED_TO_EVERY_ACCOUNT)
def every_account_edits(site):
    bound(site, "edit", "Group", "system:serviceaccounts")


@harmless(GRANTED_TO_EVERY_ACCOUNT)
def everybody_views(site):
    bound(site, "view", "Group", "system:authenticated")


@failing(POD_ADMINISTERS_CLUSTER)
def application_administers(site, name="web"):
    site.workload(name, READY, serviceAccountName=name)
    bound(site, "cluster-admin", "ServiceAccount", name, namespace=site.name)


@harmless(POD_ADMINISTERS_CLUSTER)
def flux_administers(site):
    application_administers(site, "kustomize-controller")
