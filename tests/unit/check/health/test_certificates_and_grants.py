"""The level of a renewal loop and of a grant, and the Ingress classes whose Secrets are not served."""

import pytest

from clusterspec.check import health
from tests.apiserver.site import Site
from tests.unit.check.health.examples.certificates.validity import LETS_ENCRYPT, ended_yesterday, renewed
from tests.unit.check.health.objects import RBAC, of_cluster

OWN = {"selfSigned": {}}
STAGING = {"acme": {"server": "https://acme-staging-v02.api.letsencrypt.org/directory"}}
OTHER_ACME = {"acme": {"server": "https://acme.example.org/directory"}}


def levels(site, *reasons):
    found = health.list_confirmed_findings(health.snapshot_from_objects(site.items))
    return [finding.level for finding in found if finding.reason in reasons]


@pytest.mark.parametrize(
    ("issuer", "hours", "spec", "level"),
    [
        (LETS_ENCRYPT, 2160, {"renewBeforePercentage": 99}, "problem"),
        (LETS_ENCRYPT, 160, {"renewBefore": "144h"}, "problem"),
        (OTHER_ACME, 2160, {"renewBefore": "2136h0m0s"}, "problem"),
        (STAGING, 2160, {"renewBefore": "2159h"}, "problem"),
        ({"vault": {"path": "pki/sign/web"}}, 720 + 30 / 3600, {"renewBefore": "720h"}, "problem"),
        (None, 2160, {"renewBefore": "2159h30m"}, "problem"),
        (None, 2160, {"renewBeforePercentage": 99}, "warning"),
        (OWN, 2160, {"renewBefore": "2159h"}, "warning"),
        (OWN, 2160, {"renewBefore": "2136h"}, ""),
        (OWN, 1, {"renewBefore": "45m"}, ""),
        (OTHER_ACME, 24, {}, ""),
        (STAGING, 2160, {"renewBeforePercentage": 99}, ""),
        (LETS_ENCRYPT, 160, {"renewBefore": "720h"}, ""),
        (LETS_ENCRYPT, 2160, {"renewBefore": "1440h"}, ""),
        (LETS_ENCRYPT, 2160, {"renewBefore": "2159h", "renewal": {"policy": "Disabled"}}, ""),
    ],
)
def test_a_renewal_loop_is_detected_from_the_issued_certificate_lifetime(issuer, hours, spec, level):
    site = Site("shop")
    renewed(site, issuer, hours, **spec)
    assert levels(site, "RenewalLoop") == [level] * bool(level)


@pytest.mark.parametrize(
    ("name", "controller", "is_served"),
    [
        ("alb", "", False),
        ("public", "ingress.k8s.aws/alb", False),
        ("", "eks.amazonaws.com/alb", False),
        ("tailscale", "tailscale.com/ts-ingress", False),
        ("alb", "ingress.k8s.alibabacloud/alb", True),
        ("", "k8s.io/ingress-nginx", True),
    ],
)
def test_an_expired_tls_secret_is_reported_only_if_the_controller_serves_it(name, controller, is_served):
    site = Site("shop")
    ended_yesterday(site)
    site.item("Ingress")["spec"]["ingressClassName"] = name
    if controller:
        version, spec = "networking.k8s.io/v1", {"controller": controller}
        made = of_cluster(site, version, "IngressClass", name or "usual", spec=spec)
        made["metadata"]["annotations"] = {"ingressclass.kubernetes.io/is-default-class": "true"}
    assert levels(site, "CertificateExpired") == ["problem"] * is_served


ANONYMOUS, EVERY = (
    {"kind": "Group", "name": f"system:{name}"} for name in ("unauthenticated", "authenticated")
)
SYSTEM = {"kind": "ServiceAccount", "name": "default", "namespace": "kube-system"}
SHIPPED = {"labels": {"kubernetes.io/bootstrapping": "rbac-defaults"}}


def rule(verb, resource, *names, group=""):
    return {"verbs": [verb], "resources": [resource], "apiGroups": [group], "resourceNames": [*names]}


@pytest.mark.parametrize(
    ("subjects", "granted", "metadata", "level"),
    [
        ([ANONYMOUS], rule("list", "version", group="example.org"), {}, ""),
        ([ANONYMOUS], rule("list", "nodes"), {}, "warning"),
        ([ANONYMOUS], rule("get", "secrets", "login"), {}, "problem"),
        ([ANONYMOUS], rule("patch", "configmaps"), {}, "problem"),
        ([EVERY], rule("use", "podsecuritypolicies", "restricted", group="policy"), {}, ""),
        ([EVERY], rule("use", "podsecuritypolicies", "privileged", group="policy"), {}, "warning"),
        ([EVERY], rule("create", "tokenreviews", group="authentication.k8s.io"), {}, ""),
        ([EVERY], rule("create", "builds/docker", group="build.openshift.io"), SHIPPED, "warning"),
        ([SYSTEM], rule("*", "*"), {"name": "minikube-rbac"}, "warning"),
        ([SYSTEM], rule("*", "*"), SHIPPED, "warning"),
        ([SYSTEM], rule("*", "*"), {}, "problem"),
        ([SYSTEM, EVERY], rule("*", "*"), {"name": "minikube-rbac"}, "problem"),
        ([ANONYMOUS], rule("*", "*"), SHIPPED, "problem"),
    ],
)
def test_a_broad_rbac_grant_is_a_problem_only_if_it_allows_writes_or_reading_secrets(
    subjects, granted, metadata, level
):
    site = Site("shop")
    of_cluster(site, RBAC, "ClusterRole", "own", rules=[granted])
    reference = {"kind": "ClusterRole", "name": "own"}
    binding = of_cluster(site, RBAC, "ClusterRoleBinding", "own", roleRef=reference, subjects=subjects)
    binding["metadata"].update(metadata)
    assert levels(site, "AnonymousAccess", "GrantedToEveryAccount") == [level] * bool(level)
