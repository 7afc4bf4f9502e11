"""Known causes of Ingresses that do not work."""

from clusterspec.check.diagnosis.chapters import certificates
from clusterspec.check.diagnosis.chapters.ingress import Observations
from clusterspec.check.diagnosis.known_issue import Evidence, KnownIssue, define_issues, find_in_facts
from clusterspec.check.diagnosis.request_rules import ERROR_ANSWER
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.check.health.ingress.ingresses import HOST_CLAIMED_TWICE
from clusterspec.probes.web.ingresses import Ingress, IngressClass
from clusterspec.probes.web.sessions import Announced


def _lacks_default_class(evidence: Evidence) -> bool:
    snapshot = evidence.snapshot(Observations)
    classes = evidence.facts(IngressClass) or (value_or(snapshot.classes, ()) if snapshot else ())
    return bool(classes) and not any(ingress_class.default for ingress_class in classes)


def _find_missing_tls_secrets(evidence: Evidence) -> dict[str, str]:
    """Return, for each host, the TLS Secret that is missing and that no Certificate will create."""
    snapshot = evidence.snapshot(Observations)
    certificate_snapshot = evidence.snapshot(certificates.Observations)
    resources = value_or(certificate_snapshot.certificates, ()) if certificate_snapshot else ()
    # Also match by host, because fields named "secret" are redacted in the evidence. A Certificate whose Secret is
    # missing is not Ready.
    pending_hosts = {host for certificate in resources if not certificate.ready for host in certificate.names}
    managed_secrets = {f"{certificate.namespace}/{certificate.secret}" for certificate in resources}
    missing = value_or(snapshot.without_secret, dict[str, str]()) if snapshot else dict[str, str]()
    return {
        host: secret
        for host, secret in missing.items()
        if secret not in managed_secrets and host not in pending_hosts
    }


def _find_ingresses_without_tls(evidence: Evidence) -> list[Ingress]:
    """Return the observed Ingresses that have a host without TLS."""
    return [ingress for ingress in evidence.facts(Ingress) if not all(map(ingress.covers, ingress.hosts))]


def _is_matrix_ingress(ingress: Ingress) -> bool:
    return any(ingress.routes(host, "/_matrix/client") for host in ingress.rootless)


def _find_ingresses_without_root(evidence: Evidence) -> list[Ingress]:
    """Return the observed Ingresses with a host for which nothing routes "/". Matrix servers do not need that path."""
    ingresses = [ingress for ingress in evidence.facts(Ingress) if not _is_matrix_ingress(ingress)]
    hosts_with_root = {
        host for ingress in ingresses for host in ingress.hosts if host not in ingress.rootless
    }
    return [ingress for ingress in ingresses if {*ingress.rootless} - hosts_with_root]


def _find_duplicate_paths(evidence: Evidence) -> list[Ingress]:
    """Return the Ingresses that share a host and path with another rule."""
    ingresses = {(ingress.namespace, ingress.name): ingress for ingress in evidence.facts(Ingress)}.values()
    paths = [path for ingress in ingresses for path in ingress.paths]
    return [ingress for ingress in ingresses if any(paths.count(path) > 1 for path in ingress.paths)]


def _find_size_limited_ingresses(evidence: Evidence) -> list[Ingress]:
    """Return the Ingresses of the hosts that rejected a request as too large."""
    hosts = {host for host, upload in evidence.named(Announced).items() if upload.too_large}
    snapshot = evidence.snapshot(Observations)
    return [
        ingress
        for ingress in (value_or(snapshot.ingresses, ()) if snapshot else ())
        if hosts & {*ingress.hosts}
    ]


KNOWN_ISSUES = define_issues(
    "Ingress *",
    KnownIssue(
        slug="tls-secret-missing",
        symptom="Browsers reject one website: it has the ingress controller's default certificate.",
        cause="An Ingress refers to this TLS Secret, but it does not exist and no Certificate creates it.",
        remediation="Correct secretName in spec.tls of the Ingress, or create a Certificate for that Secret.",
        finds=lambda evidence: _find_missing_tls_secrets(evidence).values(),
        object="Secret *",
        closes=lambda evidence: frozenset(_find_missing_tls_secrets(evidence)),
        reproduce="clusterspec lab run --profile conformance --fault tls_secret_missing",
    ),
    KnownIssue(
        slug="ingress-class-not-default",
        symptom="A new Ingress without a class never gets an address.",
        cause="No IngressClass is annotated as the default.",
        matches=_lacks_default_class,
        object="IngressClass {ingress.class_name}",
        reproduce="clusterspec lab run --profile conformance --fault ingress_class_not_default",
    ),
    KnownIssue(
        slug="ingress-without-tls",
        symptom="A website presents the ingress controller's default certificate.",
        cause="A host of the Ingress is not listed in spec.tls.",
        finds=_find_ingresses_without_tls,
        reasons=(ERROR_ANSWER.reason,),
        reproduce="clusterspec lab run --profile conformance --fault website_without_tls",
    ),
    KnownIssue(
        slug="ingress-without-root",
        symptom="A website presents the correct certificate, but returns HTTP 404 like an unknown host.",
        cause='No Ingress for this host has the path "/".',
        finds=_find_ingresses_without_root,
        reasons=(ERROR_ANSWER.reason,),
        reproduce="clusterspec lab run --profile conformance --fault website_without_root",
    ),
    KnownIssue(
        slug="ingress-path-twice",
        symptom="A website sometimes serves a different application, or ignores changes to its Ingress.",
        cause="More than one Ingress rule has the same host and path.",
        remediation="Remove the duplicate path from the Ingress that should not serve it.",
        finds=_find_duplicate_paths,
        reasons=(ERROR_ANSWER.reason, HOST_CLAIMED_TWICE.reason),
        reproduce="clusterspec lab run --profile conformance --fault same_path_twice",
    ),
    KnownIssue(
        slug="client-addresses-hidden",
        symptom="A source IP allowlist admits either every client or none.",
        finds=find_in_facts(Ingress, lambda ingress: ingress.filtered),
        reasons=(ERROR_ANSWER.reason,),
        reproduce="clusterspec lab run --profile conformance --fault clients_filtered",
    ),
    KnownIssue(
        slug="upload-limit",
        symptom="`git push` and image uploads fail with 413 above a certain size.",
        observation="The website rejected an upload as too large (HTTP 413).",
        cause="The ingress controller limits the request body size.",
        remediation="Raise nginx.ingress.kubernetes.io/proxy-body-size on the Ingress.",
        matches=lambda evidence: any(upload.too_large for upload in evidence.facts(Announced)),
        finds=_find_size_limited_ingresses,
        reproduce="clusterspec lab run --profile conformance --fault uploads_limited",
    ),
    inspection="Run `kubectl get ingresses,ingressclasses,certificates -A`.",
)
