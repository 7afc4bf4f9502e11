"""The specification of one cluster has the values that its steps used, or else the words of the feature."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.core import paths
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.probes.waiting import NeverHappened, Seen, Timeouts, WaitReport
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.reports import publish
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.pages import phrases, specification
from clusterspec.reports.record.model import NotJudged, Observation, Run, Step, Verdict
from clusterspec.runner import verdicts
from clusterspec.target.inventory.load import load
from clusterspec.target.inventory.write import flatten_inventory
from tests.unit.reports.made import run, scenario, step

FEATURES = paths.FEATURES
INVENTORY = load(paths.LAB_INVENTORY)
LAB = flatten_inventory(INVENTORY)
EVERYTHING = {
    **LAB,
    "talos.version": "v1.11.0",
    "talos.extensions": '["tailscale"]',
    "talos.worker_extensions": "[]",
    "tailnet.days_left": "30",
}
STANDS_FOR_A_VALUE = re.compile(
    r"\b(?:planned|in time|the inventory|promised|configured|chosen \w*\s?environment|allowed group)\b|[{}]"
)
WITHOUT_A_VALUE = {"every PrometheusRule is loaded, and every rule is evaluated in time and without error"}
"""Each rule has an interval of its own."""
READ_ELSEWHERE = {
    "acme.environment": ("clusterspec/target/inventory/services.py", "self.environment"),
    "logs.retention": ("steps/observability/logs.py", "settings.retention"),
    "patience.bootstrap.within": ("steps/bootstrap/turnkey.py", 'timeouts["bootstrap"]'),
    "patience.cold_start.within": ("steps/platform/cold_start.py", 'timeouts["cold_start"]'),
    "identity.code_lifetime": ("clusterspec/journeys/shared/relying_parties.py", "identity.code_lifetime"),
    "cluster.idle_workloads": (
        "clusterspec/check/health/settings/inventory_keys.py",
        "cluster.idle_workloads",
    ),
    "tailnet.days_left": ("clusterspec/target/tailnet.py", "tailnet.days_left"),
    "talos.version": ("steps/nodes/talos.py", "planned_image.version"),
    "talos.extensions": ("steps/nodes/talos.py", "planned_image.extensions_of"),
    "talos.worker_extensions": ("steps/nodes/talos.py", "planned_image.extensions_of"),
}
"""The keys that the step module of their feature does not spell out: the file that reads each, and by which words."""


def waited(*limits: float) -> tuple[Observation, ...]:
    return tuple(Observation("it", "holds", within=limit) for limit in limits)


def said(feature: str, written: str | Step, settings: dict[str, str] = LAB, **more: object) -> str:
    one = step(f"Then {written}") if isinstance(written, str) else written
    holder = scenario("a", feature_file=f"features/{feature}.feature", **more)
    return "".join(words.text for words in phrases.PhraseFiller(settings).step(holder, one))


def written_in(feature: str, keywords: str = "Given|When|Then|And|But") -> list[str]:
    source = (FEATURES / f"{feature}.feature").read_text("utf-8")
    return re.findall(rf"^ *(?:{keywords}):? (?!this fails)(.*)", source, re.MULTILINE)


def page(made: Run) -> str:
    return specification.render(made, evaluate_run(made), Path(), Redactor())


def test_every_placeholder_phrase_is_replaced_by_a_value() -> None:
    # Else: add it to clusterspec/reports/pages/phrases.toml, with the key that its step reads.
    names = [file.relative_to(FEATURES).with_suffix("").as_posix() for file in FEATURES.rglob("*.feature")]
    values, left = phrases.PhraseFiller(EVERYTHING), set()
    for name in names:
        holder = scenario("a", id="a[Gitea]", feature_file=f"features/{name}.feature")
        for written in () if name.startswith("planned/") else written_in(name):
            sentence = values.step(holder, step(f"Then {written}", observations=waited(30)))
            if any(STANDS_FOR_A_VALUE.search(words.text) for words in sentence if not words.filled):
                left.add(written)
    assert left == WITHOUT_A_VALUE


def test_every_phrase_is_in_its_feature_and_names_a_key_that_its_steps_read() -> None:
    wrong = []
    for feature, entries in phrases.load_phrases().items():
        if feature == phrases.EVERY_FEATURE:
            continue
        lines = written_in(feature, "Feature|Scenario|Given|When|Then|And|But")
        for phrase, words in entries:
            if not any(map(phrase.search, lines)):
                wrong.append(f"{feature} does not say {phrase.pattern}")
            for key in re.findall(r"\{(\w+\.[\w.]+)\}", words):
                file, spelt = READ_ELSEWHERE.get(key, (f"steps/{feature}.py", key))
                if spelt not in (paths.ROOT / file).read_text("utf-8"):
                    wrong.append(f"{file} does not read {key}")
    assert wrong == []


def test_the_same_phrase_gets_the_value_for_its_own_feature() -> None:
    settings = {"cluster.days_left": "21", "acme.days_left": "30"}
    assert said("certificates/cluster", "valid for the planned days", settings) == "valid for 21 more days"
    assert said("certificates/issuance", "valid for the planned days", settings) == "valid for 30 more days"


def test_the_phrase_in_time_is_replaced_by_the_wait_timeout_even_on_failure() -> None:
    def bound(**more: object) -> str:
        return said("dns/external_dns", step("Then it goes in time", **more))

    error = NeverHappened(
        WaitReport("it goes, within 1 s or so", Timeouts(15, hold=2), (Seen(0, "no"),), 1, 15)
    )
    assert bound(observations=waited(150)) == "it goes within 150 s"
    assert bound(observations=waited(120, 0, 120)) == "it goes within 2 min each"
    assert bound(error=verdicts.describe_error(error)) == "it goes within 15 s"
    assert bound(observations=waited(30, 60)) == bound() == "it goes in time"


def test_a_configured_limit_is_shown_instead_of_an_unrelated_wait_timeout() -> None:
    silences = step("Then it ends in time", observations=waited(10))
    assert said("observability/alerts", silences) == "it ends within 7 days"
    rest = step("Then they start in time", observations=waited(412.3))
    assert said("platform/cold_start", rest) == "they start within 10 min"


def test_a_phrase_is_kept_if_its_value_is_missing_or_redacted_or_the_feature_is_custom() -> None:
    written = "the planned issuer is at the API VIP"
    assert said("certificates/switch", written) == "the issuer letsencrypt-prod is at the API VIP 10.0.3.1"
    assert said("certificates/switch", written, {}) == written
    assert said("certificates/switch", written, {"acme.issuer": "a[redacted: token]"}) == written
    assert said("shop", written) == written
    assert said("shop", '"{extra.shop.host}" {a.b}', {"extra.shop.host": "60s"}) == '"60s" {a.b}'


def test_an_inserted_value_is_not_expanded_again() -> None:
    settings = {**LAB, "acme.issuer": r"the API VIP {vips.api} \1"}
    assert (
        said("certificates/switch", "the planned issuer", settings) == r"the issuer the API VIP {vips.api} \1"
    )


def test_step_text_names_the_next_worker_if_the_first_was_skipped_as_offline() -> None:
    settings, written = {**LAB, "cluster.optional_nodes": '["worker0"]'}, "a pod on the first worker"
    away = (NotJudged(1, "1 node", phrases.SKIPPED_NODE_REASON, ("worker0",)),)
    assert said("dns/powerdns", written) == "a pod on worker0"
    assert said("dns/powerdns", written, settings, tags=("needs:workers=2",)) == "a pod on worker0"
    assert (
        said("dns/powerdns", written, settings, tags=("needs:nodes",), not_judged=away) == "a pod on worker1"
    )
    assert said("dns/powerdns", written, settings) == written, "its record does not say who was away"


def test_the_websites_phrase_lists_observed_and_inventory_hosts() -> None:
    seen = Observation("the Ingresses", "", fact=facts.encode([Ingress("shop", "b", ("b.example",))]))
    given = step("Given the websites of the cluster", observations=(seen,))
    settings = {"services.wiki.host": "a.example"}
    assert said("certificates/tls", given, settings) == "the websites a.example and b.example"
    assert said("certificates/tls", replace(given, observations=()), settings) == given.text


@pytest.mark.parametrize("stated", [None, True, False])
def test_a_platform_specific_step_is_shown_only_if_it_is_checked(*, stated: bool | None) -> None:
    inventory = replace(INVENTORY, cluster=replace(INVENTORY.cluster, conventions=stated))
    for platform in ("the reference platform", "the roadmap's platform"):
        shown = said("nodes/nodes", f"on {platform}, it holds", flatten_inventory(inventory))
        assert shown == ("it holds" if inventory.conventions else "")


def test_the_page_lists_applicable_scenarios_in_file_order_with_verdicts() -> None:
    shown = page(
        run(
            scenario("second", Verdict.FAIL, line=20),
            scenario("first", line=10),
            scenario("elsewhere", Verdict.UNSUPPORTED),
            scenario("later", Verdict.PLANNED),
        )
    )
    headings = [re.sub("<[^>]*>", "", each).split() for each in re.findall("<h4>.*", shown)]
    assert headings == [["first", "pass"], ["second", "fail"]]
    assert "Not shown: 1 unsupported and 1 planned." in shown
    assert "it did not" in shown.lower()


def test_wait_limits_are_shown_only_on_steps_after_an_action() -> None:
    sentences = {"Given a pod": 10, "When it goes": 20, "Then it returns": 30, "And it stays": 40}
    steps = tuple(step(each, observations=waited(limit)) for each, limit in sentences.items())
    shown = page(run(scenario("acts", steps=steps), scenario("looks", steps=steps[2:])))
    assert re.findall(r"\(within (\d+) s\)", shown) == ["30", "40"]


def test_markup_is_escaped_and_no_external_resource_is_loaded() -> None:
    markup = '"><script>alert(1)</script>'
    steps = (step(f"Then the API VIP {markup}", table=((markup,),), docstring=markup),)
    hostile = scenario(markup, feature=markup, feature_file="features/nodes/nodes.feature", steps=steps)
    shown = page(run(hostile, cluster=markup, settings={"vips.api": markup, "nodes.a.name": markup}))
    assert "<b>&#34;&gt;&lt;script&gt;" in shown
    assert "<script" not in shown
    assert re.findall(r"https?://(?!www\.w3\.org/2000/svg)", shown) == []


def test_an_unfinished_run_replaces_the_previous_page_and_is_not_green(tmp_path: Path) -> None:
    made = run(scenario("a"))
    folder = tmp_path / "runs" / made.id
    folder.mkdir(parents=True)
    assert publish.write_reports(tmp_path, folder, made, Redactor())[0] == ()
    assert f'href="{specification.PAGE}"' in (tmp_path / publish.PAGE).read_text("utf-8")
    assert "Green" in (tmp_path / specification.PAGE).read_text("utf-8")
    publish.write_reports(tmp_path, folder, replace(made, finished=""), Redactor(), with_page=False)
    assert "Green" not in (tmp_path / specification.PAGE).read_text("utf-8")
