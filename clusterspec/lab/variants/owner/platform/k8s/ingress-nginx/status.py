"""Write an address into the Ingresses of a class once a minute, as ingress-nginx does. Arguments: class, address.

It runs as a program in a pod, with only the standard library.
"""

from __future__ import annotations

import json
import ssl
import sys
import threading
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
GROUP = "/apis/networking.k8s.io/v1"
EVERY = 60.0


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


def publish(name: str, address: str) -> None:
    """Write the address into each Ingress that lacks it. Raises OSError."""
    status = {"loadBalancer": {"ingress": [{"ip": address}]}}
    for one in ask(f"{GROUP}/ingresses")["items"]:
        if one["spec"].get("ingressClassName", name) == name and one["status"] != status:
            path = "/namespaces/{namespace}/ingresses/{name}/status".format_map(one["metadata"])
            try:
                ask(GROUP + path, "PUT", {**one, "status": status})
            except urllib.error.HTTPError as error:  # deleted or changed meanwhile
                sys.stderr.write(f"{path}: {error}\n")


if __name__ == "__main__":
    while not threading.Event().wait(EVERY):
        try:
            publish(*sys.argv[1:])
        except OSError as error:
            sys.stderr.write(f"{error}\n")
