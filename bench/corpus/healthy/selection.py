"""Select the part of a recording that belongs to the recorded programs."""

from collections.abc import Collection
from dataclasses import replace

from bench.corpus.recording import Recording
from clusterspec.core.jsonobjects import JsonObject, get_mapping

_KEPT_WHOLE = frozenset({"/api/v1/nodes", "/apis/storage.k8s.io/v1/storageclasses"})


def only(recording: Recording, namespaces: Collection[str]) -> Recording:
    """Keep only the given namespaces with their volumes, and the nodes with their Leases and Events."""

    def is_kept(path: str, item: JsonObject) -> bool:
        if path == "/api/v1/namespaces":
            return item["metadata"]["name"] in namespaces
        return (
            path in _KEPT_WHOLE
            or item["metadata"].get("namespace") in {*namespaces, "kube-node-lease"}
            or (
                path == "/api/v1/persistentvolumes"
                and get_mapping(item, "spec", "claimRef").get("namespace") in namespaces
            )
            or get_mapping(item, "involvedObject").get("kind") == "Node"
        )

    def is_own_log(key: str) -> bool:
        return key.partition("/")[0] in namespaces

    return replace(
        recording,
        lists={
            path: [item for item in items if is_kept(path, item)] for path, items in recording.lists.items()
        },
        logs={key: log for key, log in recording.logs.items() if is_own_log(key)},
        refusals={
            key: refusal
            for key, refusal in recording.refusals.items()
            if key.startswith("/") or is_own_log(key)
        },
    )
