"""Check the prerequisites for renewing each cert-manager Certificate: issuer, ACME account, solver and CAA.

An issuer stays Ready long after one of these prerequisites breaks. The checks order no certificate and change no DNS
zone.
"""

import json
import secrets
from base64 import b64decode
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path
from typing import Any, cast
from urllib.parse import urlsplit

import dns.exception
import dns.tsig
import dns.update

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.order import deduplicate_findings, sort_findings
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import decode_data, labels_of, namespace_of
from clusterspec.core.kube.objects import Objects, ref_of
from clusterspec.probes.nameservers import dns as names
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.outcomes import CannotObserve, Malformed, NetworkFailure
from clusterspec.probes.recovery import acme
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http

ISSUER_MISSING = Rule(
    "IssuerMissing",
    summary="The issuer of a Certificate does not exist, so its next renewal will fail.",
    remediation="Set issuerRef to an existing issuer.",
    failing="The ClusterIssuer of a valid Certificate was deleted.",
    harmless="The Certificate names an external issuer of another API group.",
)
SECRET_MISSING = Rule(
    "SecretMissing",
    summary="A Secret or Secret key that an issuer needs for the next certificate renewal is missing.",
    remediation="Restore the Secret or its missing key.",
    failing="The issuer is still Ready, but its solver's credentials Secret was deleted.",
    harmless="A ClusterIssuer's Secret is in cert-manager's namespace rather than the Certificate's namespace.",
)
ACME_ACCOUNT_UNUSABLE = Rule(
    "AcmeAccountUnusable",
    summary="The ACME server does not accept the account of an issuer.",
    remediation="Correct the ACME server URL, or delete the account key Secret to register again.",
    failing="The account of a Ready issuer was deactivated.",
    harmless="The ACME server rejects one nonce, then accepts the account on retry.",
)
NO_SOLVER = Rule(
    "NoSolver",
    summary="None of the issuer's solvers matches one of a Certificate's DNS names.",
    remediation="Add an ACME solver for this DNS name, or widen an existing solver's selector.",
    failing="A Certificate has a wildcard DNS name, but its issuer only has an HTTP-01 solver.",
    harmless="One solver's selector excludes the name, but another solver has no selector.",
)
SOLVER_REFUSED = Rule(
    "SolverRefused",
    summary="The DNS server does not let an ACME solver create the DNS-01 challenge record.",
    remediation="Configure the ACME solver with the DNS server's address and current key.",
    failing="The TSIG key was replaced on the server, but not in the solver's Secret.",
    harmless="The DNS server accepts the TSIG key, and rejects the test update only because its prerequisite is "
    "not met.",
)
CAA_FORBIDS = Rule(
    "CaaForbids",
    summary="A domain's CAA records do not allow the issuer's CA to issue certificates.",
    remediation="Add the CA to the CAA records.",
    failing="The zone's CAA records only allow a different CA.",
    harmless="The zone's CAA records only allow a different CA, but the hostname's own CAA records allow the "
    "issuer's CA.",
)
CHALLENGE_DIVERTED = Rule(
    "ChallengeDiverted",
    summary="A CNAME redirects a Certificate's DNS-01 challenge to a DNS name that no solver updates.",
    remediation="Remove the CNAME record, or set cnameStrategy: Follow on the solver.",
    failing="`_acme-challenge` is a CNAME left over from a previous provider.",
    harmless="The CNAME comes from a wildcard record, which the challenge's TXT record will override.",
)
KINDS = ("Certificate", "Issuer", "ClusterIssuer", "Secret", "Service")
"""The kinds that `find_blockers` reads."""
_TSIG_ALGORITHMS = {"HMACMD5": "hmac-md5.sig-alg.reg.int", "HMACSHA1": "hmac-sha1"}
_CERT_MANAGER_GROUPS = {"", "cert-manager.io"}


@dataclass(frozen=True, slots=True)
class Surroundings:
    """The vantage points and settings that the renewal checks need.

    Attributes:
        namespace: The namespace of cert-manager, which holds the Secrets of ClusterIssuers.
        outside: A machine outside the cluster, from which the ACME server is contacted.
        inside: A cluster node, from which the solvers' DNS servers are contacted.
        ask: Takes a DNS name and a record type, and returns the answer of public DNS.
        folder: A directory to which an issuer's CA bundle can be written.

    """

    namespace: str
    outside: Vantage
    inside: Vantage
    ask: Callable[[str, str], names.Answer | NetworkFailure]
    folder: Path


def find_blockers(objects: Objects, around: Surroundings) -> list[Finding]:
    """Return findings for problems that would block a certificate renewal. Raises CannotObserve."""
    findings: list[Finding] = []
    certificates_by_issuer: dict[str, tuple[JsonObject, list[JsonObject]]] = {}
    for certificate in objects.all("Certificate"):
        issuer_ref = get_mapping(certificate, "spec", "issuerRef")
        kind = issuer_ref.get("kind") or "Issuer"
        if issuer_ref.get("group", "") not in _CERT_MANAGER_GROUPS or kind not in {"Issuer", "ClusterIssuer"}:
            continue
        if issuer := objects.get(
            Ref(kind, namespace_of(certificate) if kind == "Issuer" else "", issuer_ref["name"])
        ):
            certificates_by_issuer.setdefault(ref_of(issuer), (issuer, []))[1].append(certificate)
        else:
            message = f"its {kind} {issuer_ref['name']} does not exist"
            findings.append(Finding.of(ISSUER_MISSING, ref_of(certificate), message))
    for issuer, certificates in certificates_by_issuer.values():
        findings += _Issuer(objects, around, issuer).find_blockers(certificates)
    return sort_findings(deduplicate_findings(findings))


@dataclass(frozen=True, slots=True)
class _Issuer:
    objects: Objects
    surroundings: Surroundings
    issuer: JsonObject

    def find_blockers(self, certificates: list[JsonObject]) -> Iterator[Finding]:
        spec = get_mapping(self.issuer, "spec")
        missing = [ref for ref in _find_secret_refs(spec) if self._read_secret_value(ref) is None]
        for reference in missing:
            what = f"Secret {self._namespace}/{reference['name']}"
            if "key" in reference:
                what += f", key {reference['key']}"
            yield self._finding(SECRET_MISSING, f"the next renewal needs the {what}, which is missing")
        if not missing and (settings := get_mapping(spec, "acme")):
            yield from self._check_acme(settings, certificates)

    @property
    def _namespace(self) -> str:
        return namespace_of(self.issuer) or self.surroundings.namespace

    def _read_secret_value(self, reference: JsonObject) -> bytes | None:
        secret = self.objects.get(Ref("Secret", self._namespace, reference["name"]))
        if not secret:
            return None
        default = None if "key" in reference else b""
        return decode_data(secret).get(reference.get("key") or "tls.key", default)

    def _finding(self, rule: Rule, message: str) -> Finding:
        return Finding.of(rule, ref_of(self.issuer), message)

    def _check_acme(self, settings: JsonObject, certificates: list[JsonObject]) -> Iterator[Finding]:
        verify: bool | Path = not settings.get("skipTLSVerify")
        if bundle := settings.get("caBundle"):
            verify = self.surroundings.folder / "acme-roots.pem"
            verify.write_bytes(b64decode(bundle))
        key = self._read_secret_value(get_mapping(settings, "privateKeySecretRef")) or b""
        account = acme.look_up_account(self.surroundings.outside, settings["server"], key, verify)
        if account.refusal:
            yield self._finding(ACME_ACCOUNT_UNUSABLE, f"{settings['server']}: {account.refusal}")
        # Each DNS-01 solver is tested once, with the first name that selects it.
        dns_solvers: dict[int, tuple[JsonObject, str]] = {}
        for certificate in certificates:
            spec = get_mapping(certificate, "spec")
            for name in dict.fromkeys(filter(None, (*(spec.get("dnsNames") or ()), spec.get("commonName")))):
                solver = _select_solver(get_list(settings, "solvers"), certificate, name)
                if solver is None:
                    message = f"no solver of {ref_of(self.issuer)} matches {name}"
                    yield Finding.of(NO_SOLVER, ref_of(certificate), message)
                    continue
                if "dns01" in solver:
                    dns_solvers.setdefault(id(solver), (solver, name.removeprefix("*.")))
                yield from self._check_caa(name, account.identities)
                yield from self._check_challenge_cname(certificate, name.removeprefix("*."), solver)
        for solver, name in dns_solvers.values():
            if refusal := self._try_solver(get_mapping(solver, "dns01"), name):
                yield self._finding(
                    SOLVER_REFUSED, f"the DNS-01 challenge record for {name} cannot be created: {refusal}"
                )

    def _resolve(self, name: str, rdtype: str) -> names.Answer:
        answer = self.surroundings.ask(name, rdtype)
        if isinstance(answer, NetworkFailure):
            raise CannotObserve(f"{rdtype} of {name}", self.surroundings.outside.name, str(answer))
        return answer

    def _check_caa(self, name: str, identities: tuple[str, ...]) -> Iterator[Finding]:
        for domain in _list_parent_domains(name.removeprefix("*.")):
            if records := self._resolve(domain, "CAA").data("CAA"):
                host = urlsplit(str(self.issuer["spec"]["acme"]["server"])).hostname or ""
                ca_names = identities or _list_parent_domains(host)
                if not acme.is_permitted(records, ca_names, wildcard=name.startswith("*.")):
                    message = f"the CAA record does not permit {host} to issue certificates for this domain"
                    evidence = (*records, f"the issuer: {ref_of(self.issuer)}")
                    yield Finding.of(CAA_FORBIDS, Ref("DNS", "", f"record {domain} CAA"), message, *evidence)
                return  # only the closest CAA records count

    def _check_challenge_cname(
        self, certificate: JsonObject, name: str, solver: JsonObject
    ) -> Iterator[Finding]:
        if "dns01" not in solver or get_mapping(solver, "dns01").get("cnameStrategy") == "Follow":
            return
        challenge = f"_acme-challenge.{name}"
        alias = self._resolve(challenge, "CNAME").data("CNAME")
        # A CNAME that comes from a wildcard is harmless, because the challenge's TXT record takes precedence.
        if alias and alias != self._resolve(f"_clusterspec-absent.{name}", "CNAME").data("CNAME"):
            message = (
                f"the record redirects the challenge of {ref_of(certificate)} to {alias[0]}, where no "
                "solver writes"
            )
            yield Finding.of(CHALLENGE_DIVERTED, Ref("DNS", "", f"record {challenge} CNAME"), message)

    def _try_solver(self, solver: JsonObject, name: str) -> str:
        """Test a PowerDNS API or RFC 2136 solver's credential. Return the error; "" if it works or is untested."""
        config = get_mapping(solver, "webhook", "config")
        if rfc2136 := get_mapping(solver, "rfc2136"):
            return self._try_rfc2136(rfc2136, self._find_zone(name))
        if "host" in config and "apiKeySecretRef" in config:
            return self._try_powerdns_api(config, self._find_zone(name))
        return ""

    def _find_zone(self, name: str) -> str:
        for domain in _list_parent_domains(name):
            if self._resolve(domain, "SOA").data("SOA") and not self._resolve(domain, "CNAME").data("CNAME"):
                return domain
        return name

    def _pin_vantage(self, host: str) -> Vantage:
        """Return a node vantage point that connects to the host's ClusterIP: nodes cannot resolve Service names."""
        name, _, rest = host.partition(".")
        service = self.objects.get(
            Ref("Service", rest.partition(".")[0] or self.surroundings.namespace, name)
        )
        address = get_mapping(service, "spec").get("clusterIP", "None")
        return Pinned(self.surroundings.inside, host if address == "None" else address)

    def _try_rfc2136(self, solver: JsonObject, zone: str) -> str:
        server = urlsplit(f"//{solver['nameserver']}")
        # The update requires a random name to exist, so it changes nothing. A server that accepts the key answers
        # NXDOMAIN.
        update = dns.update.UpdateMessage(zone)
        update.present(f"{secrets.token_hex(8)}-absent")
        if key_name := solver.get("tsigKeyName"):
            configured = str(solver.get("tsigAlgorithm") or "HMACMD5").upper()
            algorithm = _TSIG_ALGORITHMS.get(configured, f"hmac-{configured.removeprefix('HMAC').lower()}")
            try:
                value = (self._read_secret_value(solver["tsigSecretSecretRef"]) or b"").decode()
                update.use_tsig(dns.tsig.Key(key_name, value, algorithm))
            except ValueError, dns.exception.DNSException:
                return f"the TSIG key {key_name} is not in base64"
        host = server.hostname or ""
        answer = names.exchange(
            self._pin_vantage(host), host, update, tcp=True, timeout=10, port=server.port or 53
        )
        if isinstance(answer, Malformed) and "TSIG" in str(answer):  # a server does not sign its refusal
            return f"{solver['nameserver']} does not accept the TSIG key {key_name} ({answer})"
        accepted = isinstance(answer, names.Answer) and answer.rcode == "NXDOMAIN"
        return "" if accepted else f"{solver['nameserver']} did not accept an update of {zone}: {answer}"

    def _try_powerdns_api(self, config: JsonObject, zone: str) -> str:
        url = f"{config['host'].rstrip('/')}/api/v1/servers/{config.get('serverID') or 'localhost'}/zones"
        if urlsplit(url).scheme not in {"http", "https"}:
            return f"the host {config['host']} has no scheme"
        key = (self._read_secret_value(config["apiKeySecretRef"]) or b"").decode(errors="replace")
        if not key.isprintable():
            return "the API key contains a line break or another control character"
        vantage = self._pin_vantage(urlsplit(url).hostname or "")
        reply = http.get(
            vantage, f"{url}?zone={zone}.", headers={config.get("apiKeyHeaderName", "X-API-Key"): key}
        )
        if isinstance(reply, NetworkFailure) or reply.status != HTTPStatus.OK:
            return f"{config['host']}: {reply}"
        return "" if json.dumps(f"{zone}.") in reply.text else f"{config['host']} has no zone {zone}"


def _find_secret_refs(value: object, key: str = "") -> Iterator[JsonObject]:
    """Yield the references to Secrets at any depth of an issuer's specification."""
    if isinstance(value, list):
        yield from (reference for child in cast("list[Any]", value) for reference in _find_secret_refs(child))
    elif isinstance(value, dict):
        table = cast("JsonObject", value)
        if key == "ca":
            yield from ({"name": table["secretName"], "key": child} for child in ("tls.crt", "tls.key"))
        elif key.lower().endswith("secretref") and table.get("name") and "namespace" not in table:
            yield {name: child for name, child in table.items() if child}
        else:
            for name, child in table.items():
                yield from _find_secret_refs(child, name)


def _list_parent_domains(name: str) -> tuple[str, ...]:
    """A name and its parents, without the top-level domain."""
    labels = name.split(".")
    return tuple(".".join(labels[start:]) for start in range(len(labels) - 1))


def _select_solver(solvers: list[JsonObject], certificate: JsonObject, name: str) -> JsonObject | None:
    """Return the solver that cert-manager chooses: the one with the most specific selector."""
    ranked: list[tuple[tuple[int, int, int], JsonObject]] = []
    for solver in solvers:
        selector = get_mapping(solver, "selector")
        labels = get_mapping(selector, "matchLabels")
        dns_names, zones = selector.get("dnsNames"), selector.get("dnsZones")
        zone_lengths = [len(zone) for zone in zones or () if f".{name}".endswith(f".{zone}")]
        matches_labels = labels.items() <= labels_of(certificate).items()
        matches_name = (not dns_names or name in dns_names) and (not zones or zone_lengths)
        can_solve = "dns01" in solver or not name.startswith("*.")
        if matches_labels and matches_name and can_solve:
            specificity = (bool(dns_names), max(zone_lengths, default=0), len(labels))
            ranked.append((specificity, solver))
    return max(ranked, key=lambda candidate: candidate[0])[1] if ranked else None
