"""What Flux reports, and what exists beside it."""

import json
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlencode

import pytest

from clusterspec.core.kube.flux import FLUX_GROUP, OWNER_NAME_LABEL, OWNER_NAMESPACE_LABEL
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.gitops import applied, flux, ownership
from clusterspec.probes.gitops import flux_troubles as troubles
from clusterspec.probes.gitops.flux import Alert, Download, Kustomization
from clusterspec.probes.gitops.ownership import Held, Shared
from clusterspec.probes.outcomes import CannotObserve
from tests.recorded import answers
from tests.unit.probes.servers import WebServer

FLUX, HELM = answers("flux"), answers("helm_controller")
GROUPS = {
    "source": ("v1", flux.SOURCE_PLURALS),
    "kustomize": ("v1", ("kustomizations",)),
    "helm": ("v2", ("helmreleases",)),
    "notification": ("v1beta3", ("alerts", "providers")),
}


def has(web: WebServer, path: str, items: Any) -> None:
    # Flux' objects are served only to a request that leaves out those of scenarios.
    chosen = f"&{urlencode({'labelSelector': NON_TEST_SELECTOR})}" if FLUX_GROUP in path else ""
    web.replies[f"{path}?limit=500{chosen}"] = 200, {"kind": "List", "metadata": {}, "items": items}


@pytest.fixture(autouse=True)
def _served(web: WebServer) -> None:
    """The API groups of Flux, without an object."""
    groups: list[dict[str, Any]] = []
    web.replies["/apis"] = 200, {"groups": groups}
    for group, (version, plurals) in GROUPS.items():
        whole = f"{group}.toolkit.fluxcd.io"
        preferred = {"groupVersion": f"{whole}/{version}"}
        groups.append({"name": whole, "preferredVersion": preferred, "versions": [preferred]})
        web.replies[f"/apis/{whole}/{version}"] = 200, {"resources": [{"name": each} for each in plurals]}
        for each in plurals:
            has(web, f"/apis/{whole}/{version}/{each}", [])


def test_a_source_is_read_with_its_revision_or_failure_cause(api: Api, web: WebServer) -> None:
    has(web, "/apis/source.toolkit.fluxcd.io/v1/gitrepositories", FLUX["GitRepositories"].json)
    nowhere, platform = flux.list_sources(api)
    assert (platform.ready, platform.branch, platform.interval) == (True, "main", timedelta(minutes=1))
    assert (platform.commit, platform.asked) == (
        "4b825dc642cb6eb9a060e54bf8d69288fbee4904",
        "2026-12-22T15:59:00Z",
    )
    assert (nowhere.ready, nowhere.suspended, nowhere.trouble) == (False, True, troubles.UNREACHABLE)


def test_a_kustomization_is_read_with_its_objects_and_dependencies(api: Api, web: WebServer) -> None:
    has(web, "/apis/kustomize.toolkit.fluxcd.io/v1/kustomizations", FLUX["Kustomizations"].json)
    (core,) = flux.list_kustomizations(api)
    assert core.needs == ("flux-system/cert-manager", "apps/base")
    assert core.source == "GitRepository flux-system/flux-system"
    assert core.objects == {
        "Namespace core",
        "ClusterRole.rbac.authorization.k8s.io system:metrics",
        "Deployment.apps core/reloader",
    }


def test_a_status_from_an_older_generation_is_not_ready(api: Api, web: WebServer) -> None:
    items = FLUX["Kustomizations"].json
    items[0]["metadata"]["generation"] = 4
    has(web, "/apis/kustomize.toolkit.fluxcd.io/v1/kustomizations", items)
    assert [one.ready for one in flux.list_kustomizations(api)] == [False]


def test_two_helm_upgrades_after_one_commit_are_an_upgrade_loop(api: Api, web: WebServer) -> None:
    has(web, "/apis/helm.toolkit.fluxcd.io/v2/helmreleases", HELM["HelmReleases"].json)
    (loki,) = flux.list_helm_releases(api)
    assert loki.ready
    assert [one.number for one in loki.upgrades] == [625, 624]
    assert loki.has_upgrade_loop(datetime(2026, 12, 22, 15, 50, tzinfo=UTC))
    assert not loki.has_upgrade_loop(datetime(2026, 12, 22, 15, 55, tzinfo=UTC))


def test_helm_releases_are_unknown_without_helm_controller(api: Api, web: WebServer) -> None:
    web.replies["/apis"] = 200, {"groups": []}
    with pytest.raises(CannotObserve, match="the cluster does not serve them"):
        flux.list_helm_releases(api)


def test_an_alert_with_a_failure_event_is_marked_as_failed(api: Api, web: WebServer) -> None:
    alerts = [{"metadata": {"namespace": "flux-system", "name": name}, "spec": {}} for name in ("all", "few")]
    has(web, "/apis/notification.toolkit.fluxcd.io/v1beta3/alerts", alerts)
    has(web, "/api/v1/namespaces/flux-system/events", FLUX["the events of an Alert that fails"].json)
    assert flux.list_alerts(api) == (
        Alert("flux-system", "all", failed=True),
        Alert("flux-system", "few", failed=False),
    )


@pytest.mark.parametrize(
    ("status", "body", "failure"),
    [(206, b"\x1f", ""), (404, b"404 page not found", "not found (404): 404 page not found")],
)
def test_a_trial_artifact_download_accepts_a_partial_response_and_reports_a_404(
    api: Api, web: WebServer, status: int, body: bytes, failure: str
) -> None:
    has(web, "/apis/source.toolkit.fluxcd.io/v1/gitrepositories", FLUX["GitRepositories"].json)
    nowhere, platform = flux.list_sources(api)
    proxy = "/api/v1/namespaces/flux-system/services/source-controller:80/proxy"
    web.replies[f"{proxy}/gitrepository/flux-system/flux-system/4b825dc6.tar.gz"] = status, body
    assert flux.try_artifact_download(api, platform) == Download("flux-system/flux-system", failure)
    assert flux.try_artifact_download(api, nowhere).failure


@pytest.mark.parametrize(
    ("status", "message", "blocked"),
    [
        (503, "error trying to reach service: dial tcp 10.244.3.7:9090: i/o timeout", True),
        (502, "proxy error from 127.0.0.1:6443 while dialing 10.42.0.9:9090", True),
        (503, 'no endpoints available for service "source-controller:80"', False),
    ],
)
def test_artifact_download_is_marked_as_blocked_if_the_api_proxy_cannot_connect(
    api, web, status, message, blocked
):
    source = flux.Source("GitRepository", "a", "b", ready=True, artifact="http://source.a.svc/b.tar.gz")
    answer = {"kind": "Status", "message": message}
    web.replies["/api/v1/namespaces/a/services/source:80/proxy/b.tar.gz"] = status, answer
    assert flux.try_artifact_download(api, source).blocked is blocked


GIT = "failed to checkout and determine revision: unable to list remote for 'ssh://git@git.example.org/cluster': "


@pytest.mark.parametrize(
    ("reason", "message", "expected"),
    [
        (
            "GitOperationFailed",
            f"{GIT}ssh: handshake failed: knownhosts: key mismatch",
            troubles.HOST_KEY_MISMATCH,
        ),
        (
            "GitOperationFailed",
            f"{GIT}ssh: handshake failed: ssh: unable to authenticate, attempted methods [none publickey]",
            troubles.AUTH_FAILED,
        ),
        (
            "GitOperationFailed",
            f"{GIT}dial tcp 10.0.0.9:22: connect: connection refused",
            troubles.UNREACHABLE,
        ),
        ("GitOperationFailed", f"""{GIT}couldn't find remote ref "refs/heads/x\"""", troubles.NO_BRANCH),
        (
            "AuthenticationFailed",
            """failed to get secret: secrets "flux-system" not found""",
            troubles.NO_AUTH_SECRET,
        ),
        ("ArtifactFailed", "kustomization path not found: stat /tmp/x: no such file", troubles.NO_PATH),
        ("ArtifactFailed", "Source artifact not found, retrying in 30s", troubles.NO_ARTIFACT),
        (
            "DependencyNotReady",
            "dependency 'flux-system/x' not found: no such object",
            troubles.NO_DEPENDENCY,
        ),
        ("DependencyNotReady", "dependency 'flux-system/x' is not ready", troubles.DEPENDENCY_NOT_READY),
        ("BuildFailed", "kustomize build failed: accumulating resources", troubles.BUILD_FAILED),
        ("HealthCheckFailed", "timeout waiting for: [Pod/a/b status: 'InProgress']", troubles.UNHEALTHY),
        ("UpgradeFailed", "another operation is in progress", troubles.RELEASE_FAILED),
        ("Progressing", "Reconciliation in progress", ""),
        ("SomethingNew", "", troubles.OTHER),
    ],
)
def test_a_flux_failure_is_classified_by_reason_and_message(reason: str, message: str, expected: str) -> None:
    assert troubles.classify_failure(reason, message) == expected


def _kustomization(name: str, *objects: str) -> Kustomization:
    return Kustomization("Kustomization", "flux-system", name, ready=True, objects=frozenset(objects))


def test_an_object_owned_by_two_kustomizations_is_reported() -> None:
    one, two = _kustomization("one", "ConfigMap a/b", "ConfigMap a/c"), _kustomization("two", "ConfigMap a/b")
    assert ownership.find_shared_objects([one, two]) == (
        Shared("ConfigMap a/b", ("flux-system/one", "flux-system/two")),
    )
    assert ownership.find_shared_objects([one]) == ()


def _object(name: str, manager: str, **metadata: Any) -> dict[str, Any]:
    written = [{"manager": manager, "operation": "Update"}, {"manager": "k9s", "subresource": "status"}]
    return {"metadata": {"namespace": "a", "name": name, "managedFields": written, **metadata}}


def test_drift_lists_unowned_and_manually_edited_objects(api: Api, web: WebServer) -> None:
    labels = {OWNER_NAME_LABEL: "core", OWNER_NAMESPACE_LABEL: "flux-system"}
    web.replies["/apis"] = 200, {"groups": []}
    kinds = [{"name": "configmaps", "kind": "ConfigMap", "verbs": ["list"]}]
    web.replies["/api/v1"] = 200, {"resources": kinds}
    has(web, "/apis/apiregistration.k8s.io/v1/apiservices", [])
    items = [
        _object("by-a-controller", "cert-manager"),
        _object("by-hand", "kubectl-create"),
        _object("edited", "kubectl-edit", labels=labels),
        _object("from-git", "kustomize-controller", labels=labels),
        _object("of-another", "helm", ownerReferences=[{"uid": "1"}]),
        _object("of-the-suite", "kubectl", labels={"app.kubernetes.io/managed-by": "clusterspec"}),
        _object("pruned-in-vain", "kustomize-controller", labels=labels),
    ]
    has(web, "/api/v1/configmaps", items)
    found = ownership.find_drift(api, [_kustomization("core", "ConfigMap a/edited", "ConfigMap a/from-git")])
    assert found.objects == len(items)
    assert found.unowned == (
        Held("ConfigMap a/by-hand", tools=("kubectl-create",)),
        Held("ConfigMap a/pruned-in-vain", "flux-system/core"),
    )
    assert [one.key for one in found.edited] == ["ConfigMap a/edited"]
    assert found.without(["ConfigMap a/*"]).found == ()
    assert ownership.get_api_path(api, "ConfigMap a/edited") == "/api/v1/namespaces/a/configmaps/edited"


def test_an_edited_certificate_secret_is_reported_as_edited_and_not_as_unowned(
    api: Api, web: WebServer
) -> None:
    web.replies["/apis"] = 200, {"groups": []}
    web.replies["/api/v1"] = 200, {"resources": [{"name": "secrets", "kind": "Secret", "verbs": ["list"]}]}
    has(web, "/apis/apiregistration.k8s.io/v1/apiservices", [])
    issued = {"cert-manager.io/certificate-name": "chat", "cert-manager.io/alt-names": "a.example,b.example"}
    edited, untouched = (
        _object(name, "cert-manager-certificates-issuing", annotations=issued)
        for name in ("edited", "untouched")
    )
    edited["metadata"]["managedFields"].append({"manager": "kubectl-patch"})
    has(web, "/api/v1/secrets", [edited, untouched, _object("copy", "kubectl-create", annotations=issued)])
    found = ownership.find_drift(api, [])
    assert [(held.key, held.hosts) for held in found.edited] == [
        ("Secret a/edited", ("a.example", "b.example"))
    ]
    assert [held.key for held in found.unowned] == ["Secret a/copy"]


def test_flux_notifications_received_by_the_test_website_are_parsed(api: Api, web: WebServer) -> None:
    path = f"/api/v1/namespaces/apps/pods/website:{applied.PORT}/proxy/received"
    web.replies[path] = 200, f"{json.dumps(FLUX['a message to a generic provider'].json)}\n\n".encode()
    (message,) = applied.read_notifications(api, "apps", "website")
    assert (message.about, message.severity, message.reason) == (
        "Kustomization apps/mistaken",
        "error",
        "ArtifactFailed",
    )
    web.replies[path] = 200, b"<html>"
    with pytest.raises(CannotObserve, match="not a Flux notification"):
        applied.read_notifications(api, "apps", "website")
