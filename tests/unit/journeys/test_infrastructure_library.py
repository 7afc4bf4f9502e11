"""Near misses of the library steps for DNS records, ports and PromQL."""

import math
from unittest import mock

import pytest

from clusterspec.journeys.steps import metrics, network
from clusterspec.journeys.steps.comparisons import parse_comparison
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.observability.servers import Sample
from clusterspec.probes.outcomes import CannotObserve, Refused, TimedOut, Unresolvable
from clusterspec.probes.waiting import Timeouts

JOURNEY = mock.Mock(expand_text=str, parse_comparison=lambda text: parse_comparison(text, str))
JOURNEY.sentence.timeouts.return_value = Timeouts(within=0.0)
SOA = "a. SOA ns.a. admin.a. 1 1 1 1 1"


def poll_once(observe, until, **_options):
    assert until(observe())


def get_verdict(step, **clauses):
    """Run a step with these parts of its sentence, from the default vantage point and without a time limit."""
    try:
        step(JOURNEY, poll_once, mock.Mock(), source=None, within=None, **clauses)
    except AssertionError:
        return "fail"
    except CannotObserve:
        return "unknown"
    return "pass"


def check_port(host, state, allowed_source=None):
    return get_verdict(
        network.check_port, port="1", host=host, state=state, open_port=None, allowed_source=allowed_source
    )


def answer(*records, **fields):
    return Answer("NOERROR", tuple(f"a. {record}" for record in records), **fields)


@pytest.mark.parametrize(
    ("record_type", "comparison", "response", "verdict"),
    [
        ("MX", 'is "10 Mail.a"', answer("MX 10 mail.A."), "pass"),
        ("MX", 'is "10 mail.a"', answer("MX 10 mail.a.", "MX 20 other.a."), "fail"),
        ("AAAA", 'is "2001:DB8:0::1"', answer("AAAA 2001:db8::1"), "pass"),
        ("CAA", r'is "0 issue \"ca.example\""', answer('CAA 0 issue "ca.example"'), "pass"),
        ("A", 'contains "192.0.2.1"', answer("A 192.0.2.10"), "fail"),
        ("A", 'contains "192.0.2.1"', answer("A 192.0.2.10", "A 192.0.2.1"), "pass"),
        ("A", 'is not "192.0.2.1"', answer("A 192.0.2.10", "A 192.0.2.1"), "fail"),
        ("A", 'is not "192.0.2.1"', Answer("NXDOMAIN"), "fail"),
        ("A", "exists", answer("CNAME b."), "fail"),
        ("TXT", 'contains "p=AB"', answer('TXT "v=DKIM1; p=A" "B"', 'TXT "other"'), "pass"),
        ("TXT", 'contains "p=ab"', answer('TXT "p=AB"'), "fail"),
        ("TXT", 'does not contain "+all"', answer('TXT "v=spf1 +all"', 'TXT "other"'), "fail"),
        ("A", "does not exist", Answer("NXDOMAIN"), "pass"),
        ("A", "does not exist", answer(authority=(SOA,)), "pass"),
        ("A", "does not exist", answer(authority=("a. NS ns.b.",)), "fail"),
        ("A", "does not exist", Answer("SERVFAIL"), "fail"),
        ("A", "does not exist", TimedOut(), "fail"),
    ],
)
def test_dns_records_are_compared_after_a_truncated_response(record_type, comparison, response, verdict):
    with mock.patch.object(network.dns, "query", side_effect=[answer(truncated=True), response]) as query:
        actual = get_verdict(
            network.check_dns_record,
            record_type=record_type,
            host="a",
            comparison=comparison,
            server="[::1]:54",
        )
    assert actual == verdict
    assert query.call_args == mock.call(mock.ANY, "::1", "a", record_type, port=54, tcp=True)


@pytest.mark.parametrize(
    ("outcomes", "verdict"),
    [
        ([Connected(), TimedOut(), Connected()], "pass"),
        ([Connected(), Connected()], "fail"),
        ([Refused()], "fail"),
        ([Connected(), Refused(), Refused()], "fail"),
        ([Connected(), Unresolvable("db", "no such name")], "unknown"),
    ],
)
def test_port_counts_as_blocked_only_if_the_control_connection_succeeds(outcomes, verdict):
    with mock.patch.object(network.tcp, "connect", side_effect=outcomes):
        assert check_port("db", "blocked", allowed_source="the VPS") == verdict


@pytest.mark.parametrize("host", ["-e", "a b", "a:80", "https://a", ""])
def test_host_must_be_a_hostname_or_an_ip_address(host):
    with pytest.raises(ValueError, match="is not a hostname"):
        check_port(host, "open")


@pytest.mark.parametrize(
    ("values", "comparison", "is_met"),
    [
        ([1.0, 1.0], "is 1", True),
        ([1.0, 0.0], "is 1", False),
        ([], "is at most 1", False),
        ([math.nan], "is not 0", False),
        ([math.inf], "is at least 5", True),
        ([math.inf], "is at most 5", False),
        ([0.1], "is at most 0.1", True),
    ],
)
def test_a_metric_comparison_passes_only_if_every_series_meets_it(values, comparison, is_met):
    samples = [Sample({}, value) for value in values]
    assert metrics.evaluate_samples(samples, parse_comparison(comparison, str)).is_met is is_met


def test_placeholder_value_is_escaped_in_a_metrics_query():
    lookup = {"job": "a'} or b", "host": "a.b", "range": "5m"}.get
    assert (
        metrics.expand_query("rate(up{job='{job}',host=~'{host}:.*'}[{range}])", lookup)
        == r"rate(up{job='a\x27} or b',host=~'a\x5c.b:.*'}[5m])"
    )
    with pytest.raises(ValueError, match="put it in quotes"):
        metrics.expand_query("sum({job})", lookup)
