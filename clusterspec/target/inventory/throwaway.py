"""The `[throwaway]` inventory table. Field docstrings become the reference."""

import json
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from ipaddress import IPv4Network
from typing import Annotated, Any, Literal

from pydantic import Field, PlainSerializer, PlainValidator, TypeAdapter

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table
from clusterspec.target.inventory.mistake import Check, Mistake
from clusterspec.target.inventory.rebuild import PathBelowRoot
from clusterspec.target.inventory.services import Credential


def _parse_destination(raw: object) -> IPv4Network | str:
    is_address = not str(raw).strip("0123456789./")
    try:
        return TypeAdapter[IPv4Network | str](kinds.Network if is_address else kinds.Domain).validate_python(
            raw
        )
    except ValueError:
        raise ValueError from None  # the message comes from the description


NAME_PLACEHOLDER = "{name}"
RepositoryPath = Annotated[PathBelowRoot, Field(description='a path in the repository, without ".."')]
VariableName = Annotated[
    str, Field(strict=True, pattern=r"^[A-Za-z_]\w*$", description="the name of an environment variable")
]
Destination = Annotated[
    IPv4Network | str,
    PlainValidator(_parse_destination, json_schema_input_type=str),
    PlainSerializer(str),
    Field(description='a DNS name such as "api.example.org", or an IPv4 network such as "203.0.113.0/24"'),
]
RestartCount = Annotated[int, Field(strict=True, ge=0, description="a whole number, 0 or more")]
TestValue = Annotated[str, Field(strict=True, description="a string")]


@dataclass(frozen=True, slots=True)
class ThrowawayPatch(Table):
    """A change to an object in the copy of the repository."""

    object: kinds.ObjectName
    """the object; `*` stands for any text"""
    merge: Mapping[str, Any] = field(default_factory=dict[str, Any])
    """fields to merge into the manifest. Lists of tables are merged by `name`; other lists are replaced"""
    remove: tuple[kinds.Text, ...] = ()
    """fields to remove, as JSON pointers such as `"/spec/template/spec/nodeSelector"`"""


@dataclass(frozen=True, slots=True)
class ThrowawayStep(Table):
    """A step before Flux or Argo CD starts. It has one of `manifests`, `chart`, `crds` and `command`."""

    manifests: kinds.Text | None = None
    """a file, folder or `https://` URL to apply"""
    chart: kinds.Text | None = None
    """a chart to install: its folder, `oci://` URL or name in `repository`; a helmfile or Terraform file, for its
    releases; or a release that the controller deploys, such as `"HelmRelease network/traefik"`"""
    crds: kinds.Text | None = None
    """like `chart`, or the `https://` URL of manifests, but only the CRDs are applied"""
    command: kinds.Command | None = None
    """a command to run in the copy of the repository, with the cluster's `$KUBECONFIG` and a private `$HOME`"""
    name: kinds.Text | None = None
    """the name of the release; with a helmfile or Terraform file, the only release to install"""
    namespace: kinds.Text | None = None
    """the namespace of the release, or of manifests that have none"""
    repository: kinds.Text | None = None
    """the URL of the chart's Helm repository"""
    version: kinds.Text | None = None
    """the chart's version"""
    values: tuple[RepositoryPath, ...] = ()
    """the chart's values files"""

    @property
    def kind(self) -> Literal["manifests", "chart", "crds", "command"]:
        """The key that is set."""
        return (
            "manifests" if self.manifests else "chart" if self.chart else "crds" if self.crds else "command"
        )

    @property
    def source(self) -> str:
        """The path, URL or chart; "" for a command."""
        return self.manifests or self.chart or self.crds or ""


@dataclass(frozen=True, slots=True)
class Throwaway(Table):
    """The [throwaway cluster](../docs/bootstrap/throwaway.md) of `pytest -m bootstrap --target=throwaway`."""

    root: RepositoryPath | None = None
    """the folder that Flux' root Kustomization applies, or the file or folder with Argo CD's root Applications;
    required if the repository has several"""
    applications: tuple[kinds.Text, ...] = ()
    """the applications to deploy, with their prerequisites, unless `--application` or `--changed-since` selects others;
    default: all that can run"""
    install: tuple[kinds.Text, ...] | None = None
    """the manifests that install Flux or Argo CD: files, Kustomize folders or charts in the repository, or `https://`
    URLs. Default: found in the repository, or else Flux' release with the settings of the FluxInstance"""
    steps: tuple[ThrowawayStep, ...] | None = None
    """what to install before the controller, in order. Default: the helmfiles, Terraform's Helm releases and the
    manifests in a bootstrap folder"""
    skip: tuple[kinds.ObjectName, ...] = ()
    """objects to leave out, such as `"Kustomization flux-system/rook-ceph"`; `*` stands for any text"""
    untested: tuple[kinds.Text, ...] = ()
    """applications and shared objects whose changes may pass without a test, such as one that cannot run here"""
    patches: tuple[ThrowawayPatch, ...] = ()
    """changes to objects"""
    accept: tuple[kinds.ObjectName, ...] = ()
    """objects that are deployed unchanged although they write to the outside or mount it; each by its full name"""
    secrets: Mapping[str, Mapping[str, TestValue]] = field(default_factory=dict[str, Mapping[str, str]])
    """test values by Secret (`"NAMESPACE/NAME"`, or `"*/NAME"` for every namespace) or encrypted file, and key. A
    Secret that the repository does not define is created with these values, and with generated ones for the other
    keys that workloads read. An empty table creates the Secret in any case, as a bootstrap script would"""
    credentials: Mapping[str, Credential] = field(default_factory=dict[str, Credential])
    """test credentials that replace those of `[credentials]`. Of the others, scenarios get only those that are read
    from a `kubernetes_secret`"""
    storage_classes: tuple[kinds.Domain, ...] = ()
    """StorageClasses to create as copies of the cluster's default StorageClass"""
    ingress: kinds.NamespacedName | None = None
    """the Service of the ingress controller; default: detected in the cluster"""
    ingress_image: kinds.Text | None = None
    """the image of the Traefik that serves the routes of a controller that cannot run; default: from Docker Hub"""
    domains: tuple[kinds.Domain, ...] = ()
    """DNS zones that pods resolve to the ingress, besides `cluster.domain` and the hostnames in the repository"""
    external_hosts: tuple[kinds.Domain, ...] = ()
    """hostnames outside the cluster to which scenarios may connect directly"""
    egress: tuple[kinds.Network, ...] = ()
    """with kind: private networks that the cluster may reach, such as a registry mirror's `"192.168.1.5/32"`"""
    internet: tuple[Destination, ...] = ()
    """with kind: the public hostnames and networks that pods may reach; `"0.0.0.0/0"` is the whole internet. Nodes and
    the controllers that fetch sources reach all"""
    host_access: tuple[kinds.ObjectName, ...] = ()
    """workloads and PersistentVolumes that keep their privileges, host namespaces and host paths, such as
    `"DaemonSet monitoring/node-exporter"`. They are root on this machine, and have its disks"""
    image: kinds.Text | None = None
    """kind's node image; default: kind's own"""
    kind_config: kinds.File | None = None
    """kind's configuration file"""
    create: kinds.Command | None = None
    """instead of kind: a command that creates the cluster `{name}`, and writes its kubeconfig to `$KUBECONFIG`"""
    delete: kinds.Command | None = None
    """required with `create`: a command that deletes the cluster `{name}`"""
    open_network: kinds.Flag = False
    """required with `create`: accepts that the pods reach whatever this machine can, including production"""
    environment: tuple[VariableName, ...] = ()
    """further environment variables that kind, these commands and the steps get"""
    host_address: kinds.Address | None = None
    """the address at which the cluster reaches this machine; default: the source address of the route to the nodes"""
    quiet: kinds.Duration = 45.0
    """the time without any progress after which the bootstrap counts as blocked, unless a container is still
    starting or a retry is pending"""
    deadline: kinds.Duration = 3600.0
    """the maximum duration of the cluster's creation, of the bootstrap, and of the final watch"""
    min_uptime: kinds.Duration = 120.0
    """the time for which every container must run without exiting"""
    max_restarts: RestartCount | None = None
    """the most restarts from which a container may recover without failing the run; default: they are only warnings"""

    def advise_untested(self, names: Iterable[str]) -> str:
        """Return the setting with which the changes of these applications pass without a test."""
        return (
            f"To do without a test, set in `[throwaway]`: `untested = {json.dumps([*self.untested, *names])}`"
        )


def _check_throwaway(throwaway: Throwaway | None) -> Iterator[Mistake]:
    if throwaway is None:
        return
    if throwaway.create or throwaway.delete:
        yield from _check_commands(throwaway)
    elif throwaway.open_network:
        yield Mistake(
            "throwaway.open_network", "true", "nothing without `create`: with kind, use egress and internet"
        )
    for name in (name for name in throwaway.accept if "*" in name):
        yield Mistake("throwaway.accept", f'"{name}"', "the full name of one object, without *")
    for name in (name for name in throwaway.accept if name in throwaway.skip):
        yield Mistake("throwaway.accept", f'"{name}"', "an object that is not also in throwaway.skip")
    for name in sorted({"HOME", "KUBECONFIG"}.intersection(throwaway.environment)):
        yield Mistake(
            "throwaway.environment", f'"{name}"', "another variable: the commands get a private one"
        )
    yield from _check_patches(throwaway.patches)
    for step in throwaway.steps or ():
        if (count := sum(map(bool, (step.manifests, step.chart, step.crds, step.command)))) != 1:
            yield Mistake(
                "throwaway.steps", f"{count} actions in a step", "one of manifests, chart, crds and command"
            )


def _check_commands(throwaway: Throwaway) -> Iterator[Mistake]:
    for key, command in (("create", throwaway.create), ("delete", throwaway.delete)):
        if not any(NAME_PLACEHOLDER in word for word in command or ()):
            actual = f"a command without {NAME_PLACEHOLDER}" if command else "nothing"
            allowed = f"a command with {NAME_PLACEHOLDER}, so that it affects only the cluster of this run"
            yield Mistake(f"throwaway.{key}", actual, allowed)
    for key in ("image", "kind_config", "egress", "internet"):
        if throwaway.create and getattr(throwaway, key):
            allowed = "nothing: it applies to kind, which `create` replaces"
            yield Mistake(f"throwaway.{key}", "a value", allowed)


def _check_patches(patches: tuple[ThrowawayPatch, ...]) -> Iterator[Mistake]:
    for patch in patches:
        if not (patch.merge or patch.remove):
            yield Mistake("throwaway.patches", f'no change for "{patch.object}"', "merge, remove or both")
        for pointer in (pointer for pointer in patch.remove if not pointer.startswith("/")):
            yield Mistake(
                "throwaway.patches", f'"{pointer}" in remove', 'a JSON pointer, such as "/spec/replicas"'
            )


CHECKS = (Check(_check_throwaway, ("throwaway",), whole=("throwaway",)),)
