"""Every name in the catalogue of faults exists: scenarios, incidents, objects of the lab."""

import dataclasses
import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from pytest_bdd.gherkin_parser import Scenario, get_gherkin_document

from clusterspec.bootstrap.repository import decision as rules
from clusterspec.check.diagnosis import causes
from clusterspec.check.diagnosis.known_issue import match_never
from clusterspec.check.diagnosis.scenario import Name
from clusterspec.journeys.features import rows
from clusterspec.lab.faults import symptoms, target_access
from clusterspec.lab.faults.catalogue import discover, map_causes_to_scenarios
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.kubernetes import ObjectChanged
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.lab.faults.placeholders import expand_text
from clusterspec.probes.kubernetes import Workload
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.target.inventory import load
from clusterspec.target.target import Target
from tests.unfinished import allow_until_ci
from tests.unit.lab.faults.made import target

ROOT = Path(__file__).parents[4]
LAB = load(ROOT / "inventories/lab.toml")
FAULTS = discover()
INCIDENTS = causes.discover()
TARGET = target()
NAMES = re.compile(r"\{([a-z][\w. -]*)\}")
ASKED_FOR = {
    "node",
    "address",
    "image",
    "secret store",
    "dns service",
    "website service",
    "sealed secret",
    "git url",
    "above etcd",
}
"""Values of a host, or from the API."""
NOT_TO_BE_BROKEN = {
    "firecrawl-scrapes": "the lab has no Firecrawl; tests/unit/probes/web/test_firecrawl.py has its failures",
    **dict.fromkeys(
        (
            *("talos-answers", "talos-booted", "talos-conditions-met", "talos-extensions", "talos-health"),
            *("talos-needs-certificate", "talos-no-diagnostics", "talos-version", "talos-worker-reboots"),
        ),
        "the lab's nodes do not run Talos; tests/products/test_talos_cluster.py turns each red",
    ),
    **dict.fromkeys(
        ("bootstrap-without-crash-loop", "second-apply-changes-nothing"),
        "tests/products/throwaway/test_throwaway.py turns each red with a fault in the repository",
    ),
    "selected-applications-answer": "tests/products/throwaway/test_throwaway_slices.py turns it red with a wrong port",
    "destroy-leaves-no-trace": (
        "what would be left over must not be left over by the proof either; tests/lab/kill proves the sweep"
    ),
    "commit-backed-up": "a fault would have to outlive the rebuild; backup_store_full makes such a run fail",
    "commit-survives-rebuild": "likewise; its second step shows that without the restore the user is unknown",
    "layers-complete-in-order": (
        "it is judged from the record of a build, before a fault can be there; tests/unit/target has the order"
    ),
    "bootstrap-within-time": "likewise",
    "units-start-after-their-needs": "likewise",
    "secrets-before-identity-before-applications": "likewise",
}
"""Scenarios that fail with no fault, and the reason."""
LETS_IN = frozenset({"client_public", "code_lifetime_long", "outsiders_let_in", "redirect_uri_open"})
"""Faults that only make the identity provider admit a user that it must refuse."""
NEVER_LET_IN = {
    "wrong-password-refused": "no setting of the provider takes a wrong password",
    "disabled-account-refused": "likewise a disabled account",
    "forgery-refused[*, an altered state, *]": (
        "each application compares the state itself, and has no setting for it"
    ),
    "forgery-refused[*, a code of another client, *]": (
        "the provider binds a code to its client, and has no setting for it"
    ),
    "foreign-audience-refused": (
        "each application compares the audience itself; only Vault can accept further ones"
    ),
    "code-needs-verifier": (
        "the provider has a setting that requires a challenge, but none that ignores one"
    ),
    "code-single-use": "the provider has no setting for it",
}
"""Refusals that no fault can turn into an admission, and the reason. They fail if the provider does not answer."""
PARTIES = re.compile(rf"\b({'|'.join(each.name for each in APPLICATIONS.values())})\b")
BREAKS = ROOT / "tests/repository/breaks"
"""Scenarios of decisions are not proven by faults: each of these files breaks a valid repository."""
TRIED_ELSEWHERE = {
    "repository-readable": (
        "what a reader does not understand is tried beside each reader in tests/unit/bootstrap/repository"
    ),
    "waivers-needed": "likewise, beside the waivers",
}
"""Decisions about the audit itself."""


@dataclass(frozen=True)
class Text:
    """The tags and the steps of a scenario."""

    tags: frozenset[str]
    text: str


def scenarios() -> Iterator[tuple[Name, Text]]:
    """Yield every scenario of the specification, with its own and its feature's tags."""
    for file in sorted((ROOT / "features").rglob("*.feature")):
        feature = get_gherkin_document(str(file)).feature
        stem = file.relative_to(ROOT / "features").with_suffix("").as_posix()
        inside = [child.rule.children for child in feature.children if child.rule]
        for child in [*feature.children, *(one for children in inside for one in children)]:
            if child.scenario:
                tags = {tag.name.removeprefix("@") for tag in (*feature.tags, *child.scenario.tags)}
                scenario = Text(frozenset(tags), " ".join(step.text for step in child.scenario.steps))
                (known,) = (tag.removeprefix("id:") for tag in tags if tag.startswith("id:"))
                for row in _rows(child.scenario):
                    yield Name(stem, known, row), scenario


def _rows(scenario: Scenario) -> list[str]:
    """Objects of the lab."""
    found = [
        ", ".join(row)
        for table in scenario.examples
        for row in rows.expand(
            [tag.name for tag in table.tags],
            [[cell.value for cell in row.cells] for row in table.table_body or ()],
            lambda: LAB,
        )
    ]
    return found or [""]


SCENARIOS = dict(scenarios())


def test_every_scenario_that_a_fault_names_exists() -> None:
    assert _by_fault(lambda fault: _lost((*fault.must_fail, *fault.may_fail))) == {}


def test_fault_cause_is_a_known_issue_or_a_finding_reason() -> None:
    for slug, fault in FAULTS.items():
        assert fault.cause in INCIDENTS or re.fullmatch(r"[A-Z]\w+", fault.cause), slug
        assert expand_text(TARGET, fault.object), slug


def test_fault_constant_is_named_after_its_slug() -> None:
    source = "\n".join(file.read_text() for file in (ROOT / "clusterspec/lab/faults/catalogue").glob("*.py"))
    assert [slug for slug in FAULTS if f'{slug.upper()} = Fault(\n    slug="{slug}"' not in source] == []


def test_every_scenario_is_expected_to_fail_under_some_fault() -> None:
    promised = {name for name, scenario in SCENARIOS.items() if not {"decision", "planned"} & scenario.tags}
    proven = {name for name in promised if any(fault.is_expected_to_fail(name) for fault in FAULTS.values())}
    # An application without a fault of its own has the same scenarios as the others.
    patterns = {pattern for fault in FAULTS.values() for pattern in fault.must_fail}
    broken = {party for pattern in patterns for party in PARTIES.findall(pattern)}
    elsewhere = {_of_any_party(name) for name in proven}
    excused = {
        name
        for name in promised - proven
        if _of_any_party(name) in elsewhere and broken.isdisjoint(PARTIES.findall(name.row))
    }
    unproven = promised - proven - excused
    reading = {str(name) for name in unproven if "readonly" in SCENARIOS[name].tags} - set(NOT_TO_BE_BROKEN)
    assert set(map(str, unproven)) - reading == set(NOT_TO_BE_BROKEN)
    allow_until_ci(reading, "no fault yet; name it in `must_fail` of one")


def test_every_alerting_rule_of_the_lab_is_the_symptom_of_a_fault() -> None:
    rules = (ROOT / "provisioning/k8s/monitoring-stack/rules.yaml").read_text()
    awaited = {fault.shows.expected for fault in FAULTS.values() if fault.shows}
    unproven = {
        name for name in re.findall(r"alert: (\w+)", rules) if f"the alert {name} fires" not in awaited
    }
    # Scenarios wait for the first two. The last needs a notification to be due: tests/products lets it fire.
    assert unproven == {LAB.alerts.watchdog, LAB.alerts.failing_pod, "AlertmanagerFailedToSendAlerts"}


def test_every_access_denial_scenario_fails_under_a_fault_that_grants_access() -> None:
    chapters = ("identity/refusals", "identity/forgeries", "identity/codes")
    refusals = [name for name in SCENARIOS if name.feature in chapters]
    missed = {
        _of_any_party(name)
        for name in SCENARIOS
        if any(FAULTS[slug].is_expected_to_fail(name) for slug in LETS_IN)
    }
    never = [name for name in refusals if _of_any_party(name) not in missed]
    assert [str(name) for name in never if not any(map(name.matches, NEVER_LET_IN))] == []
    assert [pattern for pattern in NEVER_LET_IN if not any(name.matches(pattern) for name in never)] == []


def _of_any_party(name: Name) -> Name:
    return dataclasses.replace(name, row=PARTIES.sub("*", name.row))


def test_every_repository_check_has_a_failing_sample_repository() -> None:
    broken = [slug for slug in rules.discover() if (BREAKS / f"{slug}.toml").is_file()]
    unbroken = {
        str(name)
        for name, scenario in SCENARIOS.items()
        if "decision" in scenario.tags and not any(f"rule:{slug}" in scenario.tags for slug in broken)
    }
    assert unbroken == set(TRIED_ELSEWHERE)


def test_incident_has_a_reproduce_command_exactly_if_a_fault_causes_it() -> None:
    for slug, incident in INCIDENTS.items():
        faults = {each.slug for each in FAULTS.values() if each.cause == slug}
        assert bool(incident.reproduce) is bool(faults), slug
        assert not faults or incident.reproduce.rpartition(" ")[2] in faults, slug
        assert all((incident.symptom, incident.cause, incident.remediation)), slug


def test_every_incident_pattern_matches_a_scenario() -> None:
    lost = [(slug, pattern) for slug, incident in INCIDENTS.items() for pattern in _lost(incident.about)]
    assert lost == []


def test_incident_does_not_repeat_the_must_fail_patterns_of_its_faults() -> None:
    """An incident has `unproven` exactly if no fault has it as cause."""
    for slug, incident in INCIDENTS.items():
        red = {pattern for fault in FAULTS.values() if fault.cause == slug for pattern in fault.must_fail}
        assert red & set(incident.about) == set(), slug


def test_every_recognizable_incident_explains_a_scenario() -> None:
    known = causes.link_issues_to_scenarios(map_causes_to_scenarios())
    assert [
        slug for slug, each in INCIDENTS.items() if each.matches is not match_never and not known[slug].about
    ] == []


def _by_fault(wrong: Callable[[Fault], list[str]]) -> dict[str, list[str]]:
    """Return what is wrong with each fault. A test for each would take longer to set up than to run."""
    return {slug: found for slug, fault in FAULTS.items() if (found := wrong(fault))}


def _lost(patterns: Iterable[str]) -> list[str]:
    """Return the patterns that match no scenario."""
    return [each for each in patterns if not any(name.matches(each) for name in SCENARIOS)]


def test_no_fault_patches_a_secret() -> None:
    """The journal contains what a patch changes, so a patch must not change a Secret."""
    assert _by_fault(lambda fault: [path for path in _patched(fault) if "/secrets/" in path]) == {}


def test_no_fault_patches_a_status_subresource() -> None:
    """A controller writes the status: it would differ after the reverting, which would never succeed."""
    assert _by_fault(lambda fault: [path for path in _patched(fault) if path.endswith("/status")]) == {}


def test_faults_use_placeholders_instead_of_lab_specific_values() -> None:
    """A fault uses names of the inventory only."""
    lab = {
        LAB.cluster.domain,
        *(f"namespaces/{each.namespace}" for each in LAB.services.values()),
        *(pool.name for pool in LAB.pools),
        *(f"{node.name!r}" for node in LAB.nodes),
        *(f"{each.workload}" for each in LAB.services.values() if each.workload not in {None, "keycloak"}),
        *map(str, (LAB.vips.api, LAB.vips.dns, LAB.vips.ingress, LAB.routes.advertised)),
    }
    assert _by_fault(lambda fault: [*filter(repr(fault.kind).__contains__, lab)]) == {}


def test_every_fault_placeholder_resolves_in_the_lab_inventory() -> None:
    names = {name for fault in FAULTS.values() for name in NAMES.findall(repr(fault.kind))}
    known = {name for name in names if name not in ASKED_FOR and not name.startswith("pods of ")}
    assert [name for name in known if not expand_text(TARGET, f"{{{name}}}")] == []


@pytest.mark.parametrize(
    ("words", "are"),
    [
        ("{services.powerdns.namespace}/{services.powerdns.workload}", "dns-system/powerdns"),
        ("{services.identity.workload}", "keycloak"),
        ("{pool of ingress} {pool of dns} {pool of services}", "ingress-pool dns-pool services-pool"),
        ("{half of the services} {beyond the route}", "10.0.3.4-10.0.3.12 10.0.3.40-10.0.3.60"),
        ("{etcd snapshots}", "kube-system/cronjobs/etcd-snapshot"),
        ("{website} {name server} {mirrored registry}", "test ns2 registry-upstream.example"),
        ("{spare}/{prefix}", "10.0.255.254/16"),
        ("a{2} ${name:-x} { spaced }", "a{2} ${name:-x} { spaced }"),
    ],
)
def test_placeholders_expand_to_inventory_values(words: str, are: str) -> None:
    assert expand_text(TARGET, words) == are


@pytest.mark.parametrize("name", ["services.none.namespace", "repository.path", "dns.nothing", "unheard"])
def test_placeholder_missing_from_the_inventory_is_an_error(name: str) -> None:
    with pytest.raises(LookupError, match=f"the inventory has no {name}"):
        expand_text(TARGET, f"{{{name}}}")


def test_placeholder_value_is_escaped_in_a_regular_expression() -> None:
    assert expand_text(TARGET, r"\.{vips.dns}$", escaped=True) == r"\.10\.0\.3\.3$"


def test_symptom_checks_query_the_names_from_the_inventory(monkeypatch: pytest.MonkeyPatch) -> None:
    asked: list[tuple[object, ...]] = []

    def workload(kind: str) -> Callable[[object, str, str], Workload]:
        def found(_api: object, namespace: str, name: str) -> Workload:
            asked.append((kind, namespace, name))
            return Workload(kind, namespace, name, 0, 0, 0)

        return found

    def handshake(*words: object) -> Refused:
        asked.append((words[3],))
        return Refused()

    def get(_target: Target, path: str) -> None:
        asked.append((path,))

    here: Any = object()
    seen_from_here = dataclasses.replace(TARGET, vantages={"workstation": here})
    monkeypatch.setattr(target_access, "connect_api", lambda _target: None)  # pyright: ignore[reportUnknownLambdaType]
    monkeypatch.setattr(symptoms.kubernetes, "deployment", workload("Deployment"))
    monkeypatch.setattr(symptoms.kubernetes, "daemonset", workload("DaemonSet"))
    monkeypatch.setattr(symptoms.kubernetes, "pods", lambda _api, _namespace: ())
    monkeypatch.setattr(symptoms.tls, "handshake", handshake)
    monkeypatch.setattr(symptoms, "get_object", get)
    gates = (
        symptoms.detect_no_pods("sealed-secrets"),
        symptoms.detect_no_pods("metallb", "DaemonSet"),
        symptoms.detect_certificate_chain("test-app", by="staging"),
        symptoms.detect_rollout(kubernetes.workload_path("identity"), "FAKETIME"),
    )
    assert asked == []
    assert [gate.holds(seen_from_here) for gate in gates] == [True, True, False, False]
    assert asked == [
        ("Deployment", "kube-system", "sealed-secrets-controller"),
        ("DaemonSet", "metallb-system", "metallb-speaker"),
        ("test.test-cluster.agentydragon.com",),
        ("test.test-cluster.agentydragon.com",),
        ("/apis/apps/v1/namespaces/identity/deployments/keycloak",),
    ]
    assert not any("{" in gate.expected for gate in gates)


def test_no_symptom_description_contains_a_placeholder() -> None:
    assert [slug for slug, fault in FAULTS.items() if fault.shows and "{" in fault.shows.expected] == []


def _patched(fault: Fault) -> list[str]:
    """Return the paths of the objects that are changed and restored."""
    kinds = fault.kind.parts if isinstance(fault.kind, Together) else (fault.kind,)
    return [kind.path for kind in kinds if isinstance(kind, ObjectChanged)]
