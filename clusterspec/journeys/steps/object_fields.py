"""The library step for any field of any Kubernetes object."""

import re
from base64 import b64decode
from urllib.parse import quote

import jmespath
from jmespath.exceptions import JMESPathError, JMESPathTypeError

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.redaction.shapes import redact_document
from clusterspec.journeys.shared.any_object import validate_reference
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import COMPARISON, search_field
from clusterspec.journeys.steps.declaration import Arguments, Effect, capture_quoted, library_step
from clusterspec.journeys.steps.field_filters import OTHER_SPELLING, selects_other_spelling
from clusterspec.journeys.steps.http_client import is_secret_name
from clusterspec.journeys.steps.infrastructure_rules import OBJECT_FIELD_DIFFERS
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.polling import Evaluation, format_excerpt, get_timeouts
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.cluster import resources
from clusterspec.probes.cluster.resources import Served
from clusterspec.probes.kubernetes import Api


def _parse_ref(kind: str, qualified_name: str) -> Ref:
    namespace, _, name = qualified_name.rpartition("/")
    if {"", ".", ".."} & set(qualified_name.split("/")) or "/" in namespace:
        raise ValueError(f'write the name of a {kind} as "NAMESPACE/NAME" or "NAME", not "{qualified_name}"')
    return Ref(kind.partition(".")[0], namespace, name)


def _is_secret(kind: str) -> bool:
    return kind.partition(".")[0] == "Secret"


def _validate(arguments: Arguments) -> None:
    _parse_ref(arguments["kind"], arguments["name"])
    if arguments["save_as"] and _is_secret(arguments["kind"]):
        raise ValueError("a field of a Secret cannot be saved; declare it in the inventory's [credentials]")
    try:
        jmespath.compile(placeholders.expand_jmespath(arguments["field"], lambda _name: "x"))
    except JMESPathError:
        raise ValueError(
            f'"{arguments["field"]}" is not a JMESPath expression, such as spec.ports[0].port or data.\\"tls.crt\\"'
        ) from None


def _fetch_object(api: Api, kind: Served, ref: Ref) -> JsonObject | None:
    path = f"{kind.collection(quote(ref.namespace, safe=''))}/{quote(ref.name, safe='')}"
    manifest = api.get(str(ref), path, optional=True)
    if manifest and not kind.group and _is_secret(kind.kind):
        encoded = get_mapping(manifest, "data")
        manifest["data"] = {
            key: b64decode(value or "").decode(errors="replace") for key, value in encoded.items()
        }
    return manifest


@library_step(
    rf"the field {capture_quoted('field')} of the (?P<kind>[A-Z][\w.-]*) {capture_quoted('name')} "
    rf'(?:{COMPARISON}|is saved as "(?P<save_as>{placeholders.VALUE_NAME})"){WITHIN_SUFFIX}',
    area="Kubernetes",
    effect=Effect.READS,
    subjects=lambda arguments: [_parse_ref(arguments["kind"], arguments["name"])],
    validate=_validate,
    examples=[
        'Then the field "status.readyInstances" of the Cluster.postgresql.cnpg.io "wiki/database" is at least 2',
        'Then the field "data.\\"tls.key\\"" of the Secret "wiki/wiki-tls" is not empty',
        'Given the field "spec.clusterIP" of the Service "wiki/database" is saved as "address"',
    ],
)
def check_field(
    journey: Journey,
    eventually: Wait,
    api: Api,
    field: str,
    kind: str,
    name: str,
    comparison: str | None,
    save_as: str | None,
    within: str | None,
) -> None:
    """Compare or save a field, given as a JMESPath expression. The object must exist, even for `does not exist`.

    The data of a Secret is decoded for the comparison, and never shown. Neither is a value whose name ends in a word
    such as `token` or `password`.
    """
    ref = _parse_ref(kind, journey.expand_text(name))
    expected = journey.parse_comparison(comparison or "exists")
    expression = placeholders.expand_jmespath(field, journey.get_value)
    kinds: list[Served] = []  # cached across polls

    def observe() -> Evaluation:
        kinds[:] = kinds or resources.find_served_kinds(api, kind)
        if not kinds:
            return Evaluation(is_met=False, description=f"the cluster has no kind {kind}")
        validate_reference(kinds, ref)
        if (manifest := _fetch_object(api, kinds[0], ref)) is None:
            return Evaluation(is_met=False, description=f"{ref} does not exist")
        try:
            value = search_field(expression, manifest)
        except JMESPathTypeError, TypeError:  # The error would quote the value.
            return Evaluation(
                is_met=False, description="a field in the expression is missing or has an unexpected type"
            )
        is_hidden = (
            _is_secret(kind) or is_secret_name(save_as or "") or _selects_secret(expression, manifest, value)
        )
        if save_as:
            journey.save(save_as, value)
            if is_hidden and value and isinstance(value, str):
                journey.redact_value(save_as, value)
        if selects_other_spelling(expression, lambda: manifest, value, expected):
            return Evaluation(is_met=False, description=OTHER_SPELLING)
        return Evaluation(expected.holds(value), _describe_value(journey, value, is_hidden=is_hidden))

    with blaming(OBJECT_FIELD_DIFFERS, ref):
        eventually(
            observe,
            bool,
            expected=f"the field {expression} of {ref} {expected}",
            timeouts=get_timeouts(journey, within),
        )


def _selects_secret(expression: str, manifest: JsonObject, value: object) -> bool:
    """Return whether a value has a secret's name, also in a list of names and values such as a container's `env`."""
    if any(map(is_secret_name, (expression, *re.findall(r"==([^\]]+)\]\.value\b", expression)))):
        return True
    try:
        # Redacting the whole object also hides values by their context. If that changes the result, it is a secret.
        return search_field(expression, redact_document(manifest, str)) != redact_document(value, str)
    except JMESPathTypeError, TypeError:
        return True


def _describe_value(journey: Journey, value: object, *, is_hidden: bool) -> str:
    if value in (None, ""):
        return "the field is missing" if value is None else "the field is empty"
    if is_hidden:
        return "the value is not shown"
    return format_excerpt(journey, placeholders.format_value(redact_document(value, str)))
