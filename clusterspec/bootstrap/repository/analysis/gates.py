"""Find the gates in bootstrap scripts: kubectl commands that block until an object exists or is ready."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from clusterspec.bootstrap.repository.reading.shell import Command, Script
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation

LOOP = re.compile(r"\b(?:until|while)\b")
KINDS = {
    "cm": "ConfigMap",
    "configmap": "ConfigMap",
    "crd": "CustomResourceDefinition",
    "customresourcedefinition": "CustomResourceDefinition",
    "daemonset": "DaemonSet",
    "deploy": "Deployment",
    "deployment": "Deployment",
    "ds": "DaemonSet",
    "helmrelease": "HelmRelease",
    "hr": "HelmRelease",
    "ingress": "Ingress",
    "job": "Job",
    "ks": "Kustomization",
    "kustomization": "Kustomization",
    "namespace": "Namespace",
    "ns": "Namespace",
    "secret": "Secret",
    "service": "Service",
    "statefulset": "StatefulSet",
    "sts": "StatefulSet",
    "svc": "Service",
}
"""Maps ``kubectl`` resource names (singular, without a group) to kinds."""
_OPTIONS_WITH_VALUE = {
    "-n",
    "--namespace",
    "-o",
    "--output",
    "-l",
    "--selector",
    "--context",
    "--kubeconfig",
    "--server",
    "-s",
    "--for",
    "--timeout",
}
"""Options that take a value as the next argument."""


@dataclass(frozen=True, slots=True)
class KubectlWait:
    """One object that a kubectl command waits for.

    ``kind`` is "" if the resource name is not in ``KINDS``, and ``namespace`` is "" if the command specifies none.
    """

    kind: str
    namespace: str
    name: str
    place: FileLocation
    script: Script


def line_of(script: Script, place: FileLocation) -> str:
    """Return the text of the script line on which a command starts."""
    lines = script.text.splitlines()
    index = place.line - script.place.line
    return lines[index] if 0 <= index < len(lines) else ""


def find_waits(repo: Repository) -> Iterator[KubectlWait]:
    """Yield every named object that a script waits for."""
    for script in repo.scripts:
        for command in script.commands:
            if command.name == "kubectl" and _is_gate(script, command):
                yield from _parse_wait_targets(script, command)


def _is_gate(script: Script, command: Command) -> bool:
    words = [argument for argument in command.words[1:] if not argument.startswith("-")]
    if "wait" in words[:1] or words[:2] == ["rollout", "status"]:
        return True
    return "get" in words and bool(LOOP.search(line_of(script, command.place)))


def _parse_wait_targets(script: Script, command: Command) -> Iterator[KubectlWait]:
    positional: list[str] = []
    namespace, skip = "", False
    words = command.words[1:]
    for number, word in enumerate(words):
        if skip:
            skip = False
        elif word in {"-n", "--namespace"}:
            namespace, skip = (words[number + 1] if number + 1 < len(words) else ""), True
        elif word.startswith("--namespace="):
            namespace = word.partition("=")[2]
        elif word in _OPTIONS_WITH_VALUE:
            skip = True
        elif word.startswith(("-", ">", "2>", "|")):
            continue
        else:
            positional.append(word)
    names = [argument for argument in positional if argument not in {"wait", "rollout", "status", "get"}]
    yield from (
        KubectlWait(kind, namespace, name, command.place, script)
        for kind, name in _parse_resource_names(names)
        if "$" not in name + namespace
    )


def _parse_resource_names(words: list[str]) -> Iterator[tuple[str, str]]:
    if not words:
        return
    if "/" in words[0]:
        pairs = [argument.partition("/") for argument in words if "/" in argument]
        yield from ((kind_of(kind), name) for kind, _, name in pairs)
    else:
        yield from ((kind_of(words[0]), name) for name in words[1:])


def kind_of(word: str) -> str:
    """Return the kind for a ``kubectl`` resource name, or "" if it is unknown."""
    short = word.partition(".")[0].lower()
    return KINDS.get(short) or KINDS.get(short.removesuffix("s")) or KINDS.get(short.removesuffix("es")) or ""
