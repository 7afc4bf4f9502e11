"""What a scenario about any object says if there is no such object."""

from datetime import UTC, datetime
from typing import Any
from unittest.mock import Mock

import pytest

from clusterspec.check.health import Snapshot
from clusterspec.check.health.scenarios import coverage
from clusterspec.core.findings.rule import Check
from clusterspec.fixtures import health
from clusterspec.journeys.shared.record import require_any
from clusterspec.runner.verdicts import Unsupported


def judged_on_this_platform(check: Check, *items: dict[str, Any], forbidden: str = "") -> object:
    record = Mock()
    snapshot = Snapshot(items, datetime.now(UTC), {}, unread={forbidden: "forbidden"} if forbidden else {})
    health._require_coverage(coverage.measure_coverage(snapshot, check), check, Mock(), record, require_any)  # pyright: ignore[reportPrivateUsage]
    return record.call_args.args[1]


def test_job_check_is_unsupported_if_there_is_no_job() -> None:
    with pytest.raises(Unsupported, match="there is no CronJob or Job"):
        judged_on_this_platform("jobs")


def test_existing_job_is_checked() -> None:
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "once", "namespace": "shop"}}
    assert judged_on_this_platform("jobs", job) == 1


def test_service_check_fails_if_there_is_no_service() -> None:
    with pytest.raises(AssertionError, match="there is no Service"):
        judged_on_this_platform("services")


WIKI = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "wiki", "namespace": "shop"}}


def test_secret_reference_check_is_unsupported_without_permission_to_list_secrets() -> None:
    with pytest.raises(Unsupported, match="the user may not list the kind Secret"):
        judged_on_this_platform("next-secrets", WIKI, forbidden="Secret")


def test_conditions_check_skips_kinds_that_the_user_cannot_list() -> None:
    assert judged_on_this_platform("conditions", WIKI, forbidden="Secret") == 1
