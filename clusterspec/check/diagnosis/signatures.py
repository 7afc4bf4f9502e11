"""Recognises which known issue a root cause is an instance of.

A signature is a pattern for a traced finding. The first matching signature determines the slug, which identifies a
known issue in `traced_issues.tsv`.
"""

from dataclasses import dataclass
from fnmatch import fnmatchcase

from clusterspec.check.health.nodes.disruption_budgets import BLOCKS_EVICTION
from clusterspec.check.health.pods.containers import CRASH_LOOP_BACK_OFF
from clusterspec.check.health.pods.image_pulls import IMAGE_PULL_BACK_OFF, INVALID_IMAGE_NAME
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.pods.probes import READINESS_PROBE_FAILED
from clusterspec.check.health.references.missing import KEY_NOT_FOUND
from clusterspec.check.health.scheduling.pending_pods import UNSCHEDULABLE
from clusterspec.check.health.workloads.stalled_rollouts import SCALED_TO_ZERO
from clusterspec.core.findings.catalogue import find_rule
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import WORKLOAD_KINDS, Link
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.probes.nameservers.search_list import WILDCARD_IN_SEARCH_LIST, WILDCARD_IN_ZONE

_NOT_FOUND_RULES = (NOT_FOUND, KEY_NOT_FOUND)


@dataclass(frozen=True, slots=True)
class Signature:
    """Conditions that a root cause, or an object on its dependency path, must meet. An empty field matches anything.

    Besides kind, namespace and name, only one condition is tested: `down`, or else `says`, or else the reasons.

    Attributes:
        names: Glob patterns for the object name.
        rules: The finding must have one of these rules, unless `own_reasons` matches.
        own_reasons: Status reasons reported by the object's controller, accepted as an alternative to `rules`.
        says: Text fragments, one of which must occur in the controller's message.
        down: Whether the object must be a workload without a ready pod.

    """

    slug: str
    kinds: tuple[str, ...] = ()
    namespace: str = ""
    names: tuple[str, ...] = ()
    rules: tuple[Rule, ...] = ()
    own_reasons: tuple[str, ...] = ()
    says: tuple[str, ...] = ()
    down: bool = False

    def fits(self, cause: Finding) -> bool:
        """Return whether the cause, or an object that fails because of it, matches this signature."""
        if self.down:
            return any(link.ready == 0 and self._matches_object(link.subject) for link in cause.path)
        is_own_object = self._matches_object(cause.object)
        if self.says:
            return is_own_object and any(fragment in cause.message for fragment in self.says)
        matches_directly = is_own_object and self._matches_reason(cause.rule, cause.reason)
        return matches_directly or any(map(self._matches_link, cause.path))

    def _matches_link(self, link: Link) -> bool:
        # Skip workloads on the path, which only show symptoms: a crash due to a missing Secret is a Secret issue.
        return (
            link.ready is None
            and self._matches_object(link.subject)
            and self._matches_reason(None, link.note)
        )

    def _matches_object(self, ref: Ref) -> bool:
        return (
            (not self.kinds or ref.kind in self.kinds)
            and self.namespace in {"", ref.namespace}
            and (not self.names or any(fnmatchcase(ref.name, name) for name in self.names))
        )

    def _matches_reason(self, rule: Rule | None, reason: str) -> bool:
        if not (self.rules or self.own_reasons) or reason in self.own_reasons:
            return True
        # A link has a reason but no rule, and a controller's reason may equal a rule name.
        return rule in self.rules or find_rule(reason) in self.rules


def _match_workload_down(slug: str, *names: str) -> Signature:
    return Signature(slug, WORKLOAD_KINDS, names=names, down=True)


SIGNATURES = (
    _match_workload_down("coredns-down", "coredns", "kube-dns"),
    _match_workload_down("announcement-stopped", "speaker", "metallb-speaker"),
    _match_workload_down("metrics-api-down", "metrics-server"),
    _match_workload_down(
        "flux-down", "source-controller", "kustomize-controller", "helm-controller", "notification-controller"
    ),
    _match_workload_down("external-secrets-down", "external-secrets"),
    _match_workload_down("rotation-restarter-down", "*reloader"),
    _match_workload_down("sealed-secrets-down", "sealed-secrets", "sealed-secrets-controller"),
    _match_workload_down("external-dns-down", "external-dns"),
    _match_workload_down("primary-down", "powerdns"),
    _match_workload_down("ingress-down", "*ingress-nginx-controller", "traefik"),
    _match_workload_down("provisioner-down", "*provisioner", "*csi*controller"),
    _match_workload_down("registry-down", "registry", "harbor-*"),
    _match_workload_down("authentik-503", "keycloak", "authentik*"),
    Signature("gitea-crashloop-10h", ("Secret",), namespace="gitea", rules=_NOT_FOUND_RULES),
    # ssh: handshake failed: knownhosts: key mismatch
    Signature("git-host-key-changed", ("GitRepository",), says=("knownhosts: key", "host key mismatch")),
    # ssh: handshake failed: ssh: unable to authenticate, attempted methods [none publickey]
    Signature(
        "git-login-refused",
        ("GitRepository",),
        says=("authenticat", "authorization failed", "invalid credentials"),
    ),
    # dial tcp: lookup git.example.org on 10.96.0.10:53: no such host
    Signature(
        "git-server-unreachable",
        ("GitRepository",),
        says=(
            "dial tcp",
            "no such host",
            "connection refused",
            "connection reset",
            "no route to host",
            "i/o timeout",
        ),
    ),
    # kustomization path not found: stat /tmp/kustomization-1/apps: no such file or directory
    Signature("kustomization-path-missing", ("Kustomization",), says=("path not found",)),
    Signature("manifests-not-built", ("Kustomization",), own_reasons=("BuildFailed",)),
    Signature("dep-name-typo", ("Kustomization",), rules=(NOT_FOUND,)),
    Signature(
        "store-unauthenticated",
        ("SecretStore", "ClusterSecretStore"),
        own_reasons=("InvalidProviderConfig", "InvalidStoreConfiguration"),
    ),
    Signature("secret-not-synced", ("ExternalSecret",), own_reasons=("SecretSyncedError",)),
    Signature("issuer-missing", ("Issuer", "ClusterIssuer"), rules=(NOT_FOUND,)),
    Signature("zone-has-wildcard", ("Name",), rules=(WILDCARD_IN_ZONE, WILDCARD_IN_SEARCH_LIST)),
    Signature("aggregated-api-dead", ("APIService",)),
    Signature("budget-blocks-drain", ("PodDisruptionBudget",), rules=(BLOCKS_EVICTION,)),
    Signature("workload-scaled-to-zero", rules=(SCALED_TO_ZERO,)),
    Signature("out-of-memory", rules=(OOM_KILLED,)),
    Signature("cilium-bad-value-crash", ("DaemonSet",), names=("cilium",), rules=(CRASH_LOOP_BACK_OFF,)),
    Signature("workload-crashes", rules=(CRASH_LOOP_BACK_OFF,)),
    Signature(
        "workload-image-missing",
        rules=(IMAGE_PULL_BACK_OFF, INVALID_IMAGE_NAME),
        own_reasons=("ErrImagePull",),
    ),
    Signature("workload-lacks-configuration", ("Secret", "ConfigMap"), rules=_NOT_FOUND_RULES),
    Signature("workload-not-ready", rules=(READINESS_PROBE_FAILED,)),
    Signature("workload-unschedulable", rules=(UNSCHEDULABLE,)),
)


def find_issue_slug(cause: Finding) -> str:
    """Return the slug of the known issue for a root cause, or "" if no signature matches.

    A cause that already has a slug keeps it. An unconfirmed cause (`suspect`) is not matched against signatures.
    """
    if cause.slug or cause.suspect:
        return cause.slug
    return next((signature.slug for signature in SIGNATURES if signature.fits(cause)), "")
