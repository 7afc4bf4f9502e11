"""Give values to the Flux variables of Secrets that have no manifest, such as those from a secret store.

Without them, the plan would not know the hostnames and StorageClasses, and Flux would substitute empty strings.
"""

import re
from collections import defaultdict
from collections.abc import Collection
from typing import Any

from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment, read_deployment
from clusterspec.bootstrap.throwaway.rewrite import secret_stores, sops
from clusterspec.bootstrap.throwaway.rewrite.editing import mark_left_out
from clusterspec.bootstrap.throwaway.rewrite.placeholders import Placeholders
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import filter_mappings

_FILE = "clusterspec-variables.yaml"
_FIELD = re.compile(r"\{\{-? *\.(\w+) *-?\}\}")


def read_with_variables(copy: Copy, root: str | None, placeholders: Placeholders) -> Deployment:
    """Like `read_deployment`. The reader gets the values from manifests that nothing applies. Raises UserError."""
    deployment = read_deployment(copy, root)
    if deployment.cluster is None:
        return deployment
    used = defaultdict[str, set[str]](set)
    for use in deployment.cluster.unset:
        for source in use.unread_sources:
            used[source.name] |= use.names
    sources = {
        str(source.get("name"))
        for kustomization in deployment.cluster.kustomizations
        for source in filter_mappings(kustomization.object.get("spec", "postBuild", "substituteFrom"))
        if source.get("kind") == "Secret"
    } - {obj.name for obj in deployment.repository.written if obj.kind == "Secret"}
    creators = {secret_stores.name_created_secret(obj): obj.body for obj in deployment.objects}
    given = {entry.partition("/")[2] for entry in placeholders.given}
    secrets: list[dict[str, Any]] = []
    for name in sorted(sources & {*creators, *given}):
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
        sops.set_secret_values(secret, _choose_values(name, creators.get(name), used[name], placeholders))
        mark_left_out(secret)
        secrets.append(secret)
    if not secrets:
        return deployment
    copy.save(_FILE, secrets)
    return read_deployment(copy, deployment.root)


def _choose_values(
    name: str, creator: Any, used: Collection[str], placeholders: Placeholders
) -> dict[str, str]:
    """Return the data of a Secret, and prescribe the values from which its creator makes it."""
    spec = get(creator, "spec", "externalSecretSpec") or get(creator, "spec")
    templates = {key: str(text) for key, text in get(spec, "target", "template", "data", default={}).items()}
    listed = [str(entry.get("secretKey")) for entry in filter_mappings(get(spec, "data"))]
    listed += get(spec, "encryptedData", default={})
    keys = listed if listed and not get(spec, "dataFrom") else [*listed, *sorted(used)]
    fields = {} if templates else {key: placeholders.generate(key) for key in keys}
    for key, text in templates.items():
        # The variable's name says more about the form of the value than the field's name in the store.
        is_copied = _FIELD.fullmatch(text)
        fields |= {
            field: placeholders.generate(key if is_copied else field) for field in _FIELD.findall(text)
        }
    placeholders.variables[name] = fields
    values = placeholders.find_given("", name)
    return {
        key: _FIELD.sub(lambda match: values[match[1]], text) for key, text in templates.items()
    } or values
