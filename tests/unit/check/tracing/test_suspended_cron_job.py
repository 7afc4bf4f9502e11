"""A CronJob's suspension does not explain the failure of a Job that the scenario started itself."""

import pytest

from clusterspec.check.diagnosis.causes import RootCauseMatcher
from clusterspec.check.tracing.arbitration import assign_causes
from clusterspec.reports.record.model import Cause, Scenario, Verdict

CRON_JOB = "CronJob wiki/backup"


@pytest.mark.parametrize(("contacted", "causes"), [((), ("Suspended",)), ((CRON_JOB,), ())])
def test_a_suspension_is_a_cause_only_if_no_job_was_started(contacted, causes):
    suspension = Cause(CRON_JOB, "Suspended", "it starts no Jobs", "")
    scenario = Scenario(
        "backup", "Wiki", "Backup", Verdict.FAIL, diagnosis=(suspension,), contacted=contacted
    )
    assert assign_causes(scenario, RootCauseMatcher({})).causes == causes
