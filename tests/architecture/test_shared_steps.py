"""Every shared step has a test in which it must fail."""

from clusterspec.core.findings.finding import Found
from tests.apiserver.journeys.test_own_scenarios import CA_STEPS, SENTENCES
from tests.integration.journeys.restores.test_near_misses import CHECK_STEPS, SETUP_STEPS
from tests.shared_steps import EXAMPLES, find_step


def test_every_shared_step_has_a_failing_test_case():
    near_misses = [
        *(text for text, verdict in (SENTENCES | CA_STEPS).items() if verdict.startswith("fail")),
        *(text for text, _damage in SETUP_STEPS),
        *(text for text, _damage, error in CHECK_STEPS if error is Found),
    ]
    assert {find_step(text).step_func for text in near_misses} == {
        find_step(text).step_func for text in EXAMPLES
    }
