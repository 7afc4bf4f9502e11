"""A commit moves the test website of the default lab from Ingress to HTTPRoute; its scenarios stay green.

Neither the inventory nor a feature is edited. The commit is reverted afterwards. The reports are in
reports/out/proof/httproute.
"""

import re
from contextlib import contextmanager
from operator import not_
from pathlib import Path

from clusterspec.lab.artifacts import pins, toolchain
from clusterspec.lab.artifacts.source import download_source
from clusterspec.lab.faults import target_access
from clusterspec.lab.units import kustomization, publishing
from clusterspec.lab.units.layer_01_infrastructure import git_server
from clusterspec.lab.variants.gateway import gateways
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.programs import cache
from clusterspec.target.programs.cache_layout import CacheLayout
from tests import shared_lab as labs
from tests.products.variant import red

ADDED = Path(__file__).parent / "httproute"
PROVIDERS = """\
            - --providers.kubernetescrd=true
            - --providers.kubernetesgateway.statusaddress.service.namespace=ingress-system
            - --providers.kubernetesgateway.statusaddress.service.name=ingress-nginx-controller
"""
OF_WEBSITES = (
    *("networking/websites", "networking/ingress", "networking/vps_proxy"),
    *("websites-answer-visitor", "only-planned-hosts-public", "login-where-planned"),
    *("certificates/cluster", "certificates/issuance", "dns/external_dns", "platform/health", "nothing-lost"),
)
APPLIED = Timeouts(within=300.0, every=2.0, hold=4.0)


def edit(file, pattern, replacement):
    text, count = re.subn(pattern, lambda _: replacement, file.read_text(), flags=re.DOTALL)
    assert count == 1, f"{file} has {pattern!r} {count} times"
    file.write_text(text)


def move(k8s):
    """Change the manifests: the controller and external-dns read routes, and the website has only routes."""
    site = k8s / "test-app/site.yaml"
    ingresses = r"apiVersion: networking.k8s.io/v1\nkind: Ingress\n.*---\n(?=apiVersion: cert-manager)"
    edit(site, ingresses, (ADDED / "routes.yaml").read_text() + "---\n")
    controller = k8s / "ingress-nginx/traefik.yaml"
    edit(controller, r"(?=            - --providers.kubernetesingressnginx=true)", PROVIDERS)
    edit(controller, r"\Z", "---\n" + (ADDED / "gateway-api.yaml").read_text())
    edit(
        k8s / "external-dns/external-dns.yaml",
        r"sources: \[ingress\]",
        "sources: [ingress, gateway-httproute]",
    )


def definitions():
    """Those of Gateway API and of Traefik, as the variant `gateway` has them."""
    pinned = pins.load(variants=["gateway"])
    (module,) = (library for library in pinned.libraries if library.name == "gateway-api")
    source = download_source(
        module, toolchain.find(pinned.toolchain), CacheLayout(cache.default_root()).build_cache
    )
    return gateways.render_crds(file for pattern in module.manifests for file in source.glob(pattern))


def unapplied(lab):
    names = ("ingress-nginx", "external-dns", "test-app")
    lacks = [why for name in names for why in kustomization.readiness_problems(lab, name)]
    return lacks or publishing.http_problems(lab, "test-app", "/")


def commit(lab, checkout, *command):
    """Run a command that commits; return when Flux has applied that, and a visitor gets the website."""
    lab.run(
        ["git", "-C", checkout, "-c", "user.name=operator", "-c", "user.email=operator@localhost", *command]
    )
    # Not a push: the server's hook would run on this machine.
    lab.run(["git", f"--git-dir={git_server.repository(lab)}", "fetch", checkout, "main:main"])
    eventually(lambda: unapplied(lab), not_, expected="Flux has applied the commit", timeouts=APPLIED)


@contextmanager
def moved(lab, checkout):
    lab.run(["git", "clone", git_server.repository(lab), checkout])
    move(checkout / "k8s")
    defined = definitions()
    lab.apply(defined)
    try:
        commit(lab, checkout, "commit", "--all", "--message=Move the test website to HTTPRoutes")
        yield
    finally:
        commit(lab, checkout, "revert", "--no-edit", "HEAD")
        lab.kubectl("delete", "--filename=-", stdin=defined)
        lab.kubectl("delete", "--namespace=test-app", "--ignore-not-found", "secret/website-tls")


def test_website_scenarios_stay_green_after_a_move_from_ingress_to_httproute(kept, tmp_path):
    lab, reports = target_access.require_lab(kept.target()), labs.REPORTS / "httproute"
    # In one folder, so that the second run compares with the first.
    before = kept.specification("-m", "conformance", only=OF_WEBSITES, workers=2, out=reports)
    assert red(before) == {}
    with moved(lab, tmp_path / "platform"):
        routes = lab.kubectl("get", "--namespace=test-app", "--output=name", "ingresses,httproutes").stdout
        after = kept.specification("-m", "conformance", only=OF_WEBSITES, workers=2, out=reports)
    assert {name.partition(".")[0] for name in routes.split()} == {"httproute"}
    assert red(after) == {}
    assert after.verdicts == before.verdicts
    assert after.verdicts["hosts-answer"] == after.verdicts["login-where-planned"] == "pass"
