"""Write the conditions of tofu-controller into `Terraform` objects. It plans and applies nothing.

An object is Ready while all that its `varsFrom` names exists. It runs as a program in a pod, with only the standard
library.
"""

from __future__ import annotations

import json
import ssl
import sys
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
OBJECTS = "/apis/infra.contrib.fluxcd.io/v1alpha2/namespaces/flux-system/terraforms"
EVERY = 5.0
APPLIED = (
    ("Plan", "True", "TerraformPlannedWithChanges", "Plan generated"),
    ("Apply", "True", "TerraformAppliedSucceed", "Applied successfully"),
)


def ask(path: str, method: str = "GET", body: object = None) -> Any:
    """Send a request to the API as the pod's service account. Raises OSError."""
    headers = {
        "Authorization": f"Bearer {(ACCOUNT / 'token').read_text()}",
        "Content-Type": "application/json",
    }
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"https://kubernetes.default.svc{path}", data, headers, method=method)
    context = ssl.create_default_context(cafile=ACCOUNT / "ca.crt")
    with urllib.request.urlopen(request, context=context, timeout=20) as response:  # noqa: S310 - always https
        return json.load(response)


def ready(spec: dict[str, Any]) -> tuple[str, str, str]:
    """Return the status, the reason and the message of the condition Ready. Raises OSError."""
    for source in spec.get("varsFrom", ()):
        try:
            ask(f"/api/v1/namespaces/flux-system/{source['kind'].lower()}s/{source['name']}")
        except urllib.error.HTTPError as error:
            return "False", "VarsGenerationFailed", json.load(error)["message"]
    return "True", "NoDrift", "No drift"


def reconcile(one: dict[str, Any]) -> None:
    """Write the status of an object, if it differs. Raises OSError."""
    keys, generation = ("type", "status", "reason", "message"), one["metadata"]["generation"]
    wanted = [("Ready", *ready(one["spec"])), *APPLIED]
    found = [tuple(each[key] for key in keys) for each in one["status"].get("conditions", ())]
    if (found, one["status"]["observedGeneration"]) != (wanted, generation):
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        conditions = [dict(zip(keys, each, strict=True), lastTransitionTime=now) for each in wanted]
        status = {"observedGeneration": generation, "conditions": conditions}
        ask(f"{OBJECTS}/{one['metadata']['name']}/status", "PUT", {**one, "status": status})


if __name__ == "__main__":
    while not threading.Event().wait(EVERY):
        try:
            for item in ask(OBJECTS)["items"]:
                reconcile(item)
        except OSError as error:
            sys.stderr.write(f"{error}\n")
