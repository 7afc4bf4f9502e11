"""All scenarios and workers of a run know which credentials were refused."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.collection.conftest import FEATURE, STEPS, Suite
from tests.unit.probes.servers import serving

SIGNS_IN = """
@then("it signs in")
def signs_in(eventually):
    from clusterspec.probes.vantage import LocalVantage
    from clusterspec.probes.waiting import Timeouts
    from clusterspec.probes.web import http

    eventually(
        lambda: http.get(LocalVantage("here"), "URL", headers={"Authorization": "Basic YWRtaW46b3V0ZGF0ZWQ="}),
        lambda answer: answer.status == 200,
        expected="it signs in",
        timeouts=Timeouts(within=20),
    )
"""


def test_a_refused_password_is_sent_once_by_four_scenarios_in_two_workers(suite: Suite) -> None:
    asked = []

    class Refusing(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            asked.append(self.path)
            self.send_error(401)

    with serving(ThreadingHTTPServer(("127.0.0.1", 0), Refusing)) as port:
        steps = STEPS + SIGNS_IN.replace("URL", f"http://127.0.0.1:{port}/")
        for name in "abcd":
            feature = FEATURE.replace("Then it is hot", "Then it signs in").replace("It is hot", name)
            suite.add(f"water/{name}", feature, steps)
        suite.run_alone("-n", "2", "-m", "conformance")
    assert (suite.verdicts(), asked) == (dict.fromkeys("abcd", "fail"), ["/"])
