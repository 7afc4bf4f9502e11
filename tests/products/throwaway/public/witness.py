"""Finds out which pods answer through the ingress of a cluster, with only kubectl and curl."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

from tests.products.throwaway.engine import Engine

_ROUTE_KINDS = ("ingresses", "httproutes.gateway.networking.k8s.io", "ingressroutes.traefik.io")


def _run(engine: Engine, *argv: object) -> str:
    return subprocess.run(engine.build_command(*argv), capture_output=True, text=True, check=False).stdout


def _list_urls(route: dict) -> set[tuple[str, str]]:
    spec = route["spec"]
    hosts = [*spec.get("hostnames", ()), *(rule["host"] for rule in spec.get("rules", ()) if "host" in rule)]
    hosts += re.findall(r"Host\(`(.+?)`", json.dumps(spec))
    paths = re.findall(r'"(?:path|value)": "(/[^"]*)"', json.dumps(spec))
    return {(host.replace("*", "any"), path) for host in hosts for path in ("/", *paths[:2])}


def list_answers(engine: Engine, kubeconfig: Path) -> dict[str, str]:
    """Return by URL the Ready stand-in, as "NAMESPACE/POD", that answers through a node port of Traefik."""

    def list_objects(kind: str) -> list[dict]:
        output = _run(engine, "kubectl", f"--kubeconfig={kubeconfig}", "get", kind, "-A", "-o", "json")
        return json.loads(output or "{}").get("items", [])

    pods = [
        pod
        for pod in list_objects("pods")
        if any(
            item["type"] == "Ready" and item["status"] == "True"
            for item in pod["status"].get("conditions", ())
        )
    ]
    proxies = [pod for pod in pods if "/traefik:" in pod["spec"]["containers"][0]["image"]]
    entrances = {
        ("https" if port["port"] == 443 else "http", f"{pod['status']['hostIP']}:{port['nodePort']}")
        for service in list_objects("services")
        for pod in proxies
        if service["spec"].get("selector", {"": ""}).items() <= pod["metadata"]["labels"].items()
        for port in service["spec"]["ports"]
        if port["port"] in {80, 443} and "nodePort" in port
    }
    ready = {f"{pod['metadata']['namespace']}/{pod['metadata']['name']}" for pod in pods}
    answers = {}
    for host, path in {
        url for kind in _ROUTE_KINDS for route in list_objects(kind) for url in _list_urls(route)
    }:
        for scheme, address in entrances:
            url = f"{scheme}://{host}{path}"
            body = _run(engine, "curl", "-sk", "-m10", "--connect-to", f"::{address}", url)
            if (pod := body.removeprefix("stand-in ").strip()) in ready:
                answers[url] = pod
    return answers


def describe_pods(engine: Engine, kubeconfig: Path) -> str:
    """Return the pods and the warning events, to classify a miss."""
    kubectl = ("kubectl", f"--kubeconfig={kubeconfig}", "get", "--all-namespaces")
    return _run(engine, *kubectl, "pods") + _run(engine, *kubectl, "events", "--field-selector=type=Warning")
