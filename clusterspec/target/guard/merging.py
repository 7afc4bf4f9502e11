"""Merges what a command wrote to its private kubeconfig into the user's files, without harming other contexts.

A command may write to its private copy (see `isolation`), for example to store a rebuilt cluster's credentials.
"""

import copy
import hashlib
import itertools
import json
import os
from base64 import b64encode
from collections.abc import Container, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.state import atomic
from clusterspec.probes.cluster import kubefiles
from clusterspec.probes.cluster.kubeconfig import Kubeconfig
from clusterspec.target.guard import contexts

CA = "certificate-authority-data"
_CURRENT_CONTEXT_KEY = "current-context"


def hash_context(context: Kubeconfig) -> str:
    """Return a digest that changes with the context, its cluster or its user."""
    content = json.dumps([context.names, context.cluster, context.user], sort_keys=True, default=str)
    return hashlib.sha256(content.encode()).hexdigest()


def serialize(document: JsonObject) -> bytes:
    """Return YAML as kubectl writes it, because scripts edit kubeconfigs with sed."""
    return yaml.dump(dict(document), Dumper=yaml.CSafeDumper).encode()


def write_private(file: Path, content: bytes) -> None:
    """Replace a file atomically; only its owner can read the result. A symbolic link to it stays."""
    atomic.write(file.resolve(), content)


def merge_changes(private: Path, files: Sequence[Path], digests: Mapping[str, str], current: str) -> None:
    """Apply the contexts that a command added, changed or deleted to the user's kubeconfig files.

    `digests` (the hash of each context, by name) and `current` (the current context) describe the private
    kubeconfig as it was before the command ran.

    Raises:
        OSError, Unusable: One of the user's files cannot be read or written.

    """
    changed = [
        context
        for context in contexts.read_contexts([private])
        if digests.get(context.context) != hash_context(context)
    ]
    # If the command replaced or removed the whole private file, do not treat its former contexts as deleted.
    remaining: JsonObject = {} if changed else _parse_leniently(private)
    deleted: set[str] = set()
    if "contexts" in remaining:
        deleted = set(digests).difference(_get_entries([remaining], "context"))
    if not ((changed or deleted) and files):
        return
    existing = [file for file in files if file.is_file()] or files[:1]
    originals: dict[Path, JsonObject] = {
        file: kubefiles.parse_file(file) if file.exists() else {} for file in existing
    }
    documents = [dict(copy.deepcopy(document)) for document in originals.values()]
    user_contexts = {context.context: context for context in contexts.read_contexts(files)}
    selected = contexts.read_context([private])
    for name in deleted:
        _delete_context(documents, name, remaining)
    for context in changed:
        name = context.context
        # Replace only a context that the command was given, or one for the same server. Otherwise rename it.
        has_same_server = name in user_contexts and user_contexts[name].server == context.server
        if name not in digests and not has_same_server:
            name = _choose_name(name, _get_entries(documents, "context"))
        _put_context(documents, name, context, {name, *digests}, private.parent)
        if context == selected:
            _switch_context(documents, current, name)
    for (file, original), document in zip(originals.items(), documents, strict=True):
        if document != original:
            write_private(file, serialize({"apiVersion": "v1", "kind": "Config", **document}))


def _switch_context(documents: Sequence[dict[str, Any]], old: str, new: str) -> None:
    """Change the current context from `old` to `new`, unless the user has switched to another one meanwhile."""
    owner = next((document for document in documents if document.get(_CURRENT_CONTEXT_KEY)), documents[0])
    if (owner.get(_CURRENT_CONTEXT_KEY) or old) == old:
        owner[_CURRENT_CONTEXT_KEY] = new


def _parse_leniently(private: Path) -> JsonObject:
    try:
        return kubefiles.parse_file(private)
    except kubefiles.Unusable:
        return {}


def _delete_context(documents: Sequence[dict[str, Any]], name: str, remaining: JsonObject) -> None:
    """Delete a context, and its cluster and user if the command deleted them and no other context uses them."""
    others = _get_entries(documents, "context")
    references = {**others.pop(name, {}), "context": name}
    for key in ("context", "cluster", "user"):
        target = references.get(key)
        is_shared = any(other.get(key) == target for other in others.values())
        if target in _get_entries([remaining], key) or is_shared:
            continue
        for document in documents:
            if target in _get_entries([document], key):
                document[f"{key}s"] = [
                    item for item in get_list(document, f"{key}s") if item["name"] != target
                ]
    for document in documents:
        if document.get(_CURRENT_CONTEXT_KEY) == name:
            document[_CURRENT_CONTEXT_KEY] = ""


def _put_context(
    documents: Sequence[dict[str, Any]],
    name: str,
    context: Kubeconfig,
    own_contexts: Container[str],
    directory: Path,
) -> None:
    """Store a context as `name`. A changed cluster or user is renamed if other contexts still need the old one."""
    others = [
        entry for other, entry in _get_entries(documents, "context").items() if other not in own_contexts
    ]
    references = {key: value for key, value in context.names.items() if value}
    for key, entry in (("cluster", context.cluster), ("user", _embed_files(context.user, directory))):
        if key not in references:
            continue
        entries = _get_entries(documents, key)
        previous = entries.get(references[key], {})
        # Installers reuse names such as "default", so another cluster's context may depend on this entry.
        is_shared = any(other.get(key) == references[key] for other in others)
        if is_shared and previous != entry and not _is_token_refresh(previous, entry):
            references[key] = _choose_name(references[key], entries)
        _put_entry(documents, key, references[key], entry)
    _put_entry(documents, "context", name, references)


def _is_token_refresh(previous: JsonObject, user: JsonObject) -> bool:
    """Whether only OIDC tokens changed. kubectl stores renewed tokens, and the old refresh token may be invalid."""
    old, new = (get_mapping(entry, "auth-provider", "config") for entry in (previous, user))
    return bool(old) and all(old.get(key) == new.get(key) for key in ("idp-issuer-url", "client-id"))


def _embed_files(user: JsonObject, directory: Path) -> JsonObject:
    """Inline credential files from the private kubeconfig's directory, which is about to be deleted."""
    embedded = dict(user)
    for key in ("client-certificate", "client-key", "tokenFile"):
        if user.get(key) and Path(user[key]).is_relative_to(directory):
            file = Path(os.path.normpath(embedded.pop(key)))
            if not file.is_relative_to(directory):
                embedded[key] = str(file)
            elif key == "tokenFile":
                embedded["token"] = file.read_text(encoding="utf-8").strip()
            else:
                embedded[f"{key}-data"] = b64encode(file.read_bytes()).decode()
    return embedded


def _get_entries(documents: Sequence[JsonObject], key: str) -> dict[str, JsonObject]:
    """Return the "context", "cluster" or "user" entries by name. As in kubectl, the first file wins."""
    return {
        item["name"]: get_mapping(item, key)
        for document in documents[::-1]
        for item in get_list(document, f"{key}s")
    }


def _put_entry(documents: Sequence[dict[str, Any]], key: str, name: str, entry: JsonObject) -> None:
    """As with kubectl, an entry stays in its file, and a new entry goes to the first file."""
    target_document = next(
        (document for document in documents if name in _get_entries([document], key)), documents[0]
    )
    entries = {**_get_entries([target_document], key), name: entry}
    target_document[f"{key}s"] = [
        {"name": entry_name, key: dict(value)} for entry_name, value in entries.items()
    ]


def _choose_name(name: str, taken: Container[str]) -> str:
    candidates = itertools.chain([name], (f"{name}-{number}" for number in itertools.count(1)))
    return next(candidate for candidate in candidates if candidate not in taken)
