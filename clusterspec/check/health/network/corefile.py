"""Find Service DNS names for which a CoreDNS `template` returns an error.

The template plugin runs before `kubernetes` regardless of its position in the block (coredns/coredns, plugin.cfg and
plugin/template/template.go). A snapshot omits the Corefile, so it is evaluated during scrubbing, and only the result is
stored, under the key `REFUSED_SERVICES_FIELD`.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping

REFUSED_SERVICES_FIELD = "refusedServices"
"""Field added to a scrubbed ConfigMap: the DNS response code for each Service, by "namespace/name"."""
_WORD = re.compile(r'"((?:[^"\\]|\\.)*)"|(#.*)|(\S+)')
_RESPONSE_CODES = frozenset({"FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"})
# Unlike Go, Python does not match in linear time, so potentially slow patterns are not evaluated.
_REPEATED_GROUP = re.compile(r"\)[*+{]")
_MAX_REPETITIONS = 4


@dataclass
class _Directive:
    """A Corefile directive: its name and arguments (`words`), and the directives inside its braces (`block`)."""

    words: list[str]
    block: list[_Directive] = field(default_factory=list["_Directive"])

    def named(self, name: str) -> list[_Directive]:
        return [inner for inner in self.block if inner.words[:1] == [name]]


def find_refused_services(config_map: JsonObject, services: Iterable[Ref]) -> dict[str, str]:
    """Map each rejected Service ("namespace/name") to the DNS error code that a Corefile template returns."""
    text = str(get_mapping(config_map, "data").get("Corefile", ""))
    if "template" not in text:
        return {}
    servers = _parse_corefile(text).block
    domains = {
        zone
        for server in servers
        for plugin in server.named("kubernetes")
        for zone in _parse_zones(plugin.words[1:] or server.words)
        if zone != "." and not zone.endswith(".arpa.")
    }
    codes = {
        f"{service.namespace}/{service.name}": _find_response_code(
            servers, f"{service.name}.{service.namespace}.svc.{domain}"
        )
        for service in services
        for domain in sorted(domains)[:1]
    }
    return {service: code for service, code in codes.items() if code in _RESPONSE_CODES}


def _parse_corefile(text: str) -> _Directive:
    open_blocks = [_Directive([])]
    for row in text.splitlines():
        current = None
        for quoted, comment, word in _WORD.findall(row):
            if word == "}":
                current, open_blocks = None, open_blocks[:-1] or open_blocks
            elif not comment:
                if current is None:
                    current = _Directive([])
                    open_blocks[-1].block.append(current)
                if word == "{":
                    open_blocks.append(current)
                    current = None
                else:
                    current.words.append(quoted or word)
    return open_blocks[0]


def _parse_zones(words: Iterable[str]) -> Iterator[str]:
    """Yield each zone that is served on port 53, with its last dot: "dns://cluster.local:53" is "cluster.local."."""
    for word in words:
        zone, _, port = word.removeprefix("dns://").removesuffix(",").lower().partition(":")
        if port in {"", "53"}:
            yield f"{zone.rstrip('.')}."


def _measure_zone_match(words: Iterable[str], name: str) -> int:
    """Return the length of the longest zone that contains a DNS name; 0 if none does."""
    return max(
        (len(zone) for zone in _parse_zones(words) if zone == "." or f".{name}".endswith(f".{zone}")),
        default=0,
    )


def _find_response_code(servers: list[_Directive], name: str) -> str:
    """Return the response code that a template gives to an A query; "" if none is known to apply."""
    server = max(servers, key=lambda server: _measure_zone_match(server.words, name))
    if server.named("view"):
        return ""
    for template in server.named("template"):
        query, zones = template.words[1:3], template.words[3:]
        handles_query = len(query) == 2 and query[0] in {"IN", "ANY"} and query[1] in {"A", "ANY"}  # noqa: PLR2004
        if not handles_query or not _measure_zone_match(zones or server.words, name):
            continue
        patterns = [word for match in template.named("match") for word in match.words[1:]]
        matches = _matches(patterns or [""], name)
        if matches is None or template.named("expr"):
            return ""
        if matches:
            return next((code.words[-1] for code in template.named("rcode")), "NOERROR")
        if not any(
            _measure_zone_match(fallthrough.words[1:] or ["."], name)
            for fallthrough in template.named("fallthrough")
        ):
            return "SERVFAIL"
    return ""


def _matches(patterns: list[str], name: str) -> bool | None:
    """Whether any pattern matches a DNS name; None if Python cannot evaluate the patterns safely."""
    for pattern in patterns:
        repetitions = sum(map(pattern.count, "*+?{"))
        if _REPEATED_GROUP.search(pattern) or repetitions > _MAX_REPETITIONS or "[[:" in pattern:
            return None
    try:
        return any(re.search(pattern, name) for pattern in patterns)
    except re.error:
        return None
