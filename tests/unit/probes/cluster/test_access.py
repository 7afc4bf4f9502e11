"""The API server reviews what the operator may do, and keeps nothing of it."""

import json
from pathlib import Path

import pytest

from clusterspec.probes.cluster.access import can_perform
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from tests.unit.probes.servers import WebServer
from tests.unit.target.kubeconfig_files import written

REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"


def test_access_review_sends_resource_and_subresource_and_returns_the_decision(
    web: WebServer, tmp_path: Path
) -> None:
    api = Api(written(tmp_path, {}, web.url), LocalVantage("here"))
    web.replies[REVIEWS] = (201, {"kind": "SelfSubjectAccessReview", "status": {"allowed": True}})
    assert can_perform(api, "create", "pods/exec", namespace="vault")
    asked = json.loads(web.asked[0][3])["spec"]["resourceAttributes"]
    assert asked == {"verb": "create", "resource": "pods", "subresource": "exec", "namespace": "vault"}
    web.replies[REVIEWS] = (201, {"kind": "SelfSubjectAccessReview", "status": {"allowed": False}})
    assert not can_perform(api, "list", "jobs", "batch")
    web.replies[REVIEWS] = (403, {"kind": "Status", "message": "no reviews"})
    with pytest.raises(CannotObserve, match="no reviews"):
        can_perform(api, "list", "nodes")
