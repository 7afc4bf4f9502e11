"""Find problems in a checkout that would make a bootstrap from scratch fail."""

from dataclasses import replace
from pathlib import Path

from clusterspec.core import extras
lazy from clusterspec.bootstrap.repository import checking, stored, waivers

_HEALTH_CHECKS = "health-checks-name-what-exists"
RULES = (
    "gates-wait-for-what-exists",
    "gates-count-the-nodes",
    "cni-after-first-controller",
    "bootstrap-has-no-deadlock",
    "dependencies-lead-somewhere",
    "crds-come-first",
    "namespaces-come-first",
    "secrets-are-decrypted",
    "charts-render",
    _HEALTH_CHECKS,
    "targets-exist",
    "stores-resolve",
    "issuers-exist",
    "storage-classes-exist",
)
"""Rules whose violation makes the bootstrap script, or an object that Flux applies, wait forever."""


def find_bootstrap_blockers(root: Path) -> list[str]:
    """Return a message for each violation of `RULES`, even if the repository has disabled these rules.

    Violations that the user has explicitly waived are omitted. The baseline file of pre-existing findings is
    ignored, because an old violation still blocks a bootstrap.
    """
    if missing := extras.describe_missing("repository"):
        return [f"not checked: {missing}"]
    try:
        config = checking.load_audit_config(root, root / waivers.WAIVERS_FILE_NAME, None, RULES)
    except stored.BadFile as error:
        return [f"not checked: {error}"]
    config = replace(config, rules=tuple(rule for rule in config.rules if rule.slug in RULES))
    audit = config.run_audit(config.read())
    # Flux ignores the health checks of a Kustomization that waits for all its objects.
    ignored = {
        (_HEALTH_CHECKS, str(kustomization))
        for kustomization in audit.repository.kustomizations
        if kustomization.wait
    }
    return [
        f"{violation.place}: {violation.object}: {violation.found} ({slug})"
        for slug in RULES
        for violation in audit.judgements[slug].findings
        if (slug, violation.object) not in ignored
    ]
