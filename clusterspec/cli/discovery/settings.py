"""Read a workload's configuration as flat name-value pairs, for drafting an inventory.

Settings come from the workload's environment variables, command-line arguments, ConfigMap files and HelmRelease
values. Secrets are not read.
"""

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import yaml

from clusterspec.cli.discovery.cluster import Cluster
from clusterspec.cli.discovery.workloads import Workload
from clusterspec.core.jsonobjects import get_list, get_mapping, walk_values
from clusterspec.core.kube import flux
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.probes.scripts import parse_script_options

_INI_SECTION = re.compile(r"^\s*\[([^\]]+)\]\s*$")
_INI_ASSIGNMENT = re.compile(r"^\s*([\w.-]+)\s*=\s*(.*?)\s*$")


@dataclass(frozen=True, slots=True)
class Setting:
    """One configuration value of a workload.

    Attributes:
        name: An environment variable, a flag, or a dotted path in a file. Examples are
            "GITEA__oauth2_client__USERNAME", "--name", "oidc_providers.0.idp_id" and "server.DOMAIN".
        source: A description of where the value was read.

    """

    name: str
    value: str
    source: str


def read_settings(cluster: Cluster, workload: Workload) -> tuple[Setting, ...]:
    """Return the settings of a workload, the most specific source first."""
    return tuple(_collect_settings(cluster, workload))


def match_settings(all_settings: tuple[Setting, ...], pattern: str) -> tuple[Setting, ...]:
    """Return the non-empty settings whose full name, or a suffix after ".", "_" or "-", matches a pattern."""
    regex = re.compile(rf"(^|.*[._-])(?:{pattern})", re.IGNORECASE)
    return tuple(setting for setting in all_settings if setting.value and regex.fullmatch(setting.name))


def _collect_settings(cluster: Cluster, workload: Workload) -> Iterator[Setting]:
    for container in workload.containers:
        for variable in get_list(container, "env"):
            if variable.get("value"):
                yield Setting(str(variable["name"]), str(variable["value"]), f"the environment of {workload}")
        words = [*(container.get("command") or ()), *(container.get("args") or ())]
        for name, value in parse_script_options(shlex.join(map(str, words))):
            yield Setting(name, value, f"{name} of {workload}")
    for name in _list_configmaps(workload):
        for key, text in cluster.configmap(workload.namespace, name).items():
            source = f"the ConfigMap {workload.namespace}/{name}"
            for setting_name, value in _parse_config_file(key, text):
                yield Setting(setting_name, value, source)
    if release := get_mapping(workload.body, "metadata", "labels").get(flux.RELEASE_NAME_LABEL):
        yield from _read_helm_values(cluster, release)


def _read_helm_values(cluster: Cluster, release: str) -> Iterator[Setting]:
    for helm_release in cluster.snapshot.all("HelmRelease"):
        namespace, name = namespace_and_name(helm_release)
        if name == release:
            for path, value in _flatten(get_mapping(helm_release, "spec", "values")):
                yield Setting(path, value, f"the HelmRelease {namespace}/{name}")


def _list_configmaps(workload: Workload) -> Iterator[str]:
    """Yield the names of the ConfigMaps that the pods use."""
    for volume in get_list(workload.pod, "volumes"):
        for source in (volume, *get_list(volume, "projected", "sources")):
            if name := get_mapping(source, "configMap").get("name"):
                yield str(name)
    for container in workload.containers:
        for source in get_list(container, "envFrom"):
            if name := get_mapping(source, "configMapRef").get("name"):
                yield str(name)


def _parse_config_file(file: str, text: str) -> Iterator[tuple[str, str]]:
    if file.endswith((".json", ".yaml", ".yml")):
        yield from _flatten(_parse_yaml(text))
        return
    yield file, text.strip()  # with envFrom, the key is a variable name and the text is its value
    yield from parse_script_options(text)
    section = ""
    for line in text.splitlines():
        if match := _INI_SECTION.match(line):
            section = f"{match[1]}."
        elif match := _INI_ASSIGNMENT.match(line):
            yield f"{section}{match[1]}", match[2].strip("\"'")


def _parse_yaml(text: str) -> Any:
    try:
        return yaml.safe_load(text)
    except yaml.YAMLError:
        return None


def _flatten(document: Any) -> Iterator[tuple[str, str]]:
    """Yield each value of a document by its path: "oidc_providers.0.idp_id"."""
    for path, value in walk_values(document):
        if value is not None and not isinstance(value, dict | list):
            yield ".".join(map(str, path)), str(value)
