"""Which Ingresses no controller serves. Classes belong to the whole cluster, so each case has the server alone."""

from datetime import UTC, datetime, timedelta

import pytest

from clusterspec.check import health
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.vantage import LocalVantage
from tests.apiserver.objects import READY
from tests.apiserver.site import Site

NGINX, TRAEFIK = "k8s.io/ingress-nginx", "traefik.io/ingress-controller"
OWN = f"--controller-class={NGINX}"
GROUP = "/apis/networking.k8s.io/v1"
ADDRESS = {"loadBalancer": {"ingress": [{"ip": "192.0.2.2"}]}}
ELSEWHERE = {"loadBalancer": {"ingress": [{"ip": "192.0.2.3"}]}}
CASES = {
    # The controller, its arguments, whether its class is the default; the annotation, an address, and the finding.
    "dropped": (NGINX, [OWN], True, "", True, "NoIngressClass"),
    "stand-in": (NGINX, [f"--providers.nginx.controllerClass={NGINX}"], True, "", True, "NoIngressClass"),
    "never-taken": (TRAEFIK, [], False, "", False, "NoIngressClass"),
    "other-class": (NGINX, [OWN], True, "private", False, "UnknownIngressClass"),
    "watched": (NGINX, [OWN, "--watch-ingress-without-class=true"], True, "", True, ""),
    "cloud": (NGINX, [OWN], True, "", True, ""),
    "tolerant": (TRAEFIK, [], True, "", True, ""),
    "annotated": (NGINX, [OWN], True, "legacy", True, ""),
}


@pytest.mark.parametrize("name", CASES)
def test_an_ingress_is_a_finding_only_if_no_controller_serves_it(empty_apiserver, name):
    server = empty_apiserver
    controller, arguments, default, annotation, addressed, reason = CASES[name]
    site = Site(name)
    marked = {"annotations": {"ingressclass.kubernetes.io/is-default-class": str(default).lower()}}
    site.add("IngressClass", "public", metadata=marked, spec={"controller": controller})
    site.workload("proxy", READY, app={"args": arguments})
    site.web(READY)
    site.add(
        "Ingress",
        "other",
        spec={
            "defaultBackend": site.items[-1]["spec"]["rules"][0]["http"]["paths"][0]["backend"],
            "ingressClassName": "public",
        },
    )
    site.create(server)
    path = f"{GROUP}/namespaces/{name}/ingresses"
    for one in ("other", "web")[: 1 + addressed]:
        server.set_status(f"{path}/{one}", ELSEWHERE if (name, one) == ("cloud", "web") else ADDRESS)
    notes = {"kubernetes.io/ingress.class": annotation or None}
    edit = {"metadata": {"annotations": notes}, "spec": {"ingressClassName": None}}
    server.request("PATCH", f"{path}/web", edit, content_type="application/merge-patch+json")

    snapshot = health.capture_snapshot(
        Api(server.kubeconfig, LocalVantage("here"), timeout=120), name, logs=False
    )
    snapshot.taken = datetime.now(UTC) + timedelta(minutes=5)
    assert [str(one).split(": ")[:2] for one in health.list_confirmed_findings(snapshot)] == [
        [f"Ingress {name}/web", reason]
    ] * bool(reason)
    assert (health.trace_root_cause(snapshot, site.host, "tls").certainty == "cause") is bool(reason)
