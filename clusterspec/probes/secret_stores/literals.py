"""Secret values in plain text in the cluster's objects. No value leaves this module.

Every text of every object, except the data of Secrets, is searched for the values of Secrets, in plain text and in
base64. Values that are public by their key or content (names, addresses, certificates) or too short are skipped.
"""

import base64
import binascii
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, walk_strings
from clusterspec.core.redaction import names
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores.forms import (
    NON_SECRET_VALUE,
    SECRET_IN_URL,
    find_captures,
    holds_secret,
)

MIN_SECRET_LENGTH = 12
"""The minimum length of a value to search for, in characters. Shorter values may be ordinary words."""
_PUBLIC_KEYS = re.compile(
    r"(^|[._-])(ca|cert|certificate|crt|client.?id|database|db|email|groups?|host|hostname|issuer|login|name"
    r"|namespace|port|provider|role|type|uri|url|user|username)$",
    re.IGNORECASE,
)
_PUBLIC_VALUES = (
    "-----BEGIN CERTIFICATE",
    "-----BEGIN PUBLIC KEY",
    "https://",
    "http://",
    "ssh-rsa ",
    "ssh-ed25519 ",
)
_BOOTSTRAP_TYPE = "bootstrap.kubernetes.io/token"
"""The Secret type in which only token-secret is confidential, unlike its groups, description and date."""
_SECRET_DATA_FIELDS = frozenset({"data", "stringData"})
_POD_SPEC_PATHS = {
    "pods": ("spec",),
    "cronjobs.batch": ("spec", "jobTemplate", "spec", "template", "spec"),
    **dict.fromkeys(
        ("deployments.apps", "statefulsets.apps", "daemonsets.apps", "replicasets.apps", "jobs.batch"),
        ("spec", "template", "spec"),
    ),
}


@dataclass(frozen=True, slots=True, order=True)
class Literal:
    """One occurrence of a secret in plain text. The value itself is not stored.

    `where` is "KIND NAMESPACE/NAME: path". `what` names the Secret key that the value belongs to, or the environment
    variable that holds it.
    """

    where: str
    what: str

    def __str__(self) -> str:
        return f"{self.where} holds {self.what}"


@dataclass(frozen=True, slots=True)
class Search:
    """The result of a search for plaintext secrets.

    `values` counts the Secret values searched for, or the environment variables that are named like secrets.
    """

    values: int
    objects: int
    found: tuple[Literal, ...] = ()

    def __str__(self) -> str:
        summary = "; ".join(map(str, self.found)) or "none found"
        return f"searched {self.objects} objects for {self.values} Secret values: {summary}"


def find_secret_values(api: Api) -> Search:
    """Search all objects for the values of Secrets.

    Raises:
        CannotObserve: also if no Secret has a value to search for.

    """
    origin_by_value = dict(
        search_value
        for secret in api.list("the Secrets", "/api/v1/secrets")
        for search_value in _list_search_values(secret)
    )
    if not origin_by_value:
        what, reason = "secrets in plain text", "no Secret has a value to search for"
        raise CannotObserve(what, api.vantage.name, reason)
    count, literals, index = 0, set[Literal](), _Index(origin_by_value)
    for kind, item in objects.iter_objects(api):
        skipped_fields = _SECRET_DATA_FIELDS if kind == "secrets" else frozenset[str]()
        searched_fields = {key: value for key, value in item.items() if key not in skipped_fields}
        literals.update(_find_literals(kind, searched_fields, origin_by_value, index))
        count += 1
    return Search(len(set(origin_by_value.values())), count, tuple(sorted(literals)))


def find_env_literals(api: Api) -> Search:
    """Search containers for environment variables that have a secret as a literal value, by their names or values.

    Raises:
        CannotObserve: also if there is no workload.

    """
    literals: set[Literal] = set()
    variables = count = 0
    for kind, item in objects.iter_objects(api, _POD_SPEC_PATHS):
        count += 1
        template = get_mapping(item, *_POD_SPEC_PATHS[kind])
        for container in (*get_list(template, "initContainers"), *get_list(template, "containers")):
            for variable in get_list(container, "env"):
                variables += names.is_credential(str(variable.get("name")), anywhere=True)
                if _is_literal(variable):
                    where = f"{_format_name(kind, item)}: {container.get('name')}"
                    literals.add(Literal(where, f"{variable['name']} as a literal"))
    if not count:
        raise CannotObserve("secrets in environments", api.vantage.name, "there is no workload")
    return Search(variables, count, tuple(sorted(literals)))


def _is_literal(variable: Mapping[str, Any]) -> bool:
    name, value = str(variable.get("name")), str(variable.get("value") or "")
    if not names.is_credential(name, anywhere=True):
        return holds_secret(value)
    # A password may consist of digits, whereas a short number in a TOKEN variable is a count.
    digits = value.isdecimal() and names.is_password(name)
    return digits or holds_secret(value) or not NON_SECRET_VALUE.fullmatch(value)


def _list_search_values(secret: JsonObject) -> Iterator[tuple[str, str]]:
    """Yield each value to search for, with its key and Secret."""
    metadata = get_mapping(secret, "metadata")
    for key, encoded in get_mapping(secret, "data").items():
        if secret.get("type") == _BOOTSTRAP_TYPE and key != "token-secret":
            continue
        try:
            value = base64.b64decode(str(encoded)).decode()
        except binascii.Error, UnicodeDecodeError:
            continue  # binary values do not occur in texts
        origin = f"{key} of Secret {metadata.get('namespace')}/{metadata.get('name')}"
        candidates = find_captures(SECRET_IN_URL, value)
        if candidates or not (_PUBLIC_KEYS.search(key) or value.startswith(_PUBLIC_VALUES)):
            candidates.append(value)
        for candidate in candidates:
            # A copy of a value with several lines may be indented: its longest line identifies it.
            line = max(candidate.split("\n"), key=len).strip()
            if len(line) >= MIN_SECRET_LENGTH:
                yield line, origin
                yield base64.b64encode(candidate.encode()).decode().rstrip("="), origin


class _Index:
    """Searches a text for many values in time independent of their number.

    Short pieces of the text are sampled at a stride that puts one piece within the last `MIN_SECRET_LENGTH`
    characters of any value that occurs.
    """

    _PIECE = 8
    _STRIDE = MIN_SECRET_LENGTH - _PIECE + 1

    def __init__(self, values: Iterable[str]) -> None:
        self._by_piece: dict[str, set[str]] = {}
        for value in values:
            tail = value[-MIN_SECRET_LENGTH:]
            for start in range(self._STRIDE):
                self._by_piece.setdefault(tail[start : start + self._PIECE], set()).add(value)

    def within(self, text: str) -> set[str]:
        """Return the values that occur in a text."""
        pieces = {text[start : start + self._PIECE] for start in range(0, len(text), self._STRIDE)}
        possible = {value for piece in pieces for value in self._by_piece.get(piece, ())}
        return {value for value in possible if value in text}


def _find_literals(
    kind: str, item: JsonObject, origin_by_value: Mapping[str, str], index: _Index
) -> Iterator[Literal]:
    metadata = {key: value for key, value in get_mapping(item, "metadata").items() if key != "managedFields"}
    texts = list(walk_strings({**item, "metadata": metadata}))
    all_text = "\n".join(text for _path, text in texts)
    for search_value in index.within(all_text):
        path = next((path for path, text in texts if search_value in text), ("?",))
        field = "".join(f"[{step}]" if isinstance(step, int) else f".{step}" for step in path)[1:]
        yield Literal(f"{_format_name(kind, item)}: {field}", origin_by_value[search_value])


def _format_name(kind: str, item: JsonObject) -> str:
    metadata = get_mapping(item, "metadata")
    namespace = metadata.get("namespace")
    return f"{kind} {namespace + '/' if namespace else ''}{metadata.get('name')}"
