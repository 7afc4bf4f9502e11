"""Pods and responses for the tests of the observability probes."""

import json
from types import SimpleNamespace

NOW = 1_800_000_000


def pod(name, image="a", node="one", args=(), **metadata):
    return {
        "metadata": {"namespace": "own", "name": name, **metadata},
        "spec": {"nodeName": node, "containers": [{"name": "main", "image": image, "args": list(args)}]},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    }


def answer(status, text):
    return SimpleNamespace(status=status, data=text.encode(), json=lambda: json.loads(text))
