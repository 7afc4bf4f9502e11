"""Every fault has one run in the matrix, in which its scenarios cannot be red because of another fault."""

import pytest

from tests.proof.batches import FEW, Batch, batches, conflicts, observers
from tests.unit.lab.faults.test_catalogue import FAULTS, SCENARIOS

BATCHES = batches(FAULTS.values())
CONFORMANCE = [name for name, text in SCENARIOS.items() if "conformance" in text.tags]
OBSERVERS = observers([*FAULTS.values()], CONFORMANCE)


def test_every_scenario_expected_to_fail_runs_with_some_fault() -> None:
    turned = {
        name for name in CONFORMANCE if any(fault.is_expected_to_fail(name) for fault in FAULTS.values())
    }
    assert {name for names in OBSERVERS.values() for name in names} == turned


def test_a_fault_runs_all_its_scenarios_or_at_least_one_per_feature_if_there_are_many() -> None:
    for slug, chosen in OBSERVERS.items():
        turned = set(filter(FAULTS[slug].is_expected_to_fail, CONFORMANCE))
        assert set(chosen) == turned if len(turned) <= FEW else set(chosen) <= turned, slug
        if slug not in {"api_vip_unheld", "quorum_lost"}:
            assert {name.feature for name in chosen} == {name.feature for name in turned}, slug


def test_every_fault_is_in_exactly_one_batch() -> None:
    assert sorted(fault.slug for batch in BATCHES for fault in batch) == sorted(FAULTS)


@pytest.mark.parametrize("batch", [each for each in BATCHES if each[1:]], ids=lambda batch: batch[0].slug)
def test_faults_in_a_batch_do_not_conflict(batch: Batch) -> None:
    assert list(conflicts(batch, CONFORMANCE)) == []


@pytest.mark.parametrize(
    ("slugs", "why"),
    [
        ("quorum_lost workload_idle", "quorum_lost needs a run of its own"),
        ("proxy_header_sent node_restriction_off", "node_restriction_off restarts the API servers"),
        ("http_passed_on idle_connections_cut", "both change vps: /etc/nginx/nginx.conf"),
        ("vps_proxy_stopped client_public", "vps_proxy_stopped may turn code-needs-client-secret[Gitea] red"),
    ],
)
def test_conflict_between_faults_is_reported_with_its_reason(slugs: str, why: str) -> None:
    assert why in "\n".join(conflicts(tuple(FAULTS[slug] for slug in slugs.split()), CONFORMANCE))
