"""What the kernel's tables of sockets say of a Service."""

from types import SimpleNamespace

import pytest

from clusterspec.probes.network import sockets
from clusterspec.probes.outcomes import CannotObserve
from tests.apiserver.site import said
from tests.unit.probes.listings import api_of, item

ANY, LOOPBACK = "00000000:1F90", "0100007F:1F90"


def reasons(*tables, ready=600, **more):
    ports = [{"port": 80, "targetPort": "http"}, {"port": 443}]
    service = item("Service", "web", spec={"selector": {"app": "web"}, "ports": ports, **more})
    spec = {"nodeName": "one", "containers": [{"ports": [{"name": "http", "containerPort": 8080}]}]}
    pods = [
        item(
            "Pod",
            f"web-{number}",
            metadata={"labels": {"app": "web"}},
            spec=spec,
            status={
                **said("Ready", "True", since=ready),
                "containerStatuses": [{"containerID": f"cri://{number}"}],
            },
        )
        for number in range(len(tables))
    ]
    done = SimpleNamespace(returncode=0, stdout="".join(f"{at} {one}\n" for at, one in enumerate(tables)))
    found = sockets.read_listening_sockets(
        sockets.list_service_backends(api_of(service, *pods)), lambda _: SimpleNamespace(run=lambda _: done)
    )
    return [one.reason for one in sockets.find_unreachable_services(found)]


@pytest.mark.parametrize(
    ("tables", "found"),
    [
        ([ANY], []),
        ([f"{LOOPBACK} 0500F40A:1F90"], []),
        ([f"{'0' * 32}:1F90"], []),
        ([LOOPBACK], ["ListensOnLoopback"]),
        ([f"{'0' * 24}01000000:1F90"], ["ListensOnLoopback"]),
        ([f"{'0' * 16}FFFF0000{LOOPBACK}"], ["ListensOnLoopback"]),
        (["00000000:0BB8", ""], ["NothingListens"]),
        (["", ANY], []),
    ],
)
def test_a_service_needs_one_pod_that_listens_on_a_non_loopback_address(tables, found):
    assert reasons(*tables) == found


def test_new_pods_and_headless_services_are_not_reported():
    assert reasons("00000000:0BB8", ready=5) == reasons(LOOPBACK, clusterIP="None") == []


def test_an_empty_socket_table_raises_cannot_observe():
    with pytest.raises(CannotObserve, match="sees none"):
        reasons("")
