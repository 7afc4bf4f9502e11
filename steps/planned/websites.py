"""Steps that check that a Git commit can update or publish a website.

One scenario edits the front page of the parent domain's website. Another publishes a test application over HTTPS by
adding a single Kustomize component line.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace

import yaml
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import UNEXPECTED_ANSWER, UNEXPECTED_CERTIFICATE
from clusterspec.journeys.shared.certificates import PORT
from clusterspec.journeys.shared.flux import ScratchFlux
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.shared.pods import StartEchoPods
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.shared.websites import request_https
from clusterspec.journeys.wiring import EditFile, GitBranch, ReadFolder, Scratch, Wait
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web.http import Response
from clusterspec.target.inventory import Acme, Inventory

scenarios("planned/websites.feature")

_COMMENT = re.compile(r"<!-- clusterspec [\w-]+ -->\n")
_FOLDER = "clusterspec-application"


@then("the public internet gets the ingress controller's certificate for the parent domain")
def own_website_is_in_cluster(
    workstation: Vantage, internet: Vantage, inventory: Inventory, acme: Acme, record: Recorder
) -> None:
    host, roots = inventory.dns.parent, acme.chosen.roots
    handshakes = {
        "at the ingress VIP": tls.handshake(workstation, str(inventory.vips.ingress), PORT, host, roots),
        "in public": tls.handshake(internet, host, PORT, host, roots),
    }
    with blaming(UNEXPECTED_CERTIFICATE, Ref("Host", "", host)):
        assert _is_same_certificate(*record(f"the certificates of {host}", handshakes).values()), "; ".join(
            f"{location}: {handshake}" for location, handshake in handshakes.items()
        )


def _is_same_certificate(inside: object, outside: object) -> bool:
    if not isinstance(inside, Handshake) or not isinstance(outside, Handshake):
        return False
    return inside.verified and inside.fingerprints[0] == outside.fingerprints[0]


@when("a commit adds an HTML comment to the website's front page", target_fixture="comment")
def comment_is_committed(inventory: Inventory, edit_file: EditFile, scratch: Scratch) -> Iterator[str]:
    _replace_test_comment(comment := f"<!-- clusterspec {scratch.host_label} -->\n", inventory, edit_file)
    yield comment.strip()
    _replace_test_comment("", inventory, edit_file)


def _replace_test_comment(text: str, inventory: Inventory, edit_file: EditFile) -> None:
    """Append text to the page after removing all test comments, including any left by a killed run."""
    location = str(inventory.gitops.website_branch), inventory.gitops.website_page
    edit_file(*location, lambda page: _COMMENT.sub("", page) + text)


@then("the public internet gets the page with that comment in time")
def page_has_comment(
    eventually: Wait, internet: Vantage, inventory: Inventory, acme: Acme, comment: str
) -> None:
    host = inventory.dns.parent
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host)):
        eventually(
            lambda: request_https(internet, host, acme.chosen.roots),
            _build_text_matcher(comment),
            expected=f"https://{host} has the text {comment}",
            timeouts="reload",
            vantage=internet.name,
        )


@dataclass(frozen=True, slots=True)
class Application:
    """A test application: its files in Git, its Service name, and the text that its pod returns."""

    files: Mapping[str, str]
    name: str
    answer: str


def _render_kustomization(*lines: str) -> dict[str, str]:
    return {
        f"{_FOLDER}/kustomization.yaml": "".join(
            f"{line}\n" for line in ("resources: [service.yaml]", *lines)
        )
    }


@given("an application in Git that has a Service and no Ingress", target_fixture="application")
def application_in_git(
    read_folder: ReadFolder,
    inventory: Inventory,
    own_flux: ScratchFlux,
    git_branch: GitBranch,
    start_greeters: StartEchoPods,
) -> Application:
    files = _read_https_component(read_folder, inventory, own_flux)
    greeters = start_greeters([inventory.workers[0].name])
    return _deploy_application(files, greeters.service, inventory, own_flux, git_branch)


def _read_https_component(
    read_folder: ReadFolder, inventory: Inventory, own_flux: ScratchFlux
) -> Mapping[str, str]:
    component = str(inventory.gitops.https_component)
    files = read_folder(own_flux.platform.branch, component)
    require_any(f"folder {component}", files, Ref("Folder", "", component))
    return files


def _deploy_application(
    component: Mapping[str, str],
    label: str,
    inventory: Inventory,
    own_flux: ScratchFlux,
    git_branch: GitBranch,
) -> Application:
    """Commit the component's files and a Service that selects `app=<label>`, and have Flux apply the Service."""
    name = f"line-{own_flux.scratch.host_label}"
    spec = {"selector": {"app": label}, "ports": [{"port": 80, "targetPort": 8080}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}
    files = {**component, f"{_FOLDER}/service.yaml": yaml.safe_dump(service), **_render_kustomization()}
    git_branch.push(files)
    own_flux.source(_FOLDER, git_branch.name)
    own_flux.kustomization(_FOLDER, _FOLDER, f"./{_FOLDER}", domain=inventory.cluster.domain)
    return Application(files, name, own_flux.scratch.namespace)


@when("a commit adds the platform's HTTPS component to the application's kustomization, in one line")
def line_is_committed(inventory: Inventory, git_branch: GitBranch, application: Application) -> None:
    git_branch.push(
        {**application.files, **_render_kustomization(f"components: [../{inventory.gitops.https_component}]")}
    )


@then("the application answers the public internet with a trusted certificate in time")
def application_is_public(
    eventually: Wait,
    internet: Vantage,
    inventory: Inventory,
    acme: Acme,
    timeouts: TimeoutsByName,
    application: Application,
) -> None:
    # The DNS record and the ACME challenge may each take one zone refresh to reach the VPS.
    issuance_timeouts = timeouts["certificate_issued"]
    host = f"{application.name}.{inventory.cluster.domain}"
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", host)):
        eventually(
            lambda: request_https(internet, host, acme.chosen.roots),
            _build_text_matcher(application.answer),
            expected=f"https://{host} has the text {application.answer}",
            timeouts=replace(
                issuance_timeouts, within=issuance_timeouts.within + inventory.dns.refresh, every=2.0
            ),
            vantage=internet.name,
        )


def _build_text_matcher(text: str) -> Callable[[object], bool]:
    return lambda answer: isinstance(answer, Response) and text in answer.text
