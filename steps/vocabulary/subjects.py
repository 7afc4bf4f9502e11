"""Choose the object of a finding when a step checks many: the first that failed. The message lists all."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import contextmanager
from typing import Any, Protocol

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.probes.waiting import NeverHappened

CLUSTER = Ref("KubernetesCluster", "", "")
"""The object of a finding that concerns the cluster as a whole."""


class Namespaced(Protocol):
    """A probe result that identifies a namespaced object."""

    @property
    def namespace(self) -> str: ...
    @property
    def name(self) -> str: ...


def host(name: object) -> Ref:
    """Return a host name or an address as the object of a finding."""
    return Ref("Host", "", str(name))


def first(kind: str, failing: Iterable[Namespaced]) -> Ref:
    """Return a reference to the first object, or a nameless one if there is none. `kind` is the default kind."""
    objects = (
        Ref(getattr(resource, "kind", kind), resource.namespace, resource.name) for resource in failing
    )
    return next(objects, Ref(kind, "", ""))


def first_named(kind: str, failing: Iterable[str]) -> Ref:
    """Like `first`, for "NAME" or "NAMESPACE/NAME"."""
    namespace, _, name = next(iter(failing), "").rpartition("/")
    return Ref(kind, namespace, name)


def first_differing(kind: str, actual: Mapping[str, object], expected: Mapping[str, object]) -> Ref:
    """Return a reference to the first key that is missing from one mapping or has different values."""
    equal = {key for key in actual.keys() & expected.keys() if actual[key] == expected[key]}
    return first_named(kind, (key for key in (*actual, *expected) if key not in equal))


@contextmanager
def blaming_last(rule: Rule, subject_of: Callable[[Any], Ref]) -> Generator[None]:
    """Like `blaming`, but `subject_of` derives the object from the last observation of a failed wait."""
    try:
        yield
    except NeverHappened as failure:
        with blaming(rule, subject_of(failure.history[-1].value)):
            raise
