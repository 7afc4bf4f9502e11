"""Renders the manifests that schedule nightly runs as a CronJob, from ``deploy/kubernetes``."""

import copy
import re
from base64 import b64encode
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import yaml

from clusterspec.core import paths
from clusterspec.nightly import schedules
from clusterspec.nightly.install import intervals, names, pod
from clusterspec.nightly.install.plan import FIRST_HEARTBEAT_FLAG, STATE_DIR, InstallPlan
from clusterspec.reports import rbac
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.write import flatten_inventory

NAMESPACE = "clusterspec"
CREDENTIALS_SECRET = "clusterspec-credentials"  # noqa: S105 - the name of the Secret, not a password
MAX_SHARDS = 20
NIGHTLY_NAME = "clusterspec-nightly"
"""The name of the nightly run's CronJob, and of its PVC."""
OPEN_PAGES_COMMAND = f"kubectl --namespace={NAMESPACE} port-forward service/clusterspec-pages 8080:80"
PAGES_OPTION = f"--pages={STATE_DIR / 'pages'}"
Manifest = dict[str, Any]
_PER_SCHEDULE_VOLUMES = {
    "runs": ("persistentVolumeClaim", "claimName"),
    "inventory": ("configMap", "name"),
    "credentials": ("secret", "secretName"),
}
"""The volumes that schedules do not share, each with the field path of the object's name."""


@dataclass(frozen=True)
class CronJob:
    """Builds the manifests for nightly runs inside the cluster under test.

    Attributes:
        shards: The number of pods that share the scenarios, besides one that merges results; 0 for a single pod.
        wide: Whether to grant RBAC roles that are equivalent to root access (`--wide-rights`).
        serves_pages: Whether a web server serves the reports (`--serve-pages`). A schedule then shares the nightly
            run's volume and server.

    """

    plan: InstallPlan
    image: str
    shards: int = 0
    wide: bool = False
    serves_pages: bool = False

    def check(self) -> None:
        """Raise ``UserError`` for the first setting with which the nightly runs could never pass."""
        plan = self.plan
        if plan.inventory.cluster.provider == "lab" or plan.profile == "all":
            raise UserError(
                "nightly runs that build or disrupt a cluster would stop their own pods",
                "use a systemd timer",
            )
        if not re.fullmatch(r"[a-z0-9][\w.:/@-]*", self.image, re.ASCII):
            raise UserError(
                "the pods need an image",
                "push a clusterspec image as docs/nightly.md explains, and pass it with --image",
            )
        if not 0 <= self.shards <= MAX_SHARDS:
            raise UserError(
                f"a nightly run cannot have {self.shards} shards", f"choose from 0 to {MAX_SHARDS}"
            )
        if plan.schedule and self.shards:
            raise UserError("--scenario cannot be combined with --shards", "leave out --shards")
        if plan.profile == "conformance" and not (self.wide or self._has_only_custom_scenarios):
            raise UserError(
                "the profile conformance needs roles that read every Secret, and can become root on a node",
                "add --wide-rights, or --profile=readonly",
            )

    @property
    def _has_only_custom_scenarios(self) -> bool:
        plan = self.plan
        built_in = [
            suite for suite in schedules.list_suites(plan.inventory, plan.file, None) if not suite.own
        ]
        return not (schedules.find_features(plan.selectors, built_in) if plan.schedule else built_in)

    @cached_property
    def contents(self) -> pod.MountedFiles:
        """The files and credentials that the pods mount."""
        return pod.build_contents(self.plan)

    def build_prerequisites(self) -> list[Manifest]:
        """Return the objects that the pods need, except the Secret, in the order in which to apply them."""
        (pvc,) = _load_template("base/volume.yaml")
        pvc["spec"]["accessModes"] = ["ReadWriteMany" if self.shards else "ReadWriteOnce"]
        pvc["metadata"]["name"] = names.get_object_name(self.plan, pvc["metadata"]["name"])
        if self.plan.schedule:
            pvc["spec"]["resources"]["requests"]["storage"] = "1Gi"
        is_read_only = self.plan.profile == "readonly" or (self._has_only_custom_scenarios and not self.wide)
        roles = self._build_roles("readonly" if is_read_only else "conformance")
        if self.plan.inventory.cluster.provider == "none":
            roles = [manifest for manifest in roles if manifest["kind"] in {"Namespace", "ServiceAccount"}]
        base = paths.DEPLOY / "kubernetes/base"
        client_files = {name: (base / name).read_bytes() for name in ("kubeconfig", "ssh.conf")}
        files = {self._config_map_keys[name]: content for name, content in self.contents.files.items()}
        return [
            *roles,
            *(load_privileged_rbac() if self.wide else []),
            *([] if self.shares_volume else [_set_namespace(pvc)]),
            _build_config_map("clusterspec-client", client_files),
            _build_config_map(names.get_object_name(self.plan, "clusterspec-inventory"), files),
        ]

    @property
    def shares_volume(self) -> bool:
        """Whether this is a schedule that saves its runs in the nightly run's volume."""
        return self.serves_pages and bool(self.plan.schedule)

    def build_server(self) -> list[Manifest]:
        """Return the objects that serve the reports, if this installation has its own."""
        if not self.serves_pages or self.shares_volume:
            return []
        manifests = _load_server()
        if self.shards:  # the volume is ReadWriteMany
            del manifests[-1]["spec"]["template"]["spec"]["affinity"]
        return manifests

    def list_obsolete_objects(self) -> list[Manifest]:
        """Return the role bindings and the web server that an installation with other options may have left behind."""
        if self.plan.schedule:  # the nightly run has the same ServiceAccount, and may need the bindings
            return []
        required = self.build_prerequisites()
        candidates = (*self._build_roles("conformance"), *load_privileged_rbac())
        return [
            manifest
            for manifest in candidates
            if manifest["kind"].endswith("RoleBinding") and manifest not in required
        ] + ([] if self.serves_pages else _load_server()[::-1])

    def _build_roles(self, profile: str) -> list[Manifest]:
        permissions = rbac.get_profile_permissions(rbac.load_recorded_permissions(), profile)
        secrets = rbac.locate_credential_secrets(flatten_inventory(self.plan.inventory))
        return list(yaml.safe_load_all(rbac.render_manifest(permissions, secrets)))

    def schedule(self) -> Manifest:
        """Build the CronJob manifest."""
        plan = self.plan
        (manifest,) = _load_template("base/cronjob.yaml")
        manifest["spec"] |= {"schedule": f"{plan.at.minute} {plan.at.hour} * * *", "suspend": False}
        manifest["metadata"]["name"] = names.get_object_name(plan, manifest["metadata"]["name"])
        if plan.every:
            manifest["spec"] |= {
                "schedule": intervals.format_cron(plan.every),
                "startingDeadlineSeconds": plan.every * 60,
            }
        if plan.zone:
            manifest["spec"]["timeZone"] = plan.zone
        job, pod_count = manifest["spec"]["jobTemplate"]["spec"], self.shards + 1
        job |= {"completions": pod_count, "parallelism": pod_count, "activeDeadlineSeconds": plan.longest}
        (container,) = job["template"]["spec"]["containers"]
        shard = [f"--shard=$(JOB_COMPLETION_INDEX)/{self.shards}@$(NIGHT)"] if self.shards else []
        options = [option.replace("$", "$$") for option in plan.options]
        options += [PAGES_OPTION] if self.serves_pages else []
        if self.serves_pages and not self.shards:
            (patch,) = _load_template("pages/same-node.yaml")
            same_node = patch["spec"]["jobTemplate"]["spec"]["template"]
            job["template"] |= {
                "metadata": same_node["metadata"],
                "spec": job["template"]["spec"] | same_node["spec"],
            }
        container |= {"image": self.image, "args": [*_strip_shard_argument(container), *options, *shard]}
        for volume in job["template"]["spec"]["volumes"]:
            if volume["name"] in _PER_SCHEDULE_VOLUMES and not (
                volume["name"] == "runs" and self.shares_volume
            ):
                source, name_key = _PER_SCHEDULE_VOLUMES[volume["name"]]
                volume[source][name_key] = names.get_object_name(plan, volume[source][name_key])
            if volume["name"] == "inventory":
                volume["configMap"]["items"] = [
                    {"key": key, "path": name} for name, key in self._config_map_keys.items()
                ]
        return _set_namespace(manifest)

    def trial(self) -> Manifest:
        """Build a one-off Job that tests the installation.

        The Job uses the CronJob's pod template, but only sends the first heartbeat to the monitoring service.
        """
        template = copy.deepcopy(self.schedule()["spec"]["jobTemplate"]["spec"]["template"])
        (container,) = template["spec"]["containers"]
        container["args"] = [*_strip_shard_argument(container), FIRST_HEARTBEAT_FLAG]
        container["terminationMessagePolicy"] = "FallbackToLogsOnError"
        template["spec"]["terminationGracePeriodSeconds"] = 10
        # These limits make the cluster remove the Job if the installer is killed.
        limits = {"activeDeadlineSeconds": max(round(self.plan.within), 1), "ttlSecondsAfterFinished": 600}
        return {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"generateName": "clusterspec-heartbeat-", "namespace": NAMESPACE},
            "spec": {"backoffLimit": 0, **limits, "template": template},
        }

    def files(self) -> dict[str, str]:
        """Return the manifests by file name, for a Git repository. They contain no secrets."""
        name = names.get_object_name(self.plan, NIGHTLY_NAME)
        manifests = [*self.build_prerequisites(), *self.build_server(), self.schedule()]
        return {f"{name}.yaml": yaml.dump_all(manifests, Dumper=_BlockStyleDumper, sort_keys=False)}

    def by_hand(self) -> list[str]:
        """List the manual steps that remain after ``--write-to``."""
        sources = {
            **{key: f"${name}" for key, name in self.contents.variables.items()},
            **self.contents.named,
        }
        return [
            (
                "Nothing is applied, and no heartbeat was sent. The pods need the Secret "
                f"{NAMESPACE}/{names.get_object_name(self.plan, CREDENTIALS_SECRET)} with:"
            ),
            *(f"  {key}: {source}" for key, source in sources.items()),
        ]

    @cached_property
    def _config_map_keys(self) -> Mapping[str, str]:
        """The ConfigMap key for each file. Keys cannot contain slashes."""
        return {
            name: f"{number}-{re.sub(r'[^A-Za-z0-9_.-]', '-', name)[-200:]}" if "/" in name else name
            for number, name in enumerate(self.contents.files)
        }


def load_privileged_rbac() -> list[Manifest]:
    """Return the root-equivalent RBAC manifests that the scenarios of the "conformance" profile need."""
    return _load_template("example/wide-rights.yaml")


def _load_server() -> list[Manifest]:
    """Return the NetworkPolicy, the Service and the Deployment, in this order."""
    return _load_template("pages/server.yaml")


def _load_template(name: str) -> list[Manifest]:
    return list(yaml.safe_load_all((paths.DEPLOY / "kubernetes" / name).read_text(encoding="utf-8")))


def _set_namespace(manifest: Manifest) -> Manifest:
    return {**manifest, "metadata": {**manifest["metadata"], "namespace": NAMESPACE}}


def _strip_shard_argument(container: Manifest) -> list[str]:
    return [argument for argument in container["args"] if not argument.startswith("--shard=")]


def _build_config_map(name: str, files: Mapping[str, bytes]) -> Manifest:
    manifest = _set_namespace({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}})
    for key, content in files.items():
        try:
            text = content.decode()
        except UnicodeDecodeError:
            manifest.setdefault("binaryData", {})[key] = b64encode(content).decode()
        else:
            manifest.setdefault("data", {})[key] = text
    return manifest


class _BlockStyleDumper(yaml.SafeDumper):
    """A YAML dumper that writes multi-line strings in block style."""


def _represent_string(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    return yaml.ScalarNode(dumper.DEFAULT_SCALAR_TAG, text, style="|" if "\n" in text else None)


_BlockStyleDumper.add_representer(str, _represent_string)
