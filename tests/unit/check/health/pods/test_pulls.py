"""A failed pull is understood in the words of containerd, CRI-O and Docker."""

import pytest

from tests.apiserver.objects import waiting
from tests.apiserver.site import Site, ago
from tests.unit.check.health.examples.workloads.availability import creating
from tests.unit.check.health.verdicts import causes, names, only_cause, starting, taken

CRI_O = "initializing source docker://example.org/app:1: "
MANIFEST = f"{CRI_O}reading manifest 1 in example.org/app: "
DOCKER = "Error response from daemon: "
URL = "https://example.org/v2/app/manifests/1"
LOGIN = {"imagePullSecrets": [{"name": "login"}]}


def pulling(error, seconds=600, **spec):
    site = Site("shop")
    site.workload("web", {**waiting("ErrImagePull", error), "startTime": ago(seconds)}, **spec)
    site.add("Secret", "another")
    return site


@pytest.mark.parametrize(
    "error",
    [
        f"{MANIFEST}authentication required",
        f"{MANIFEST}requested access to the resource is denied",
        f"{MANIFEST}access to the requested resource is not authorized",
        f'{MANIFEST}StatusCode: 403, "<html>"',
        f"{CRI_O}Requesting bearer token: invalid status code from registry 403 (Forbidden)",
        f"{CRI_O}unable to retrieve auth token: invalid username/password",
        (
            f"{CRI_O}(Mirrors also failed: [cache.example.org/app:1: manifest unknown]): example.org/app:1: "
            "authentication required"
        ),
        (
            f"{CRI_O}(Mirrors also failed: [cache.example.org/app:1: authentication required]): example.org/app:1: "
            "dial tcp: i/o timeout"
        ),
        f"failed to fetch anonymous token: unexpected status from GET request to {URL}?scope=pull: 401 ",
        f"unexpected status from HEAD request to {URL}: 403 Forbidden",
        "pulling from host example.org failed with status code [manifests 1]: 401 Unauthorized",
        "server message: insufficient_scope",
        f'{DOCKER}Head "{URL}": no basic auth credentials',
        f'{DOCKER}Get "{URL}": unknown: Authentication is required',
        f'{DOCKER}Head "{URL}": unknown: Bad credentials',
        f"{DOCKER}pull access denied for example.org/app, repository does not exist or may require 'docker login'",
        '{"errors":[{"code":"DENIED","message":"see the policy"}]}',
    ],
)
def test_a_denied_pull_is_attributed_to_the_missing_pull_secret(error):
    assert names(pulling(error, **LOGIN)) == ["Secret shop/login: NotFound"]
    assert "imagePullSecret" in only_cause(pulling(error)).remediation


@pytest.mark.parametrize(
    ("error", "advice"),
    [
        (f"{MANIFEST}manifest unknown", "Correct the name"),
        (f"{MANIFEST}repository name not known to registry", "Correct the name"),
        (f"{MANIFEST}StatusCode: 404, ", "Correct the name"),
        ("reading manifest 401 in example.org/forbidden: MANIFEST_UNKNOWN", "Correct the name"),
        (f"{DOCKER}manifest for example.org/app:1 not found: manifest unknown", "Correct the name"),
        ("choosing image instance: no image found in image index for architecture arm64", "Use an image"),
        (f"{MANIFEST}StatusCode: 429, ", "Wait"),
        (f"{MANIFEST}received unexpected HTTP status: 500 Internal Server Error", "Check that the registry"),
        (
            f'failed to authorize: Get "{URL}": dial tcp: lookup denied.example.org: no such host',
            "Check that",
        ),
        (f'Head "{URL}": dial tcp 192.0.2.1:443: connect: permission denied', "Check that the registry"),
        ("mkdir /var/lib/containers/storage: permission denied", "`kubectl -n shop describe"),
        ('exec: "docker-credential-pass": executable file not found in $PATH', "`kubectl -n shop describe"),
    ],
)
def test_pull_errors_other_than_denial_get_their_own_advice(error, advice):
    assert only_cause(pulling(error)).remediation.startswith(advice)


def test_a_kubelet_event_reveals_a_missing_pull_secret_if_secrets_were_not_read():
    site = pulling(f"{MANIFEST}authentication required", **LOGIN)
    site.warn(
        "FailedToRetrieveImagePullSecret", "Unable to retrieve some image pull secrets (login); attempting"
    )
    snapshot = taken(site)
    del snapshot.complete["Secret"]
    assert only_cause(snapshot).remediation.startswith("Create Secret shop/login")


@pytest.mark.parametrize("error", ["pull QPS exceeded", "dial tcp: lookup example.org: no such host"])
@pytest.mark.parametrize(("seconds", "level"), [(30, "warning"), (60, "problem")])
def test_a_pull_error_is_a_warning_during_the_grace_period(error, seconds, level):
    site = pulling(error, seconds)
    site.service()
    site.ingress(ingressClassName=None)
    cause = only_cause(site)
    assert (cause.level, bool(starting(site))) == (level, level == "warning")
    assert error.rpartition(" ")[2] in cause.message


def test_a_permanent_pull_error_gets_no_grace_period():
    assert only_cause(pulling("manifest unknown", 5)).level == "problem"


@pytest.mark.parametrize(("count", "levels"), [(1, []), (4, ["warning"])])
def test_repeated_sandbox_failures_are_a_warning_during_the_grace_period(count, levels):
    site = Site("shop")
    site.workload("web", creating(20))
    site.warn("FailedCreatePodSandBox", "no IP addresses available in range set", count=count)
    assert [cause.level for cause in causes(site)] == levels
