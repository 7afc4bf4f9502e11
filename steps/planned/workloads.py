"""Steps that check that the roadmap's applications have persistent or shared volumes."""

from pytest_bdd import parsers, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.text import join_with_and
from clusterspec.journeys.rules.planned import NOT_YET_BUILT
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.subjects import first_object_ref
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.workloads import products
from clusterspec.probes.workloads.products import Running

scenarios("planned/workloads.feature")


@then("each of them has a persistent volume")
def has_volume(running: tuple[Running, ...]) -> None:
    failing_pods = [pod for pod in running if not pod.volumes]
    with blaming(NOT_YET_BUILT, first_object_ref("Pod", failing_pods)):
        assert not failing_pods, f"pods without a persistent volume: {_format_names(failing_pods)}"


@then(parsers.parse("each of them shares a volume with {product}"))
def shares_volume(api: Api, record: Recorder, running: tuple[Running, ...], product: str) -> None:
    others = record(f"the ready pods of {product}", products.ready_pods(api, product))
    failing_pods = [pod for pod in running if not any(pod.volumes & other.volumes for other in others)]
    with blaming(NOT_YET_BUILT, first_object_ref("Pod", failing_pods)):
        assert not failing_pods, f"pods that share no volume with {product}: {_format_names(failing_pods)}"


def _format_names(pods: list[Running]) -> str:
    return join_with_and([f"{pod.namespace}/{pod.name}" for pod in pods])
