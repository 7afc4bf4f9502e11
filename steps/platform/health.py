"""Steps that check the health of Services, references, Jobs and other Kubernetes objects."""

from pytest_bdd import scenarios, then

from clusterspec.journeys.shared.record import no_findings
from clusterspec.journeys.wiring import RunHealthCheck

scenarios("platform/health.feature")


@then("every Service has ready endpoints, on a port that exists")
def services_have_endpoints(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("services"))


@then("every object, key and port that another object needs exists")
def references_resolve(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("references"))


@then("no CronJob's latest Job has failed, and every CronJob starts its Jobs")
def jobs_have_succeeded(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("jobs"))


@then("no object has been Terminating for too long")
def nothing_is_terminating(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("terminating"))


@then("no object of any kind reports a failure")
def objects_are_ready(unhealthy: RunHealthCheck) -> None:
    no_findings(unhealthy("conditions"))
