from pathlib import Path

import pytest

from clusterspec.probes.cluster import etcd
from clusterspec.probes.outcomes import Malformed, Refused, TimedOut
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.servers import WebServer

# As etcd's HTTP gateway prints it: 64-bit numbers are texts, and what is false or empty is left out.
STATUS = {
    "header": {"cluster_id": "17237436991929493444", "member_id": "9372538179322589801", "raft_term": "2"},
    "version": "3.7.3",
    "dbSize": "20480",
    "leader": "9372538179322589801",
    "raftIndex": "8",
    "raftTerm": "2",
}


@pytest.fixture
def certs(tmp_path: Path) -> etcd.Certificates:
    found = etcd.Certificates(tmp_path / "ca.crt", tmp_path / "client.crt", tmp_path / "client.key")
    for file in (found.ca, found.cert, found.key):
        file.touch()  # requests wants them to be there, and does not read them for plain HTTP
    return found


def test_member_status_includes_the_leader_version_and_errors(
    here: LocalVantage, web: WebServer, certs: etcd.Certificates
) -> None:
    web.replies["/v3/maintenance/status"] = (200, STATUS)
    found = etcd.get_member_status(here, web.url, certs)
    assert found == etcd.Status("8211f1d0f64f3269", "8211f1d0f64f3269", "3.7.3")
    assert str(found) == "8211f1d0f64f3269 leads, etcd 3.7.3"
    web.replies["/v3/maintenance/status"] = (
        200,
        {**STATUS, "leader": "0", "errors": ["etcdserver: no leader"]},
    )
    found = etcd.get_member_status(here, web.url, certs)
    assert str(found) == "8211f1d0f64f3269 knows no leader, etcd 3.7.3, errors: etcdserver: no leader"


def test_an_error_response_is_returned_as_etcd_refused(
    here: LocalVantage, web: WebServer, certs: etcd.Certificates
) -> None:
    web.replies["/v3/maintenance/status"] = (
        503,
        {"code": 14, "message": "etcdserver: request timed out", "details": []},
    )
    assert etcd.get_member_status(here, web.url, certs) == etcd.EtcdRefused(
        503, "etcdserver: request timed out"
    )


def test_a_refused_connection_and_a_malformed_response_are_distinguished(
    here: LocalVantage, web: WebServer, certs: etcd.Certificates
) -> None:
    assert etcd.get_member_status(here, "http://127.0.0.1:1", certs) == Refused()
    web.replies["/v3/maintenance/status"] = (200, b"<html>")
    assert isinstance(etcd.get_member_status(here, web.url, certs), Malformed)
    assert etcd.EtcdRefused(503, "x") != TimedOut()


def test_a_member_that_never_started_is_listed_with_an_empty_name(
    here: LocalVantage, web: WebServer, certs: etcd.Certificates
) -> None:
    first = {"ID": "9372538179322589801", "name": "a", "peerURLs": ["https://10.0.1.1:2380"]}
    absent = {"ID": "17", "peerURLs": ["https://10.0.9.9:2380"], "isLearner": True}
    web.replies["/v3/cluster/member/list"] = 200, {"members": [first, absent]}
    assert etcd.list_members(here, web.url, certs) == (
        etcd.Member("11", "", ("https://10.0.9.9:2380",), (), learner=True),
        etcd.Member("8211f1d0f64f3269", "a", ("https://10.0.1.1:2380",), ()),
    )
    web.replies["/v3/cluster/member/list"] = 503, {"message": "etcdserver: no leader"}
    assert etcd.list_members(here, web.url, certs) == etcd.EtcdRefused(503, "etcdserver: no leader")
