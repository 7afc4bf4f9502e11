"""Find Services whose DNS names CoreDNS is configured to reject."""

from collections import defaultdict
from collections.abc import Iterator, Mapping

from clusterspec.check.health.fields import PodIndex, is_ready, to_single_line
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.network import corefile
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.text import join_with_and

NAME_REFUSED = Rule(
    "NameRefused",
    summary="A CoreDNS `template` returns an error for a Service's DNS name. This is a warning unless a log "
    "confirms it.",
    remediation="Remove the `template` block from the Corefile, or narrow its zone and `match` pattern.",
    failing="The Corefile has `template IN A shop.svc.cluster.local` with `rcode NXDOMAIN`.",
    harmless="The template rejects only AAAA queries, or search-domain expansions of external names.",
    check="services",
    level="warning",
    needs=("Service", "ConfigMap"),
)

_NAMES_SHOWN = 3


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Report a Corefile that rejects Service names and, as effects, the Services that pods cannot resolve."""
    for config_map in _find_dns_config_maps(snapshot):
        codes: Mapping[str, str] = get_mapping(snapshot.get(config_map), corefile.REFUSED_SERVICES_FIELD)
        if not codes:
            continue
        failures = _find_failed_lookups(snapshot)
        refused = [Ref.parse(f"Service {name}") for name in sorted(codes)]
        refused.sort(key=lambda service: service not in failures)
        response_codes = join_with_and(sorted({*codes.values()}))
        names = join_with_and([*map(str, refused)], _NAMES_SHOWN)
        yield Finding.of(
            NAME_REFUSED,
            config_map,
            f"a template in its Corefile answers {response_codes} for {names}",
            remediation="Remove the CoreDNS template, or narrow its zone and match pattern: "
            f"`{config_map.kubectl('edit')}`",
        )
        for service in filter(failures.__contains__, refused):
            yield Finding.of(
                NAME_REFUSED,
                service,
                "the cluster DNS returns an error for its hostname",
                next(iter(failures[service].values())),
                level="problem",
                because=(config_map,),
                needed_by=failures[service],
            )


def _find_dns_config_maps(snapshot: Snapshot) -> list[Ref]:
    """Return the ConfigMaps of the cluster's DNS. Another CoreDNS may serve other clients, with other names."""
    workloads = [
        workload
        for service in messages.find_dns_services(snapshot)
        for workload in Service(snapshot, service).workloads()
    ]
    if not workloads:
        return [Ref("ConfigMap", "kube-system", "coredns")]
    references = (
        use for workload in workloads for use in snapshot.derived(ReferenceIndex).of.get(workload, ())
    )
    return list(dict.fromkeys(use.target for use in references if use.target.kind == "ConfigMap"))


def _find_failed_lookups(snapshot: Snapshot) -> Mapping[Ref, Mapping[Ref, Evidence]]:
    """Return, for each Service, the workloads that failed to resolve it and their last error line."""
    failures = defaultdict[Ref, dict[Ref, Evidence]](dict)
    for log in snapshot.logs:
        log_text = log.errors if is_ready(snapshot.get(log.pod)) else log.text
        for text in filter(messages.DNS_FAILURE.search, log_text.splitlines()):
            quote = quote_log(log.pod, log.container, to_single_line(text))
            for service in messages.find_unreachable_services(
                snapshot, text, log.pod.namespace, anywhere=False
            ):
                failures[service][snapshot.derived(PodIndex).top(log.pod)] = quote
    return dict(failures)
