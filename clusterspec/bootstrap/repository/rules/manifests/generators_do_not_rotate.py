"""Repository rule: generated credentials are refreshed at most once a year.

An ExternalSecret that uses a random generator gets a new value at every refresh.
"""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import parked, secrets
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.core.durations import parse_go

YEAR = 8760 * 3600.0
DEFAULT_REFRESH_SECONDS = 3600.0
"""The default refreshInterval of an ExternalSecret, in seconds."""
RANDOM_GENERATORS = {"Password", "SSHKey", "UUID"}
"""Generator kinds that produce random values. Other generators fetch expiring tokens, which must be refreshed."""
SATISFIES = "a refreshInterval of 8760h or more (or 0), refreshPolicy CreatedOnce, or the value kept in Vault"


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report ExternalSecrets that regenerate a random value more often than once a year."""
    for secret in secrets.list_external_secrets(repo):
        spec = secrets.spec_path(secret)
        random_generators = [
            generator
            for generator in secrets.list_generator_refs(secret)
            if generator.kind in RANDOM_GENERATORS
        ]
        if not random_generators or secret.get(*spec, "refreshPolicy") in ("CreatedOnce", "OnChange"):
            continue
        configured = secret.get(*spec, "refreshInterval")
        if str(configured) == "0":
            continue
        interval = DEFAULT_REFRESH_SECONDS if configured is None else parse_go(str(configured))
        place = secret.at(*spec, "refreshInterval")
        if interval is None:
            yield Undetermined(place, str(secret), f"cannot parse the duration {configured}")
        elif 0 < interval < YEAR:
            frequency = f"every {configured}" if configured else "every hour, which is the default"
            yield Violation(
                place,
                str(secret),
                f"{random_generators[0].kind} {random_generators[0].name} generates a new value {frequency}",
                SATISFIES,
            )


def _skip_reason(repo: Repository) -> str:
    for secret in secrets.list_external_secrets(repo):
        if any(secrets.list_generator_refs(secret)):
            return ""
    return "no ExternalSecret takes its value from a generator"


DECISION = Decision(
    slug="generators-do-not-rotate",
    signs="generatorRef",
    incident="eso-generator-rotates",
    applies=_skip_reason,
    check=parked.downgrade_unapplied(check),  # Findings in files that are not deployed count as minor.
)
