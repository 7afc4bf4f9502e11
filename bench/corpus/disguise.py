"""Replace credentials and machine-specific names in a recording with fake values of the same shape.

Fake values start with `MARK`, so that `leaks` can recognise them without access to the lab.
"""

import base64
import hashlib
import os
import re
import secrets
from collections.abc import Callable, Collection, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import quote, urlsplit

from bench.corpus.recording import CORPUS, Recording
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.text import encode_base64

MARK = "fade"
"""A word that is also hexadecimal and base64."""
SECRETS = "/api/v1/secrets"
_CONFIG_MAPS = "/api/v1/configmaps"
_PODS = "/api/v1/pods"
_HELM_RELEASE = "helm.sh/release.v1"
_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
_SHORTEST_CHARACTERS = 8
_SENSITIVE_WORDS = r"(?:pass(?:w(?:or)?d|phrase)?|secret|token|credentials?|key|salt|pepper|auth)"
_SECRET_NAME = re.compile(rf"(?i){_SENSITIVE_WORDS}$")
_PUBLIC_NAME = re.compile(
    r"(?i)(?:^|[-_.])(?:user(?:name)?|host(?:name)?|port|(?:db)?name|database|namespace|type|email|client[-_]?id)$"
)
_CREDENTIAL_FORMATS = (
    # The body of a key in PEM, also where its line feeds are escaped.
    re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY-----(?:\s|\\+n)*((?:[\w+/=\s]|\\+n){40,})"),
    # The same in base64, as in a kubeconfig.
    re.compile(r"LS0tLS1CRUdJTiB(?:QUklW|SU0EgUFJJ|FQyBQUklW|PUEVOU1NI)([\w+/]{40,})"),
    # The signature of a JSON Web Token; its claims stay.
    re.compile(r"eyJ[\w-]{10,}\.eyJ[\w-]{10,}\.([\w-]{40,})"),
    re.compile(r"AGE-SECRET-KEY-1(\w{50,})"),
    # A token of Vault or OpenBao: hvs.CAESI…, s.Xk3…
    re.compile(r"(?<![\w.])(?:hv[sbr]|s)\.((?=[\w-]*\d)(?=[\w-]*[A-Z])[\w-]{24,})"),
    # A hash of bcrypt: $2y$10$N9qo8uLOickgx2ZMRZoMye…
    re.compile(r"\$2[aby]\$\d\d\$([\w./]{53})"),
)
_PEM = re.compile(r"-----BEGIN [A-Z ]+-----.*?-----END [A-Z ]+-----", re.DOTALL)
_PUBLIC_SSH_KEY = re.compile(r"(?:ssh-|ecdsa-)[\w-]+ AAAA\S+")
# postgres://wiki:Xk3fQ9@db/wiki
_IN_URL = re.compile(r"://[^\s:/@]*:([^\s@$\{]+)@")
# As in a file of settings, "client_secret: Xk3fQ9…"
_ASSIGNED = re.compile(rf"(?i){_SENSITIVE_WORDS}[\"']?\s*[:=]\s*[\"']?([\w+/=~-]{{12,}})(?![\w.:])")
_LONG_WORD = re.compile(r"[A-Za-z0-9+_-][A-Za-z0-9+/_-]{19,}")
_INDEX_VARIABLES = ("PIP_INDEX_URL", "UV_INDEX_URL", "UV_DEFAULT_INDEX", "GOPROXY", "NPM_CONFIG_REGISTRY")
_REGISTRIES = re.compile(
    r"\b(?:pypi\.org|files\.pythonhosted\.org|(?:proxy|sum)\.golang\.org|registry\.npmjs\.org|deb\.debian\.org|"
    r"index\.crates\.io|repo\.maven\.apache\.org|conda\.anaconda\.org)"
)


def redact_recording(
    recording: Recording, subjects: Collection[str] = (), known: Collection[str] = ()
) -> Recording:
    """Return a copy that can be published.

    subjects: namespaces whose values are already fake. Keys, tokens and copied credentials are still replaced.
    known: further credentials.
    """
    salt = secrets.token_bytes(16)
    hide = _build_redactor({*known, *_find_credentials(recording, subjects)}, salt)
    lists = {path: _map_strings(items, hide) for path, items in recording.lists.items()}
    # Secret values are redacted after decoding. Binary values and Helm releases are replaced as a whole.
    for original, secret in zip(recording.lists.get(SECRETS, ()), lists.get(SECRETS, ()), strict=True):
        is_subject = original["metadata"]["namespace"] in subjects and original.get("type") != _HELM_RELEASE
        for key, value in get_mapping(original, "data").items():
            text = _decode_base64(value)
            if text is not None and original.get("type") != _HELM_RELEASE:
                secret["data"][key] = encode_base64(hide(text))
            elif not is_subject:
                secret["data"][key] = encode_base64(_make_fake("x" * min(len(value) * 3 // 4, 64), salt))
        if secret.get("data") != original.get("data"):
            get_mapping(secret, "metadata", "annotations").pop(_APPLIED, None)
    return replace(
        recording,
        lists=lists,
        logs={key: hide(log) for key, log in recording.logs.items()},
        refusals={key: (status, hide(body)) for key, (status, body) in recording.refusals.items()},
        notes={**_map_strings(recording.notes, hide), "subjects": sorted(subjects)},
    )


def _build_redactor(values: Collection[str], salt: bytes) -> Callable[[str], str]:
    replacements = _local_names()
    for value in values:
        for form in (str, encode_base64, lambda text: quote(text, safe="")):
            replacements[form(value)] = form(_make_fake(value, salt))
    longest_first = sorted(replacements.items(), key=lambda pair: -len(pair[0]))
    cache: dict[str, str] = {}

    def hide_body(match: re.Match[str]) -> str:
        return match[0][: match.start(1) - match.start()] + _make_fake(match[1], salt)

    def hide(text: str) -> str:
        if len(text) < _SHORTEST_CHARACTERS:
            return text
        if text not in cache:
            redacted = _REGISTRIES.sub("packages.example", text)
            for pattern in _CREDENTIAL_FORMATS:
                redacted = pattern.sub(hide_body, redacted)
            for value, fake in longest_first:
                redacted = redacted.replace(value, fake)
            cache[text] = redacted
        return cache[text]

    return hide


def leaks(recording: Recording) -> list[str]:
    """Return the locations, never the values, of real credentials and machine-specific names in a recording."""
    texts_by_location = _collect_texts(recording)
    credentials = _find_credentials(recording, recording.notes.get("subjects", ()))
    real_credentials = [value for value in credentials if _is_real(value)]
    # Match whole names: /srv/c must not match /srv/checkout.
    local_name_patterns = [
        re.compile(rf"{re.escape(name)}(?![\w-])")
        for name, placeholder in _local_names().items()
        if name != placeholder
    ]
    return [
        location
        for location, text in texts_by_location.items()
        if any(word in text for word in real_credentials)
        or any(pattern.search(text) for pattern in local_name_patterns)
        or _REGISTRIES.search(text)
        or any(_is_real(body) for pattern in _CREDENTIAL_FORMATS for body in pattern.findall(text))
    ]


def _collect_texts(recording: Recording) -> dict[str, str]:
    """Return all text by its location, with the data of Secrets decoded."""
    texts = {path: "\n".join(set(_walk_strings(items))) for path, items in recording.lists.items()}
    texts |= {f"the log {key}": log for key, log in recording.logs.items()}
    texts["the notes and refusals"] = "\n".join(_walk_strings([recording.notes, recording.refusals]))
    secret_objects = recording.lists.get(SECRETS, ())
    texts[SECRETS] = "\n".join(_walk_strings([secret["metadata"] for secret in secret_objects]))
    for secret in secret_objects:
        values = (_decode_base64(value) or "" for value in get_mapping(secret, "data").values())
        texts[f"Secret {secret['metadata']['namespace']}/{secret['metadata']['name']}"] = "\n".join(values)
    return texts


def _is_real(value: str) -> bool:
    letters = "".join(filter(str.isalnum, re.sub(r"\\+n", "", value)))
    return MARK not in letters and letters[:4] != MARK[: len(letters)]


def _make_fake(value: str, salt: bytes) -> str:
    """Return a value with the same length and punctuation; equal values stay equal, and others differ."""
    filler = MARK + hashlib.sha256(salt + value.encode()).hexdigest()[:12]
    characters = iter(filler * (len(value) // len(filler) + 1))
    return re.sub(r"(\\+n)|[^\W_]", lambda match: match[1] or next(characters), value)


def _find_credentials(recording: Recording, subjects: Collection[str]) -> set[str]:
    """Return the platform's passwords and tokens that are recognisable only by where they are stored."""
    names = {item["metadata"]["name"] for items in recording.lists.values() for item in items}

    def of_platform(path: str) -> Iterator[JsonObject]:
        items = recording.lists.get(path, ())
        return (item for item in items if item["metadata"]["namespace"] not in subjects)

    values: set[str] = set()
    for secret in (secret for secret in of_platform(SECRETS) if secret.get("type") != _HELM_RELEASE):
        for key, value in get_mapping(secret, "data").items():
            values.update(_extract_credentials(key, _decode_base64(value) or ""))
    settings = [pair for item in of_platform(_CONFIG_MAPS) for pair in get_mapping(item, "data").items()]
    for pod in of_platform(_PODS):
        for container in (*get_list(pod, "spec", "containers"), *get_list(pod, "spec", "initContainers")):
            settings += [(entry["name"], entry.get("value", "")) for entry in get_list(container, "env")]
            settings += [("", word) for word in (*container.get("command", ()), *container.get("args", ()))]
    for name, text in settings:
        values.update(_IN_URL.findall(text))
        values.update(filter(_looks_random, _ASSIGNED.findall(f"{name}={text}")))
    return {value for value in values if len(value) >= _SHORTEST_CHARACTERS and value not in names}


def _extract_credentials(key: str, text: str) -> Iterator[str]:
    """Yield a Secret's value if it is a single token, or else the passwords in it. Known formats are skipped."""
    text = _PUBLIC_SSH_KEY.sub("", _PEM.sub("", text)).strip()
    has_known_format = " " not in text and any(pattern.search(text) for pattern in _CREDENTIAL_FORMATS)
    if has_known_format or _PUBLIC_NAME.search(key):
        return
    is_single_token = re.fullmatch(r"[^\s{]+", text) and "://" not in text
    if is_single_token and (_SECRET_NAME.search(key) or "." not in text):
        yield text
        return
    yield from _IN_URL.findall(text)
    yield from filter(_looks_random, (*_ASSIGNED.findall(text), *_LONG_WORD.findall(text)))


def _looks_random(word: str) -> bool:
    """Return whether digits or capitals are mixed into a word in a way that names and paths lack."""
    return not word.startswith("/") and len(re.findall(r"[a-zA-Z]\d|\d[a-zA-Z]|[a-z][A-Z]{2}", word)) > 1


def _local_names() -> dict[str, str]:
    """Return placeholders for this machine's package indexes, and for the folders around the checkout."""
    hosts = (urlsplit(os.environ.get(name, "").split(",")[0]).hostname or "" for name in _INDEX_VARIABLES)
    names = {host: "packages.example" for host in hosts if re.search(r"[a-z]\.[a-z]", host)}
    # A path of one part, such as /root, is an ordinary word elsewhere.
    folders = (CORPUS.parents[1], CORPUS.parents[2], Path.home())
    return names | {str(folder): "/srv/checkout" for folder in folders if len(folder.parts) > 2}  # noqa: PLR2004


def _map_strings(node: Any, change: Callable[[str], str]) -> Any:
    if isinstance(node, dict):
        return {key: _map_strings(value, change) for key, value in node.items()}
    if isinstance(node, list | tuple):
        return [_map_strings(value, change) for value in node]
    return change(node) if isinstance(node, str) else node


def _walk_strings(node: Any) -> Iterator[str]:
    if isinstance(node, str):
        yield node
    elif isinstance(node, dict | list | tuple):
        for value in node.values() if isinstance(node, dict) else node:
            yield from _walk_strings(value)


def _decode_base64(value: str | None) -> str | None:
    """Return the text of a Secret's value; None if it is binary."""
    try:
        return base64.b64decode(value or "").decode()
    except ValueError:
        return None
