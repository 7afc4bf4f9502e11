"""The object that a step blames when it asks about many: the first that is wrong. The failure's text has them all."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Mapping
from contextlib import contextmanager
from typing import Any, Protocol

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.probes.waiting import NeverHappened

CLUSTER = Ref("KubernetesCluster", "", "")
"""For what is wrong with no single object of it."""


class Namespaced(Protocol):
    """What a probe has read of an object."""

    @property
    def namespace(self) -> str: ...
    @property
    def name(self) -> str: ...


def host(name: object) -> Ref:
    """Return a host name or an address as the object of a finding."""
    return Ref("Host", "", str(name))


def first(kind: str, wrong: Iterable[Namespaced]) -> Ref:
    """Return the first of these objects; one that has a kind of its own keeps it. Without any, only the kind."""
    objects = (Ref(getattr(item, "kind", kind), item.namespace, item.name) for item in wrong)
    return next(objects, Ref(kind, "", ""))


def first_named(kind: str, wrong: Iterable[str]) -> Ref:
    """Like `first`, for "NAME" or "NAMESPACE/NAME"."""
    namespace, _, name = next(iter(wrong), "").rpartition("/")
    return Ref(kind, namespace, name)


def first_differing(kind: str, found: Mapping[str, object], expected: Mapping[str, object]) -> Ref:
    """Like `first_named`, of the keys that only one of them has, or that have different values."""
    equal = {key for key in found.keys() & expected.keys() if found[key] == expected[key]}
    return first_named(kind, (key for key in (*found, *expected) if key not in equal))


@contextmanager
def blaming_last(rule: Rule, subject_of: Callable[[Any], Ref]) -> Generator[None]:
    """`blaming` for a wait of which only the last observation tells the object; `subject_of` takes that."""
    try:
        yield
    except NeverHappened as failure:
        with blaming(rule, subject_of(failure.history[-1].value)):
            raise
