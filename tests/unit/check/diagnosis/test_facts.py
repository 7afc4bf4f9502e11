"""A probe's value outlives the record: encoded as JSON, found however deeply it is nested, decoded to the same type."""

import dataclasses
import importlib
import json
import pkgutil
import types
import typing
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, datetime, timedelta
from enum import Enum
from pathlib import Path
from typing import Any

import execnet
import pytest

from clusterspec import probes
from clusterspec.check.diagnosis import fact_types, facts
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.references.model import Reference
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.path import Link
from clusterspec.core.findings.ref import Ref
from clusterspec.probes.cluster.apiserver import ApiHealth
from clusterspec.probes.cluster.backups import NotRestored
from clusterspec.probes.cluster.storage import StorageClass
from clusterspec.probes.nameservers.transfer import Record, Transferred
from clusterspec.probes.oidc.tokens import Tokens
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, Refused, TimedOut
from clusterspec.probes.web.http import Response

LEFT_OUT = {
    "probes.login_backoff.LoginBackoff": "the state of this process, no observation",
    "probes.browser.content.Content": "within one probe",
    "probes.browser.login_engine.observation.Observation": "within one probe",
    "probes.browser.login_engine.request.LoginRequest": "holds a password",
    "probes.browser.data_record.DataRecord": "holds unredacted text",
    "probes.browser.data_record.Sighting": "holds unredacted text",
    "probes.browser.data_record.Typed": "holds unredacted text",
    "probes.browser.data_record.Write": "the changing state of a request, with its body",
    "probes.browser.refused_writes.Refusal": "holds a request with its body",
    "probes.browser.any_login.Account": "holds a password",
    "probes.browser.forms.Fields": "within one probe",
    "probes.browser.screens.Screen": "within one probe",
    "probes.browser.matches.Match": "holds a locator and the value of a field",
    "probes.browser.site.Held": "holds cookies",
    "probes.cluster.forwarding.Forwarded": "a way to look",
    "probes.cluster.kubeconfig._Copy": "a file in memory, no observation",
    "probes.cluster.labs.Guard": "a way to look",
    "probes.deadlines._State": "the load monitor of this process, no observation",
    "probes.cluster.etcd.Certificates": "files of the caller, no observation",
    "probes.gitops.git.Remote": "given by the caller, with the files of its login",
    "probes.network.cilium.Agents": "a way to look",
    "probes.network.socks.Proxied": "a way to look",
    "probes.nodes.system.NodeSystem": "a way to look",
    "probes.nodes.system.ShellSystem": "a way to look",
    "probes.nodes.system.TalosSystem": "a way to look",
    "probes.observability.deliveries.Followed": "a way to look",
    "probes.observability.dispatch._Pipeline": "within one probe",
    "probes.observability.grafana._Dashboard": "within one probe",
    "probes.observability.logs.Loki": "a way to look",
    "probes.observability.logs.VictoriaLogs": "a way to look",
    "probes.observability.servers.Backend": "a way to look",
    "probes.observability.servers.Server": "a way to look",
    "probes.observability.shipping.Pipeline": "a way to look",
    "probes.oidc.entrances.Stranger": "a way to look",
    "probes.oidc.offers.Outline": "within one probe",
    "probes.oidc.signin.LoginPage": "of its page only the status is recorded",
    "probes.oidc.tokens.Client": "given by the caller, with its secret",
    "probes.network.pinned.Pinned": "a way to look",
    "probes.oidc.relying_party.Access": "given by the caller, with its secret",
    "probes.products.application.Application": "a way to look",
    "probes.products.gitea.repositories.HostedRepository": "a way to look",
    "probes.products.matrix.rooms.Client": "a way to look",
    "probes.products.session.Session": "a way to look",
    "probes.recovery.changes.Value": "within one probe, with a secret",
    "probes.recovery.databases.Login": "within one probe, with a password",
    "probes.recovery.images.Registries": "a way to look",
    "probes.recovery.renewal.Surroundings": "a way to look",
    "probes.recovery.renewal._Issuer": "within one probe",
    "probes.recovery.scheduler.Pod": "within one probe",
    "probes.refusals.Ledger": "what a run remembers of its logins, no observation",
    "probes.strangers.visitor.Visitor": "a way to look",
    "probes.tailnet.client.Client": "a way to look",
    "probes.tailnet.headscale.Headscale": "a way to look",
    "probes.tailnet.survey.Survey": "a way to look",
    "probes.nameservers.transfer._Received": "within one probe",
    "probes.vantage.Limited": "a way to look",
    "probes.secret_stores.vault.VaultClient": "a way to look",
    "probes.web.exchange.Endpoint": "a way to look",
    "probes.web.redirects.Hop": "within one probe",
}
"""Dataclasses of probes that are no observations."""


def kinds() -> Iterator[type]:
    for module in pkgutil.walk_packages(probes.__path__, "clusterspec.probes."):
        for kind in vars(importlib.import_module(module.name)).values():
            if isinstance(kind, type) and dataclasses.is_dataclass(kind) and kind.__module__ == module.name:
                yield kind


def name(kind: type) -> str:
    return f"{kind.__module__.removeprefix('clusterspec.')}.{kind.__qualname__}"


KINDS = [kind for kind in dict.fromkeys(kinds()) if name(kind) not in LEFT_OUT]


def made(hint: Any) -> Any:  # noqa: C901, PLR0911 - a table
    """A value of a type, not an empty one."""
    hint = getattr(hint, "__value__", hint)
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin in (typing.Union, types.UnionType):
        return made(arguments[0])
    if origin is typing.Literal:
        return arguments[-1]
    if origin is tuple:
        return tuple(made(each) for each in arguments if each is not Ellipsis)
    if origin in (frozenset, list):
        return origin([made(arguments[0])])
    if origin is not None and issubclass(origin, Mapping):
        return {made(arguments[0]): made(arguments[1])}
    if origin is Callable:
        return print
    if hint is NetworkFailure:
        return TimedOut(3.0)
    if isinstance(hint, type) and issubclass(hint, Enum):
        return next(iter(hint))
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return filled(hint)
    if isinstance(hint, type) and issubclass(hint, tuple):
        return hint(*(made(each) for each in typing.get_type_hints(hint).values()))
    values: dict[Any, Any] = {
        str: "a",
        int: 7,
        float: 1.5,
        bool: True,
        bytes: b"x",
        object: "anything",
        Any: {"a": [1]},
        type(None): None,
        datetime: datetime(2026, 11, 30, 22, 44, tzinfo=UTC),
        timedelta: timedelta(hours=8760),
        Path: Path("/x"),
    }
    return values[hint]


def filled(kind: Any) -> Any:
    hints = typing.get_type_hints(kind)
    given = {each.name: made(hints[each.name]) for each in dataclasses.fields(kind) if each.init}
    return kind(**given)


def shown(value: Any) -> dict[str, Any]:
    """The fields that are recorded as they are: neither kept out of the repr, nor bytes."""
    found = {each.name: getattr(value, each.name) for each in dataclasses.fields(value) if each.repr}
    found = {
        key: (type(one), shown(one)) if dataclasses.is_dataclass(one) else one for key, one in found.items()
    }
    return {key: one for key, one in found.items() if not isinstance(one, bytes)}


def again(value: object) -> object:
    return facts.decode(json.loads(json.dumps(facts.encode(value))))


@pytest.mark.parametrize("kind", KINDS, ids=name)
def test_every_probe_value_type_round_trips_through_the_record(kind: type) -> None:
    value = filled(kind)
    found = again(value)
    assert type(found) is kind
    assert shown(found) == shown(value)


def test_every_excluded_type_exists() -> None:
    assert set(LEFT_OUT) <= set(map(name, kinds()))


NESTED = {
    "a": [ApiHealth(answering=False, outcome=Refused(), seconds=1.0)],
    "b": Transferred(frozenset({Record("a.", "A", 1, "x")}), 1, 1, 1, 1.0, 1),
}


def test_values_are_found_however_deeply_they_are_nested() -> None:
    document = json.loads(json.dumps(facts.encode(NESTED)))
    assert list(facts.find_instances(document, NetworkFailure)) == [Refused()]
    assert list(facts.find_instances(document, Record)) == [Record("a.", "A", 1, "x")]
    assert [each.outcome for each in facts.find_instances(document, ApiHealth)] == [Refused()]
    assert list(facts.find_instances(document, StorageClass)) == []


def test_cannot_observe_errors_round_trip_through_the_record() -> None:
    assert again(CannotObserve("x", "here", "it is down")) == CannotObserve("x", "here", "it is down")
    assert again(NotRestored("x", "here", "no archive")) == NotRestored("x", "here", "no archive")


def test_a_finding_keeps_its_rule_and_its_path_in_plain_strings() -> None:
    web = Ref("Deployment", "shop", "web")
    found = Finding.of(OOM_KILLED, web, "it ends", Evidence("log", "no memory"), reason="OwnWord")
    found = dataclasses.replace(found, level="warning", path=(Link(web, "broken", "OwnWord", 0),))
    execnet.dumps(facts.encode({web: [found, web, found.evidence]}))
    read: Any = again(found)
    assert (read.rule, read.object.namespace, read.path) == (OOM_KILLED, "shop", found.path)
    assert read.as_json() == found.as_json()


def test_an_object_reference_stored_as_text_is_decoded_as_a_reference() -> None:
    read: Any = again(Reference(Ref("Secret", "shop", "web"), "its environment"))
    assert (read.target.kind, read.target.name) == ("Secret", "web")


def test_a_finding_stored_by_an_earlier_release_is_decoded():
    fields = {"reason": "OOMKilled", "object": "Node a", "evidence": ["log: no memory"], "warning": True}
    (read,) = facts.find_instances([{"type": "probes.findings.Finding", "fields": fields}], Finding)
    assert (read.object.name, read.rule, read.warning) == ("a", OOM_KILLED, True)
    assert read.evidence == ("log: no memory",)


def test_tokens_are_not_recorded() -> None:
    document = json.dumps(facts.encode(Tokens("eyJ-id", "opaque-access", 60)))
    assert "eyJ-id" not in document
    assert "opaque-access" not in document


def test_bytes_are_recorded_only_as_length_and_hash() -> None:
    document = facts.encode(Response(200, body=b"a body"))
    assert "a body" not in json.dumps(document)
    assert document["fields"]["body"]["fields"]["length"] == 6


def test_a_plain_mapping_that_resembles_a_typed_value_stays_a_mapping() -> None:
    value = {"type": "probes.outcomes.Refused", "fields": {}}
    assert again(value) == value
    assert list(facts.find_instances(facts.encode(value), Refused)) == []


@pytest.mark.parametrize(
    "document",
    [
        {"type": "probes.gone.Gone", "fields": {}},
        {"type": "probes.storage.Gone", "fields": {}},
        {"type": "os.system", "fields": {}},
        {"type": "probes.storage.StorageClass", "fields": {"name": "a"}},
        {"type": "probes.storage.StorageClass", "fields": {"name": 1, "provisioner": "b"}},
        {"type": "probes.storage.StorageClass", "fields": []},
        {"type": "probes.vault.State", "fields": {"value": "gone"}},
    ],
)
def test_an_unknown_or_outdated_type_decodes_to_none(document: Any) -> None:
    assert facts.decode(document) is None
    assert list(facts.find_instances([document], StorageClass)) == []


def test_an_unsupported_value_is_encoded_as_text_and_a_set_as_a_sorted_list() -> None:
    assert facts.encode(range(3)) == "range(0, 3)"
    assert facts.encode({2, 1}) == [1, 2]


def test_a_type_is_stored_without_its_module():
    assert facts.encode(Refused())["type"] == "Refused"


def test_a_class_of_a_user_is_not_decoded_as_ours_of_the_same_name():
    own = dataclasses.make_dataclass("Refused", [])
    assert again(own()) is None
    assert not facts.has_outdated_types(facts.encode([own(), Refused(), b"x"]))
    assert facts.has_outdated_types([{"type": "health.model.Defect", "fields": {}}])


def test_no_two_classes_have_the_same_name_and_fields():
    for name in fact_types._index_classes():
        shapes = [fact_types.list_stored_fields(kind) for kind in fact_types._iter_classes(name)]
        assert len(shapes) == len(set(shapes)), name
