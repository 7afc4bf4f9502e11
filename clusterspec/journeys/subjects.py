"""Choose the object that a failure is attributed to.

A finding refers to exactly one object, its subject. When a step checks many objects, the subject is the first
object that failed, and the failure message lists all of them.
"""

from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import contextmanager
from typing import Any, Protocol

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.probes.waiting import NeverHappened

CLUSTER = Ref("KubernetesCluster", "", "")
"""The object of a finding that concerns the cluster as a whole."""


class Namespaced(Protocol):
    """A probe result that identifies a namespaced object."""

    @property
    def namespace(self) -> str: ...
    @property
    def name(self) -> str: ...


def host_ref(name: object) -> Ref:
    """Return a host name or an address as the object of a finding."""
    return Ref("Host", "", str(name))


def first_object_ref(kind: str, failing: Iterable[Namespaced]) -> Ref:
    """Return a reference to the first failing object, or a reference without a name if nothing failed.

    `kind` is used unless the object has a `kind` attribute of its own.
    """
    objects = (
        Ref(getattr(resource, "kind", kind), resource.namespace, resource.name) for resource in failing
    )
    return next(objects, Ref(kind, "", ""))


def first_name_ref(kind: str, failing: Iterable[str]) -> Ref:
    """Return a reference to the first failing object, given names in the form "NAME" or "NAMESPACE/NAME"."""
    namespace, _, name = next(iter(failing), "").rpartition("/")
    return Ref(kind, namespace, name)


def first_mismatch_ref(kind: str, actual: Mapping[str, object], expected: Mapping[str, object]) -> Ref:
    """Return a reference to the first key that is missing from one mapping or has different values."""
    equal = {key for key in actual.keys() & expected.keys() if actual[key] == expected[key]}
    return first_name_ref(kind, (key for key in (*actual, *expected) if key not in equal))


@contextmanager
def blaming_last_poll(rule: Rule, subject_of: Callable[[Any], Ref]) -> Generator[None]:
    """Attribute a polling timeout in the block to `rule` and to an object derived from the last poll.

    `subject_of` receives the last polled value and returns the object. Use `blaming` if the object is known in
    advance.
    """
    try:
        yield
    except NeverHappened as failure:
        with blaming(rule, subject_of(failure.history[-1].value)):
            raise
