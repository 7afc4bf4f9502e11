"""A repeated request must not contradict what the failed step observed."""

import pytest

from clusterspec.check.diagnosis import facts
from clusterspec.check.tracing import websites
from clusterspec.check.tracing.failed_step import Failure
from clusterspec.check.tracing.hops import Trace
from clusterspec.core.findings.path import Link
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.outcomes import Untrusted
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.pages import Page
from clusterspec.reports.record.model import Scenario, Step, Verdict

URL = "https://photos.example.org/"


@pytest.mark.parametrize(
    ("observed", "has_cause"),
    [(Response(200), False), (Page(URL, Response(200)), False), (Untrusted("unknown CA"), True)],
)
def test_tls_is_blamed_only_if_the_step_got_no_response(observed, has_cause):
    step = Step(keyword="Then", text=f'"{URL}" answers', verdict=Verdict.FAIL, fact=facts.encode(observed))
    scenario = Scenario(id="photos", node="", feature="", name="", verdict=Verdict.FAIL, steps=(step,))
    untrusted = Trace((Link(Ref.read("Controller"), "affected", "certificate not trusted"),), symptom="tls")
    network = websites.Network(lambda _url: untrusted, None)
    assert (
        bool(websites.find_url_causes(URL, Failure(scenario, step, observed, {}), None, network)) is has_cause
    )
