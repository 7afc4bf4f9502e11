"""A symptom concerns one object, and not others with a similar name."""

from typing import Any

import pytest

from clusterspec.check.diagnosis.chapters.identity import Described
from clusterspec.lab.faults import symptoms, target_access
from clusterspec.lab.faults.symptoms import detect_ready_pods
from clusterspec.probes.kubernetes import Pod, Workload
from clusterspec.probes.outcomes import Refused
from clusterspec.probes.web.http import Response
from clusterspec.probes.workloads.restarts import Waiting
from tests.unit.lab.faults import made

TARGET: Any = object()


def shown(monkeypatch: pytest.MonkeyPatch, *names: str, wanted: int) -> bool:
    """Whether the Deployment "operator" counts as having no pods, in a namespace with these."""
    workload = Workload("Deployment", "space", "operator", wanted, wanted, wanted)
    found = tuple(Pod(name, "space", "worker0", "Running", ready=True) for name in names)
    monkeypatch.setattr(target_access, "connect_api", lambda _target: None)  # pyright: ignore[reportUnknownLambdaType]
    monkeypatch.setattr(symptoms.kubernetes, "deployment", lambda *_asked: workload)
    monkeypatch.setattr(symptoms.kubernetes, "pods", lambda *_asked: found)
    return detect_ready_pods("Deployment", "space", "operator", 0).holds(TARGET)


def test_pods_of_a_workload_with_the_same_name_prefix_are_not_counted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    assert shown(monkeypatch, "operator-webhook-84959c9bc7-5w6dt", wanted=0)


def test_pod_count_symptom_is_absent_while_the_count_differs_from_the_expected_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    assert not shown(monkeypatch, "operator-78fd69fdff-5d2zg", wanted=0)
    assert not shown(monkeypatch, wanted=1)


def test_provider_symptoms_match_by_http_status_and_by_issuer(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    fails, renamed = symptoms.detect_provider_status(503), symptoms.detect_provider_issuer("it.svc")
    described = Described("https://it.example.org", "http://it.svc/x", frozenset({"it.svc"}))
    for answer, expected in (
        (Response(503), (True, False)),
        (Response(404), (False, False)),
        (described, (False, True)),
        (Refused(), (False, False)),
    ):
        monkeypatch.setattr(
            symptoms.identity, "fetch_discovery_documents", lambda _one, found=answer: {"x": found}
        )
        assert (fails.holds(made.target()), renamed.holds(made.target())) == expected


def test_waiting_container_symptom_matches_by_namespace_and_reason(monkeypatch: pytest.MonkeyPatch) -> None:
    found = (Waiting("gitea", "gitea-0", "configure", "CreateContainerConfigError"),)
    monkeypatch.setattr(symptoms.identity, "list_waiting_pods", lambda _one: found)
    asked = (
        ("gitea", "CreateContainerConfigError"),
        ("gitea", "CrashLoopBackOff"),
        ("git", "CreateContainerConfigError"),
    )
    assert [symptoms.detect_waiting_container(*each).holds(made.target()) for each in asked] == [
        True,
        False,
        False,
    ]
