"""Every secret can be rotated."""

from __future__ import annotations

from datetime import timedelta

from pytest_bdd import given, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.probes.cluster.kubeapi import NOT_OURS
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.secret_stores import external_secrets
from clusterspec.probes.secret_stores.external_secrets import ExternalSecret
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.record import Recorder, existing
from clusterspec.steps.vocabulary.subjects import first, first_named

scenarios("planned/rotation.feature")

DAY = timedelta(days=1)


@given("the ExternalSecrets of the platform", target_fixture="synced")
def of_the_platform(api: Api, record: Recorder) -> tuple[ExternalSecret, ...]:
    found = external_secrets.external_secrets(api, selector=NOT_OURS)
    return existing("ExternalSecret", record("the ExternalSecrets", found))


@then("none of them has a generator")
def no_generator(synced: tuple[ExternalSecret, ...]) -> None:
    generated = [f"{secret.namespace}/{secret.name}" for secret in synced if secret.generators]
    with blaming(NOT_YET_BUILT, first_named("ExternalSecret", generated)):
        assert generated == []


@then("each of them is Ready and refreshed at least once a day")
def refreshed_daily(synced: tuple[ExternalSecret, ...]) -> None:
    behind = [
        secret for secret in synced if not secret.ready or secret.refresh is None or secret.refresh > DAY
    ]
    with blaming(NOT_YET_BUILT, first("ExternalSecret", behind)):
        assert [f"{secret.namespace}/{secret.name}" for secret in behind] == []
