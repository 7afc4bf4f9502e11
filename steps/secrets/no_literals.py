"""Steps that check that secret values appear only in Secrets, not in other objects or literal env values."""

from pytest_bdd import scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys import subjects
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.secrets import SECRET_IN_PLAIN_TEXT
from clusterspec.journeys.shared.record import Recorder, RequireSome
from clusterspec.probes.cluster import snapshots
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.secret_stores import literals

scenarios("secrets/no_literals.feature")


@then("no object contains the value of a Secret in plain text or base64")
def no_secret_value_elsewhere(api: Api, record: Recorder) -> None:
    search = record("values of Secrets in other objects", literals.find_secret_values(api))
    with blaming(SECRET_IN_PLAIN_TEXT, _get_first_holder(search)):
        assert [str(literal) for literal in search.found] == [], (
            f"Secret values appear in other objects: {format_value(search.found)}"
        )


@then("no environment variable contains a password, token or key as a literal")
def no_literal_variable(api: Api, record: Recorder, some: RequireSome) -> None:
    search = record("environment variables with the name of a secret", _search_environments(api, some))
    with blaming(SECRET_IN_PLAIN_TEXT, _get_first_holder(search)):
        assert [str(literal) for literal in search.found] == [], (
            f"environment variables contain literal secrets: {format_value(search.found)}"
        )
    some("environment variable with the name of a secret", search.values)


def _search_environments(api: Api, some: RequireSome) -> literals.Search:
    some("pod", snapshots.take_snapshot(api, "Pod").all("Pod"))
    return literals.find_env_literals(api)


def _get_first_holder(search: literals.Search) -> Ref:
    """Return a reference to the first object that contains a secret value, or to the cluster if none does."""
    return Ref.read(search.found[0].where.partition(": ")[0]) if search.found else subjects.CLUSTER
