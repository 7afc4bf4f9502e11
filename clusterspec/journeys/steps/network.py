"""Library steps for DNS records and TCP ports, from a vantage point, a node or a pod."""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import cache

import pytest

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import UNEXPECTED_DNS_ANSWER
from clusterspec.journeys.shared.sentences import VANTAGE_BY_PHRASE, WITHIN_SUFFIX
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import COMPARISON, Comparison
from clusterspec.journeys.steps.declaration import Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.infrastructure_rules import PORT_NOT_BLOCKED, PORT_NOT_OPEN
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.polling import get_timeouts
from clusterspec.journeys.steps.workloads import OBJECT_NAME, WORKLOAD_KINDS, parse_ref, wait_for_ready_pod
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.nameservers import dns, record_data
from clusterspec.probes.network import tcp
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Refused, TimedOut, Unreachable
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.waiting import Timeouts

type StartClientPod = Callable[[str, Mapping[str, str]], Vantage]
type ResolveSource = Callable[[str | None], Vantage]

_NEW_POD = "a pod in the namespace"
_SOURCE = "|".join(
    (
        *VANTAGE_BY_PHRASE,
        rf'the (?:node|Pod|{WORKLOAD_KINDS}) "[^"]+"',
        rf'{_NEW_POD} "[^"]+"(?: labell?ed "[^"]+")?',
    )
)
_FROM = rf"(?: from (?P<source>{_SOURCE}))?"
_PORT = r'\d+|"[^"]+"'
_PORTS = range(1, 65536)
_BLOCKED_SECONDS = 1.0
"""How long a port must stay blocked, so that a single failed connection does not count."""


@pytest.fixture
def resolve_source(request: pytest.FixtureRequest, journey: Journey, eventually: Wait) -> ResolveSource:
    """Return a function that resolves a "from …" clause. Equal clauses share their temporary pod."""
    get_fixture = request.getfixturevalue

    @cache
    def start_pod(namespace: str, labels: str = "") -> Vantage:
        if not re.fullmatch(OBJECT_NAME, namespace):
            raise ValueError(f'"{namespace}" is not the name of a namespace')
        return get_fixture("start_client_pod")(namespace, _parse_labels(labels))

    def resolve(source: str | None) -> Vantage:
        if source is None or source in VANTAGE_BY_PHRASE:
            return journey.sentence.vantage(source)
        kind, names = source.split()[1], [journey.expand_text(name) for name in source.split('"')[1::2]]
        if source.startswith(_NEW_POD):
            return start_pod(*names)
        if kind == "node":
            return get_fixture("at_node")(names[0])
        ref, timeouts = parse_ref(kind, names[0]), get_timeouts(journey, None, "pod_ready")
        pod = wait_for_ready_pod(eventually, get_fixture("api"), ref, timeouts)
        return get_fixture("in_pod")(pod.namespace, pod.name)

    return resolve


def _parse_labels(text: str) -> dict[str, str]:
    pairs = text.replace(",", " ").split()
    if not all(re.fullmatch(r"[\w./-]+=[\w.-]*", pair) for pair in pairs):
        raise ValueError(f'write labels as "KEY=VALUE,KEY=VALUE", not "{text}"')
    return {key: value for key, _, value in (pair.partition("=") for pair in pairs)}


def _parse_host(text: str) -> str:
    """Accept only a hostname or an IP address, because `nc` might take other text for an option."""
    if not re.fullmatch(r"\w[\w.-]*|(?:[0-9a-fA-F]*:){2,}[0-9a-fA-F.]*", text):
        raise ValueError(f'"{text}" is not a hostname or an IP address')
    return text


def _parse_port(text: str) -> int:
    number = text.strip('"')
    if not number.isdecimal() or int(number) not in _PORTS:
        raise ValueError(f"{text} is not a port between 1 and 65535")
    return int(number)


def _get_effect(arguments: Arguments) -> Effect:
    sources = (arguments["source"], arguments.get("allowed_source", ""))
    return Effect.WRITES if any(source.startswith(_NEW_POD) for source in sources) else Effect.READS


def _get_subject(host: str) -> Ref:
    service = re.fullmatch(r"([^.]+)\.([^.]+)\.svc(?:\.cluster\.local\.?)?", host)
    return Ref("Service", service[2], service[1]) if service else Ref("Host", "", host.rstrip(".").lower())


def _list_subjects(arguments: Arguments) -> Iterator[Ref]:
    yield _get_subject(arguments["host"])
    if workload := re.fullmatch(rf'the (Pod|{WORKLOAD_KINDS}) "(.+)"', arguments["source"]):
        yield parse_ref(workload[1], workload[2])


def _validate_port_step(arguments: Arguments) -> None:
    for group, parse in (("host", _parse_host), ("port", _parse_port), ("open_port", _parse_port)):
        if arguments[group] and not placeholders.list_names(arguments[group]):
            parse(arguments[group])
    has_control = bool(arguments["open_port"] or arguments["allowed_source"])
    if arguments["state"] == "open" and has_control:
        raise ValueError("`but …` is only valid after `is blocked`")
    if arguments["state"] == "blocked" and not has_control:
        raise ValueError(
            "a host that is down would look blocked too; add `but port NUMBER is open` or `but open from …`"
        )


@library_step(
    rf"port (?P<port>{_PORT}) of {capture_quoted('host')} is (?P<state>open|blocked){_FROM}"
    rf"(?:,? but (?:port (?P<open_port>{_PORT}) is open|open from (?P<allowed_source>{_SOURCE})))?{WITHIN_SUFFIX}",
    area="Network",
    effect=_get_effect,
    subjects=_list_subjects,
    validate=_validate_port_step,
    examples=[
        'Then port 22 of "git.example.org" is open from the internet',
        'Then port 9090 of "git.example.org" is blocked from the internet but port 443 is open',
        (
            'Then port 5432 of "database.wiki.svc" is blocked from a pod in the namespace "default" '
            'but open from a pod in the namespace "wiki" labelled "app=wiki"'
        ),
    ],
)
def check_port(
    journey: Journey,
    eventually: Wait,
    resolve_source: ResolveSource,
    port: str,
    host: str,
    state: str,
    source: str | None,
    open_port: str | None,
    allowed_source: str | None,
    within: str | None,
) -> None:
    """Open a TCP connection. `is blocked` needs a `but …` clause, which proves that the host is up.

    The client is a vantage point, `the node "NAME"`, a pod of `the Deployment "NAMESPACE/NAME"` or of another
    workload, or `a pod in the namespace "NAME"`, which is created for the scenario.
    """
    host, number = _parse_host(journey.expand_text(host)), _parse_port(journey.expand_text(port))
    open_number, timeouts = _parse_port(journey.expand_text(open_port or port)), get_timeouts(journey, within)
    allowed_client = resolve_source(allowed_source or source)
    _wait_until_open(eventually, allowed_client, host, open_number, timeouts)
    if state == "blocked":
        _wait_until_blocked(eventually, resolve_source(source), host, number, timeouts)
        # The server may have stopped during that wait.
        _wait_until_open(eventually, allowed_client, host, open_number, Timeouts(within=0.0))


def _wait_until_open(eventually: Wait, client: Vantage, host: str, port: int, timeouts: Timeouts) -> None:
    with blaming(PORT_NOT_OPEN, _get_subject(host)):
        eventually(
            lambda: tcp.connect(client, host, port),
            lambda outcome: isinstance(outcome, Connected),
            expected=f"port {port} of {host} is open from {client.name}",
            timeouts=timeouts,
            vantage=client.name,
        )


def _wait_until_blocked(eventually: Wait, client: Vantage, host: str, port: int, timeouts: Timeouts) -> None:
    def connect() -> Connected | NetworkFailure:
        outcome = tcp.connect(client, host, port, timeout=3.0)
        if not isinstance(outcome, Connected | Refused | TimedOut | Unreachable):
            # For example, a client that cannot resolve the hostname might still reach its address.
            raise CannotObserve(f"whether port {port} of {host} is blocked", client.name, str(outcome))
        return outcome

    with blaming(PORT_NOT_BLOCKED, _get_subject(host)):
        eventually(
            connect,
            lambda outcome: not isinstance(outcome, Connected),
            expected=f"port {port} of {host} is blocked from {client.name}",
            timeouts=replace(timeouts, every=_BLOCKED_SECONDS, hold=_BLOCKED_SECONDS),
            vantage=client.name,
        )


@library_step(
    rf"the (?P<record_type>[A-Z][A-Z0-9]*) record of {capture_quoted('host')} {COMPARISON} "
    rf"at the name server {capture_quoted('server')}{_FROM}{WITHIN_SUFFIX}",
    area="Network",
    effect=_get_effect,
    subjects=_list_subjects,
    validate=lambda arguments: record_data.validate_type(arguments["record_type"]),
    examples=[
        'Then the MX record of "example.org" is "10 mail.example.org" at the name server "ns1.example.org"',
        'Then the TXT record of "example.org" contains "v=spf1" at the name server "ns1.example.org" from the VPS',
        'Then the AAAA record of "wiki.example.org" does not exist at the name server "ns1.example.org:5353"',
    ],
)
def check_dns_record(
    journey: Journey,
    eventually: Wait,
    resolve_source: ResolveSource,
    record_type: str,
    host: str,
    comparison: str,
    server: str,
    source: str | None,
    within: str | None,
) -> None:
    """Query a name server for any record type. An error or a referral never counts as `does not exist`.

    `contains` and `matches` must hold for one record, and the other comparisons for all. `contains` takes a whole
    record, or a part of a TXT record.
    """
    host, expected = journey.expand_text(host), journey.parse_comparison(comparison)
    if record_type not in record_data.TEXT_TYPES and expected.operand and "match" not in expected.verb:
        expected = replace(expected, operand=record_data.normalize(record_type, expected.operand))
    (address, port), client = _parse_server(journey.expand_text(server)), resolve_source(source)

    def query() -> dns.Answer | NetworkFailure:
        answer = dns.query(client, address, host, record_type, port=port)
        if isinstance(answer, dns.Answer) and answer.truncated:
            return dns.query(client, address, host, record_type, port=port, tcp=True)
        return answer

    with blaming(UNEXPECTED_DNS_ANSWER, _get_subject(host)):
        eventually(
            query,
            lambda answer: isinstance(answer, dns.Answer) and _has_records(answer, record_type, expected),
            expected=f"the {record_type} record of {host} {expected} at {address}",
            timeouts=get_timeouts(journey, within),
            vantage=client.name,
        )


def _parse_server(text: str) -> tuple[str, int]:
    with_port = re.fullmatch(r"(\[.+\]|[^:]+):(\d+)", text)
    host, port = (with_port[1], _parse_port(with_port[2])) if with_port else (text, dns.PORT)
    return _parse_host(host.strip("[]")), port


def _has_records(answer: dns.Answer, record_type: str, expected: Comparison) -> bool:
    if answer.rcode not in {"NOERROR", "NXDOMAIN"}:
        return False
    records = [record_data.normalize(record_type, data) for data in answer.data(record_type)]
    if not records:
        # RFC 2308, 2.2: without an SOA record, NS records are a referral and a CNAME is an unfinished answer.
        types = {record.split()[1] for record in (*answer.records, *answer.authority)}
        is_final = answer.rcode == "NXDOMAIN" or "SOA" in types or not types & {"NS", "CNAME"}
        return is_final and expected.holds(None)
    if "contain" in expected.verb and record_type not in record_data.TEXT_TYPES:
        return expected.holds(records)
    results = map(expected.holds, records)
    return any(results) if expected.verb in {"contains", "matches"} else all(results)
