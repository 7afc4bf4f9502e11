"""A deadlock is reported with its chain, and the advised edit removes it."""

import json
import re
import tarfile
from copy import deepcopy

import pytest
import yaml

from clusterspec.bootstrap.repository.report_graphs import build_graphs
from clusterspec.cli import main
from tests.unit.bootstrap.repository.made import SYNC, checked, flux

RULE = "bootstrap-has-no-deadlock"
ORDER_RULES = (
    RULE,
    "crds-come-first",
    "namespaces-come-first",
    "dependencies-lead-somewhere",
    "health-checks-name-what-exists",
)
WAVE = "argocd.argoproj.io/sync-wave"
HOOK = "argocd.argoproj.io/hook"
SOURCE = {"kind": "GitRepository", "name": "flux-system"}


def manifest(api, kind, name, spec=None, namespace="default", annotations=None, **fields):
    metadata = {
        "name": name,
        **({"namespace": namespace} if namespace else {}),
        "annotations": annotations or {},
    }
    return {
        "apiVersion": api,
        "kind": kind,
        "metadata": metadata,
        **({"spec": spec} if spec else {}),
        **fields,
    }


def kustomization(name, *dependencies, **spec):
    spec = {
        "path": f"./{name}",
        "sourceRef": SOURCE,
        "dependsOn": [{"name": other} for other in dependencies],
        **spec,
    }
    return manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, spec, "flux-system")


def release(chart, values=None, **spec):
    source = {"chart": chart, "version": "1.0.0", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}
    return manifest(
        "helm.toolkit.fluxcd.io/v2",
        "HelmRelease",
        chart,
        {"chart": {"spec": source}, "values": values or {}, **spec},
    )


def workload(kind="Deployment", annotations=None, **pod):
    pod = pod or {"containers": [{"name": "web", "envFrom": [{"secretRef": {"name": "login"}}]}]}
    return manifest(
        "batch/v1" if kind == "Job" else "apps/v1",
        kind,
        "web",
        {"template": {"spec": pod}},
        annotations=annotations,
    )


def application(name, source=None, annotations=None):
    source = {"repoURL": "https://git.example/cluster.git", **(source or {"path": name})}
    spec = {"source": source, "destination": {"namespace": "default"}}
    return manifest("argoproj.io/v1alpha1", "Application", name, spec, "argocd", annotations)


def in_wave(obj, wave):
    obj = deepcopy(obj)
    obj["metadata"]["annotations"][WAVE] = str(wave)
    return obj


SECRET = manifest("v1", "Secret", "login")
SETTINGS = manifest("v1", "ConfigMap", "settings")
OTHERS = [manifest("v1", "ConfigMap", f"other-{number}") for number in range(4)]
STORE = manifest("external-secrets.io/v1", "ClusterSecretStore", "vault", namespace="")
EXTERNAL = manifest(
    "external-secrets.io/v1",
    "ExternalSecret",
    "login",
    {"secretStoreRef": {"kind": "ClusterSecretStore", "name": "vault"}},
)
ISSUER = manifest("cert-manager.io/v1", "ClusterIssuer", "main", namespace="")
CLASS = manifest(
    "storage.k8s.io/v1", "StorageClass", "fast", namespace="", volumeBindingMode="WaitForFirstConsumer"
)
PVC = manifest("v1", "PersistentVolumeClaim", "data", {"storageClassName": "fast"})
PVC_USER = workload(volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
ROUTE = manifest(
    "gateway.networking.k8s.io/v1", "HTTPRoute", "web", {"rules": [{"backendRefs": [{"name": "web"}]}]}
)
IGNORED_ROUTES = manifest(
    "v1",
    "ConfigMap",
    "argocd-cm",
    data={"resource.customizations.ignoreDifferences.gateway.networking.k8s.io_HTTPRoute": ""},
)
GENERATOR = {
    "sources": [{"alias": "git", **SOURCE}],
    "artifacts": [{"name": "part", "copy": [{"from": "@git/early/**", "to": "@artifact/early/"}]}],
}
CHECK = [{"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "default", "name": "web"}]
CERT_MANAGER = application(
    "cert-manager", {"chart": "cert-manager", "targetRevision": "1.0.0", "repoURL": "https://charts.example"}
)
APPLICATION_HEALTH = manifest(
    "v1",
    "ConfigMap",
    "argocd-cm",
    data={"resource.customizations.health.argoproj.io_Application": "return {}"},
)

ISSUER_WITH_CA = manifest("cert-manager.io/v1", "ClusterIssuer", "main", {"ca": {"secretName": "login"}}, "")
CERTIFICATE = manifest("cert-manager.io/v1", "Certificate", "login", {"secretName": "login"})
LISTENERS = {"listeners": [{"tls": {"certificateRefs": [{"name": "login"}]}}]}
GATEWAY = manifest("gateway.networking.k8s.io/v1", "Gateway", "door", LISTENERS)
BALANCER = manifest("v1", "Service", "web", {"type": "LoadBalancer"})
POOL = manifest("metallb.io/v1beta1", "IPAddressPool", "lan")
PROBE = manifest("sleuthkit.example/v1", "Probe", "daily")
KEY = {"decryption": {"provider": "sops", "secretRef": {"name": "login", "namespace": "default"}}}
HELM_INSTALL = "helm install cert-manager jetstack/cert-manager\n"


def rename(obj, name):
    return {**obj, "metadata": {**obj["metadata"], "name": name}}


def two_stages(first, second, **spec):
    """The folders of a cluster in which `late` depends on `early`."""
    stages = [kustomization("early", **(spec or {"wait": True})), kustomization("late", "early")]
    return {"k8s": stages, "early": first, "late": second}


DEADLOCKS = {
    "a chart needs a later ExternalSecret": (
        two_stages([release("forge", {"oauth": [{"existingSecret": "login"}]})], [EXTERNAL]),
        "HelmRelease default/forge needs Secret default/login from ExternalSecret default/login",
        "no dependsOn entry for Kustomization flux-system/early in Kustomization flux-system/late",
    ),
    "a chart mounts a later ConfigMap": (
        two_stages([release("sso", {"volumes": [{"configMap": {"name": "settings"}}]})], [SETTINGS, *OTHERS]),
        "HelmRelease default/sso needs ConfigMap default/settings",
        "ConfigMap default/settings in Kustomization flux-system/early",
    ),
    "Terraform reads a later Secret": (
        two_stages(
            [
                manifest(
                    "infra.contrib.fluxcd.io/v1alpha2",
                    "Terraform",
                    "sso",
                    {"varsFrom": [{"kind": "Secret", "name": "login"}]},
                )
            ],
            [EXTERNAL, STORE, *OTHERS],
        ),
        "Terraform default/sso needs Secret default/login",
        "ExternalSecret default/login and ClusterSecretStore vault in Kustomization flux-system/early",
    ),
    "an ExternalSecret needs a later store": (
        two_stages([EXTERNAL, workload()], [STORE, *OTHERS]),
        "ExternalSecret default/login needs ClusterSecretStore vault",
        "ClusterSecretStore vault in Kustomization flux-system/early",
    ),
    "a checked workload needs a later StorageClass": (
        two_stages([PVC, PVC_USER], [CLASS], healthChecks=CHECK),
        "PersistentVolumeClaim default/data needs StorageClass fast",
        "no dependsOn entry",
    ),
    "a PVC waits for a later pod": (
        two_stages([CLASS, PVC], [PVC_USER, *OTHERS]),
        "stays Pending (WaitForFirstConsumer) until Deployment default/web uses it",
        "Deployment default/web in Kustomization flux-system/early",
    ),
    "a Namespace comes later": (
        two_stages(
            [manifest("v1", "Secret", "login", namespace="chat")],
            [manifest("v1", "Namespace", "chat", namespace="")],
            prune=True,
        ),
        "applies Secret chat/login, which needs Namespace chat",
        "no dependsOn entry",
    ),
    "only a chart creates the Namespace of its own values": (
        {
            "k8s": [kustomization("early")],
            "early": [
                release("edge", targetNamespace="edge", install={"createNamespace": True}),
                manifest("v1", "ConfigMap", "values", namespace="edge"),
            ],
        },
        "needs Namespace edge from HelmRelease default/edge",
        "a manifest for Namespace edge in Kustomization flux-system/early",
    ),
    "a custom resource is beside its chart": (
        {
            "k8s": [kustomization("early", wait=True)],
            "early": [release("tracer-k8s"), manifest("tracer.example/v1", "Tracer", "main")],
        },
        "which needs the CRDs of tracer.example from HelmRelease default/tracer-k8s",
        "Tracer default/main in a new Kustomization that depends on Kustomization flux-system/early",
    ),
    "a dependency would make the moved object wait for its own user": (
        {
            "k8s": [kustomization("early", wait=True)],
            "early": [release("external-secrets"), EXTERNAL, workload()],
        },
        "which needs the CRDs of external-secrets.io",
        "ExternalSecret default/login in a new Kustomization without dependsOn",
    ),
    "a parent waits for a child that depends on it": (
        {
            "k8s": [kustomization("early", wait=True)],
            "early": [kustomization("late", "early")],
            "late": [SECRET],
        },
        "Kustomization flux-system/early waits for Kustomization flux-system/late",
        "no dependsOn entry for Kustomization flux-system/early",
    ),
    "a parent depends on its child": (
        {"k8s": [kustomization("early", "late")], "early": [kustomization("late")], "late": [SECRET]},
        "Kustomization flux-system/late is applied by Kustomization flux-system/early",
        "no dependsOn entry for Kustomization flux-system/late",
    ),
    "variables come later": (
        two_stages(
            [SECRET],
            [manifest("v1", "ConfigMap", "vars", namespace="flux-system")],
            postBuild={"substituteFrom": [{"kind": "ConfigMap", "name": "vars"}]},
        ),
        "Kustomization flux-system/early needs ConfigMap flux-system/vars",
        "no dependsOn entry",
    ),
    "a HelmRelease depends on a later one": (
        two_stages([release("shop", dependsOn=[{"name": "database"}])], [release("database"), *OTHERS]),
        "HelmRelease default/shop depends on HelmRelease default/database",
        "no dependsOn entry for HelmRelease default/database in HelmRelease default/shop",
    ),
    "an artifact comes from a later generator": (
        two_stages(
            [SECRET],
            [
                manifest(
                    "source.extensions.fluxcd.io/v1beta1",
                    "ArtifactGenerator",
                    "split",
                    GENERATOR,
                    "flux-system",
                )
            ],
            sourceRef={"kind": "ExternalArtifact", "name": "part"},
        ),
        "Kustomization flux-system/early needs ExternalArtifact flux-system/part",
        "no dependsOn entry",
    ),
    "a route precedes its Service": (
        {
            "argo": [application("shop"), IGNORED_ROUTES],
            "shop": [ROUTE, in_wave(manifest("v1", "Service", "web"), 1)],
        },
        "HTTPRoute default/web needs Service default/web",
        "Service default/web in sync wave 0",
    ),
    "a Secret is in a later wave": (
        {"argo": [application("shop")], "shop": [workload(), in_wave(SECRET, 1)]},
        "Application shop (wave 1) starts after Application shop (wave 0)",
        "Secret default/login in sync wave 0",
    ),
    "a PreSync hook needs an ordinary Secret": (
        {"argo": [application("shop")], "shop": [workload("Job", {HOOK: "PreSync"}), SECRET]},
        "Job default/web needs Secret default/login",
        "Job default/web in sync wave 0 with `argocd.argoproj.io/hook: Sync`",
    ),
    "the dry run needs the CRDs of a child Application": (
        {"argo": [application("root")], "root": [CERT_MANAGER, in_wave(ISSUER, 1)]},
        "the dry run of Application root includes ClusterIssuer main, which needs the CRDs of cert-manager.io",
        "SkipDryRunOnMissingResource=true` on ClusterIssuer main",
    ),
    "an Application needs a Secret of a later Application": (
        {
            "argo": [application("root"), APPLICATION_HEALTH],
            "root": [application("shop"), in_wave(application("keys"), 1)],
            "shop": [workload()],
            "keys": [SECRET],
        },
        "Application root (wave 0) waits for Application argocd/shop",
        "in sync wave",
    ),
    "a ClusterIssuer needs a later CA": (
        {
            "k8s": [
                kustomization("base"),
                kustomization("early", "base", wait=True),
                kustomization("late", "early"),
            ],
            "base": [release("cert-manager")],
            "early": [ISSUER_WITH_CA, *OTHERS],
            "late": [CERTIFICATE, SETTINGS, STORE],
        },
        "ClusterIssuer main needs Secret default/login from Certificate default/login",
        "Certificate default/login in Kustomization flux-system/early",
    ),
    "only the release is named after the API group": (
        {"k8s": [kustomization("early")], "early": [rename(release("sleuth"), "sleuthkit"), PROBE]},
        "needs the CRDs of sleuthkit.example from HelmRelease default/sleuthkit",
        "Probe default/daily in a new Kustomization",
    ),
    "an instance is beside its composite definition": (
        {
            "k8s": [kustomization("early")],
            "early": [
                manifest(
                    "apiextensions.crossplane.io/v1",
                    "CompositeResourceDefinition",
                    "probes",
                    {"group": "sleuthkit.example", "names": {"kind": "Probe"}},
                ),
                PROBE,
            ],
        },
        "needs the CRDs of sleuthkit.example from CompositeResourceDefinition",
        "Probe default/daily in a new Kustomization",
    ),
    "an unknown values key mounts a later Secret": (
        two_stages([release("porter", {"secretVolumes": ["login"]})], [SECRET, *OTHERS]),
        "HelmRelease default/porter needs Secret default/login",
        "Secret default/login in Kustomization flux-system/early",
    ),
    "a Gateway precedes its certificate": (
        {"argo": [application("shop")], "shop": [GATEWAY, in_wave(CERTIFICATE, 1)]},
        "Gateway default/door needs Secret default/login",
        "in sync wave",
    ),
    "a LoadBalancer precedes its pool": (
        {"argo": [application("shop")], "shop": [BALANCER, in_wave(POOL, 1)]},
        "Service default/web needs LoadBalancer address from IPAddressPool default/lan",
        "in sync wave",
    ),
    "the decryption key comes later": (
        two_stages([SETTINGS], [EXTERNAL], **KEY),
        "Kustomization flux-system/early needs Secret default/login",
        "no dependsOn entry",
    ),
}
LATE_SECRET = two_stages([workload()], [SECRET])


def audit(root, folders, files=None):
    texts = {f"{folder}/all.yaml": yaml.safe_dump_all(objects) for folder, objects in folders.items()}
    if "k8s" in folders:
        texts["k8s/flux-system/gotk-sync.yaml"] = SYNC
    return checked(root, {**texts, **(files or {})})


def strip_places(text):
    return re.sub(r" \(\S+:\d+\)", "", text)


def apply_advice(folders, advice):
    """Edit the manifests as a reader of the advice would."""
    folders = {folder: [deepcopy(obj) for obj in objects] for folder, objects in folders.items()}

    def find_named(text):
        names = {(kind, name.rpartition("/")[2]) for kind, name in re.findall(r"([A-Z]\w+) ([\w/-]+)", text)}
        return [
            (objects, obj)
            for objects in folders.values()
            for obj in objects
            if (obj["kind"], obj["metadata"]["name"]) in names
        ]

    if match := re.fullmatch(r"no dependsOn entry for \w+ \S+/(\S+) in (.+)", advice):
        find_named(match[2])[0][1]["spec"]["dependsOn"].remove({"name": match[1]})
    elif match := re.fullmatch(r"a manifest for Namespace (\S+) in \S+ \S+/(\S+)", advice):
        folders[match[2]].append(manifest("v1", "Namespace", match[1], namespace=""))
    elif match := re.fullmatch(r"the annotation `(\S+): (\S+)` on (.+)", advice):
        find_named(match[3])[0][1]["metadata"]["annotations"][match[1]] = match[2]
    elif match := re.fullmatch(r"(.+) in sync wave (\S+)(?: with `\S+ (\w+)`)?", advice):
        for _, obj in find_named(match[1]):
            obj["metadata"]["annotations"] |= {WAVE: match[2], **({HOOK: match[3]} if match[3] else {})}
    else:
        moved, _, target = advice.partition(" in ")
        folder = target.rpartition("/")[2]
        if target.startswith("a new Kustomization"):
            dependencies, folder = [folder] * ("depends on" in target), f"new-{len(folders)}"
            folders["k8s"].append(kustomization(folder, *dependencies))
        for objects, obj in find_named(moved):
            objects.remove(obj)
            folders.setdefault(folder, []).append(obj)
    return {folder: objects or [manifest("v1", "ConfigMap", folder)] for folder, objects in folders.items()}


@pytest.mark.parametrize("name", DEADLOCKS)
def test_a_deadlock_is_an_error_and_applying_the_advice_resolves_it(tmp_path, name):
    folders, link, edit = DEADLOCKS[name]
    results = audit(tmp_path / "before", folders).judgements
    (finding,) = results[RULE].findings
    assert results[RULE].verdict.value == "fail"
    assert link in strip_places(finding.found)
    assert edit in strip_places(finding.would_satisfy)
    for rule in ("crds-come-first", "namespaces-come-first"):
        assert {other.would_satisfy for other in results[rule].findings} <= {finding.would_satisfy}
    edited = audit(tmp_path / "after", apply_advice(folders, strip_places(finding.would_satisfy))).judgements
    assert [finding for rule in ORDER_RULES for finding in edited[rule].findings] == []


def test_each_dependency_in_a_deadlock_is_reported_with_its_file_and_line(tmp_path):
    (finding,) = audit(tmp_path, LATE_SECRET).judgements[RULE].findings
    places = re.findall(r"\((\S+):(\d+)\)", finding.found)
    lines = [(tmp_path / file).read_text().splitlines()[int(line) - 1].strip() for file, line in places]
    assert lines == ["name: login", "kind: Secret", "- name: early", "wait: true"]


def test_independent_deadlocks_are_all_reported_and_their_edits_work_together(tmp_path):
    folders = two_stages(
        [release("cert-manager"), ISSUER, workload()], [SECRET, release("external-secrets"), STORE, *OTHERS]
    )
    findings = audit(tmp_path / "before", folders).judgements[RULE].findings
    assert {finding.object for finding in findings} == {
        "ClusterIssuer main",
        "ClusterSecretStore vault",
        "Deployment default/web",
    }
    for finding in findings:
        folders = apply_advice(folders, strip_places(finding.would_satisfy))
    assert audit(tmp_path / "after", folders).judgements[RULE].findings == ()


HARMLESS = {
    "nothing waits for the workload": (two_stages([workload()], [SECRET], prune=True), {}),
    "the reference is optional": (
        two_stages([workload(volumes=[{"secret": {"secretName": "login", "optional": True}}])], [SECRET]),
        {},
    ),
    "the values section is disabled": (
        two_stages([release("shop", {"mail": {"enabled": False, "existingSecret": "login"}})], [SECRET]),
        {},
    ),
    "Helm does not wait": (
        two_stages([release("shop", {"existingSecret": "login"}, install={"disableWait": True})], [SECRET]),
        {},
    ),
    "an earlier Kustomization has the Secret too": (
        {**LATE_SECRET, "k8s": [*LATE_SECRET["k8s"], SECRET]},
        {},
    ),
    "a script creates the Secret": (
        LATE_SECRET,
        {"up.sh": "kubectl create secret generic login --from-file=key\n"},
    ),
    "a script applies the file": (LATE_SECRET, {"up.sh": "kubectl apply -f late/all.yaml\n"}),
    "the Secret is declared as provided": (
        LATE_SECRET,
        {"clusterspec-decisions.toml": 'schema = 1\nprovided = ["Secret default/*"]\n'},
    ),
    "helmfile installs the CRDs": (
        two_stages([release("cert-manager"), ISSUER], [SECRET]),
        {"helmfile.yaml": "releases: [{name: cert-manager}]\n"},
    ),
    "a templated helmfile installs the CRDs": (
        two_stages([release("cert-manager"), ISSUER], [SECRET]),
        {"helmfile.yaml.gotmpl": "releases:\n  - name: cert-manager\n    chart: {{ $url }}\n"},
    ),
    "a chart only runs the product that an operator is named after": (
        two_stages([release("postgresql"), manifest("postgresql.cnpg.io/v1", "Cluster", "db")], [SECRET]),
        {},
    ),
    "a chart may be the first user of a PVC": (
        two_stages([CLASS, PVC, release("shop", {"storage": {"pvcName": "data"}})], [PVC_USER]),
        {},
    ),
    "a remote resource has the CRDs": (
        two_stages([release("cert-manager"), ISSUER], [SECRET]),
        {
            "early/kustomization.yaml": "resources: [all.yaml, 'https://downloads.example/cert-manager.crds.yaml']\n"
        },
    ),
    "Argo CD does not wait for child Applications": (
        {
            **DEADLOCKS["an Application needs a Secret of a later Application"][0],
            "argo": [application("root")],
        },
        {},
    ),
    "Argo CD moves a Namespace before its objects": (
        {
            "argo": [application("shop")],
            "shop": [
                manifest("v1", "Secret", "login", namespace="chat"),
                in_wave(manifest("v1", "Namespace", "chat", namespace=""), 1),
            ],
        },
        {},
    ),
    "a person creates the decryption key": (two_stages([SETTINGS], [SECRET], **KEY), {}),
    "a script applies Secrets with SOPS": (
        two_stages([SETTINGS], [EXTERNAL], **KEY),
        {"up.sh": "sops -d $file | kubectl apply -f -\n"},
    ),
    "Flux waits neither for a Gateway nor for an address": (
        two_stages([GATEWAY, BALANCER], [SECRET, POOL]),
        {},
    ),
    "a generic chart is named after an API group": (
        two_stages([rename(release("generic", {"controllers": {}}), "sleuthkit"), PROBE], [SECRET]),
        {},
    ),
    "the values may name a Secret that is read later": (
        two_stages([release("porter", {"tls": {"secretName": "login"}})], [SECRET]),
        {},
    ),
    "a StorageClass is applied before the dry run fails": (
        {
            "k8s": [kustomization("base"), kustomization("early", wait=True), kustomization("late", "early")],
            "base": [CLASS, ISSUER],
            "early": [PVC, PVC_USER],
            "late": [release("cert-manager")],
        },
        {},
    ),
    "an Application manages itself": ({"root": [application("root"), SECRET]}, {}),
}


@pytest.mark.parametrize("name", HARMLESS)
def test_a_similar_repository_without_a_deadlock_has_no_error(tmp_path, name):
    result = audit(tmp_path, *HARMLESS[name]).judgements[RULE]
    assert (result.findings, result.why) == ((), "")


def test_unread_input_and_prose_do_not_hide_a_deadlock(tmp_path):
    files = {
        "early/kustomization.yaml": "resources: [all.yaml, 'https://downloads.example/approver.yaml']\n",
        "broken.yaml": "a: [",
        "README.md": "The controller will create Secret login for you.\n",
    }
    result = audit(
        tmp_path, two_stages([release("cert-manager"), ISSUER, workload()], [SECRET]), files
    ).judgements[RULE]
    assert result.unread
    assert (result.verdict.value, len(result.findings)) == ("fail", 2)


def test_a_chart_of_a_kustomization_belongs_to_the_wave_of_its_application(tmp_path):
    folders = {
        "argo": [application("root"), APPLICATION_HEALTH],
        "root": [application("shop"), in_wave(application("certs"), 1)],
        "shop": [ISSUER],
    }
    chart = "helmCharts: [{name: cert-manager, repo: 'https://charts.example', version: 1.0.0}]\n"
    (finding,) = audit(tmp_path, folders, {"certs/kustomization.yaml": chart}).judgements[RULE].findings
    assert "from the chart cert-manager of Application certs" in finding.found


def test_an_order_problem_that_retries_fix_is_a_note_with_safe_advice(tmp_path):
    folders = {
        "k8s": [kustomization("early", wait=True), kustomization("late", wait=True)],
        "early": [release("cert-manager"), workload()],
        "late": [ISSUER, SECRET],
    }
    results = audit(
        tmp_path, folders, {"clusterspec-decisions.toml": 'schema = 1\nenable = ["crds-come-first"]\n'}
    ).judgements
    assert results[RULE].verdict.value == "pass"
    assert [note.would_satisfy for note in results[RULE].notes] == [
        "no new dependency, which could deadlock"
    ] * 2
    assert "a dependency here would deadlock" in results["crds-come-first"].findings[0].would_satisfy


def test_a_cycle_through_a_service_address_is_only_a_note(tmp_path):
    folders = two_stages(
        [release("costs", {"url": "http://metrics-server.default.svc:9090"})], [release("metrics")]
    )
    result = audit(tmp_path, folders).judgements[RULE]
    (note,) = result.notes
    assert result.findings == ()
    assert note.found.startswith(
        "a new cluster may deadlock: HelmRelease default/costs may need Service default/metrics-server"
    )


def test_an_object_that_a_child_application_cannot_apply_is_only_a_note(tmp_path):
    folders = {
        "argo": [application("root"), APPLICATION_HEALTH],
        "root": [application("shop"), in_wave(application("chat"), 1)],
        "shop": [SETTINGS, manifest("v1", "Secret", "login", namespace="chat")],
        "chat": [manifest("v1", "Namespace", "chat", namespace="")],
    }
    result = audit(tmp_path, folders).judgements[RULE]
    assert result.findings == ()
    assert "may deadlock: before Argo CD 3.4" in result.notes[0].found


def test_a_kustomization_may_health_check_objects_of_its_child_but_not_depend_on_the_child(tmp_path):
    folders = {
        "k8s": [kustomization("early", healthChecks=CHECK)],
        "early": [kustomization("late")],
        "late": [workload()],
    }
    settings = {"clusterspec-decisions.toml": 'schema = 1\nenable = ["health-checks-name-what-exists"]\n'}
    results = audit(tmp_path / "checks", folders, settings).judgements
    assert [finding for rule in ORDER_RULES for finding in results[rule].findings] == []
    results = audit(tmp_path / "depends", {**folders, "k8s": [kustomization("early", "late")]}).judgements
    assert results["dependencies-lead-somewhere"].findings[0].aspect == "cycle"


def test_the_graph_marks_a_cycle_and_the_kustomizations_that_it_blocks(tmp_path):
    stages = [*LATE_SECRET["k8s"], kustomization("last", "late"), kustomization("free")]
    folders = {**LATE_SECRET, "k8s": stages, "last": [SETTINGS], "free": OTHERS}
    (graph,) = build_graphs(audit(tmp_path, folders).repository)
    marks = {node.name: (node.depth, node.blocked, node.wrong.partition(":")[0]) for node in graph.nodes}
    assert marks == {
        "early": (0, True, "deadlock"),
        "late": (1, True, "deadlock"),
        "last": (2, True, ""),
        "free": (0, False, ""),
    }
    assert set(graph.deadlocked) == {("early", "late"), ("late", "early")}


def test_the_graph_of_argo_cd_has_a_box_for_each_wave(tmp_path):
    (graph,) = build_graphs(audit(tmp_path, DEADLOCKS["a Secret is in a later wave"][0]).repository)
    assert [(node.name, node.blocked) for node in graph.nodes] == [
        ("shop (wave 0)", True),
        ("shop (wave 1)", True),
    ]


def test_only_option_runs_one_rule_and_lists_its_notes(tmp_path, capfd):
    folders = {
        "k8s": [kustomization("early"), kustomization("late")],
        "early": [workload(containers=[{"image": "web:latest"}]), ISSUER],
        "late": [release("cert-manager")],
    }
    waiver = (
        'schema = 1\n[[waiver]]\nrule = "one-owner"\nobject = "*"\nreason = "a test"\nexpires = 9999-01-01\n'
    )
    audit(tmp_path, folders, {"clusterspec-waivers.toml": waiver})
    assert main(["decisions", str(tmp_path), "--only", RULE, "--output=json"]) == 0
    output = json.loads(capfd.readouterr().out)
    assert (output["rules"], [note["level"] for note in output["notes"]]) == ({RULE: "pass"}, ["note"])
    assert main(["decisions", str(tmp_path), "--only", RULE, "-v"]) == 0
    assert f"{RULE} note: Kustomization flux-system/early" in capfd.readouterr().out
    assert main(["decisions", str(tmp_path), "--only", "deadlock"]) == 4


def test_the_ksail_root_path_is_resolved_relative_to_its_source_directory(tmp_path):
    spec = {
        "cluster": {"gitOpsEngine": "Flux"},
        "workload": {"sourceDirectory": "src", "kustomizationFile": "clusters/prod"},
    }
    files = {
        "ksail.yaml": yaml.safe_dump(manifest("ksail.io/v1alpha1", "Cluster", "prod", spec)),
        "src/clusters/prod/apps.yaml": flux("apps", "apps").replace("GitRepository", "OCIRepository"),
        "src/apps/all.yaml": yaml.safe_dump_all([release("cert-manager"), ISSUER]),
    }
    assert checked(tmp_path, files).judgements[RULE].findings


@pytest.mark.parametrize(
    ("file", "text", "is_error"),
    [
        ("docs/ideas.md", HELM_INSTALL, True),
        ("docs/setup.md", f"{HELM_INSTALL}flux bootstrap git\n", False),
        ("up.sh", HELM_INSTALL, False),
        ("README.md", HELM_INSTALL, False),
        ("ideas/README.md", HELM_INSTALL, True),
    ],
)
def test_only_instructions_for_the_bootstrap_turn_an_error_into_a_note_with_their_line(
    tmp_path, file, text, is_error
):
    folders = two_stages([release("cert-manager"), ISSUER], [SECRET])
    result = audit(tmp_path, folders, {file: f"# First\n{text}"}).judgements[RULE]
    assert len(result.findings) == is_error
    assert [f"unless {file}:2 creates that first" in note.found for note in result.notes] == [True] * (
        not is_error
    )


@pytest.mark.parametrize(
    ("helmfile", "count"), [("bootstrap/helmfile-crds.yaml", 1), ("bootstrap/helmfile.yaml", 0)]
)
def test_an_operator_that_waits_for_its_own_secret_deadlocks_if_only_its_crds_come_first(
    tmp_path, helmfile, count
):
    variables = {"substituteFrom": [{"kind": "Secret", "name": "login", "namespace": "default"}]}
    folders = {
        "k8s": [kustomization("early", wait=True), kustomization("late", "early", postBuild=variables)],
        "early": [EXTERNAL, STORE],
        "late": [release("external-secrets")],
    }
    findings = (
        audit(tmp_path, folders, {helmfile: "releases: [{name: external-secrets}]\n"})
        .judgements[RULE]
        .findings
    )
    assert ["needs the operator of external-secrets.io" in finding.found for finding in findings] == [
        True
    ] * count


@pytest.mark.parametrize(("is_parked", "count"), [(False, 1), (True, 0)])
def test_a_dependency_on_a_suspended_kustomization_is_an_error_unless_both_are_suspended(
    tmp_path, is_parked, count
):
    stages = [kustomization("early", suspend=True), kustomization("late", "early", suspend=is_parked)]
    findings = (
        audit(tmp_path, {"k8s": stages, "early": [SECRET], "late": [SETTINGS]}).judgements[RULE].findings
    )
    assert ["early, which is suspended" in finding.found for finding in findings] == [True] * count


def write_archive(folder, *objects):
    """Package the chart "tool" with these templates."""
    (folder / "tool/templates").mkdir(parents=True)
    (folder / "tool/Chart.yaml").write_text("{apiVersion: v2, name: tool, version: 1.0.0}")
    (folder / "tool/templates/all.yaml").write_text(yaml.safe_dump_all(objects))
    with tarfile.open(folder / "tool-1.0.0.tgz", "w:gz") as archive:
        archive.add(folder / "tool", "tool")


PRE_INSTALL = {"helm.sh/hook": "pre-install"}
PROBES = {"group": "sleuthkit.example", "names": {"kind": "Probe"}}


@pytest.mark.parametrize(
    ("templates", "links"),
    [
        (
            [manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "probes", PROBES, "")],
            ["needs the CRDs of sleuthkit.example"],
        ),
        (
            [workload("Job", PRE_INSTALL), SECRET],
            ["needs Secret default/login from HelmRelease default/tool"],
        ),
        ([workload("Job", PRE_INSTALL), manifest("v1", "Secret", "login", annotations=PRE_INSTALL)], []),
        ([workload("Job"), SECRET], []),
    ],
)
def test_the_archive_of_a_chart_gives_its_crds_and_hooks(tmp_path, monkeypatch, templates, links):
    folders = two_stages([release("tool"), PROBE], [SETTINGS])
    write_archive(tmp_path / "cache", *templates)
    monkeypatch.setenv("HELM_REPOSITORY_CACHE", str(tmp_path / "cache"))
    findings = audit(tmp_path / "checkout", folders).judgements[RULE].findings
    assert all(link in finding.found for link, finding in zip(links, findings, strict=True))


@pytest.mark.parametrize(("file", "status"), [("talos/machine.yaml.j2", 0), ("early/broken.yaml", 2)])
def test_unread_input_makes_the_rule_unknown_only_if_a_controller_reads_it(tmp_path, file, status):
    audit(tmp_path, two_stages([SECRET], [SETTINGS]), {file: "apiVersion: v1\nkind: Host\nname: {{ a }} [\n"})
    assert main(["decisions", str(tmp_path), "--only", RULE]) == status


@pytest.mark.parametrize(("binding", "count"), [({"volumeName": "films"}, 0), ({}, 1)])
def test_a_pvc_in_helm_values_needs_its_storage_class_unless_it_names_a_volume(tmp_path, binding, count):
    volume = manifest("v1", "PersistentVolume", "films", {"storageClassName": "static"})
    claim = manifest("v1", "PersistentVolumeClaim", "films", {"storageClassName": "shelf", **binding})
    folders = two_stages([release("films", {"extraObjects": [volume, claim]})], [CLASS])
    assert len(audit(tmp_path, folders).judgements["storage-classes-exist"].findings) == count


@pytest.mark.parametrize(("wave", "count"), [(1, 1), (-1, 0)])
def test_sync_waves_are_checked_in_a_kustomization_whose_application_is_not_in_the_repository(
    tmp_path, wave, count
):
    folders = {"argo": [CERT_MANAGER], "shop": [workload(), in_wave(SECRET, wave)]}
    findings = (
        audit(tmp_path, folders, {"shop/kustomization.yaml": "resources: [all.yaml]\n"})
        .judgements[RULE]
        .findings
    )
    assert ["needs Secret default/login" in finding.found for finding in findings] == [True] * count


@pytest.mark.parametrize(
    ("objects", "files"),
    [
        ([release("cert-manager"), ISSUER], {"archive/helmfile.yaml": "releases: [{name: cert-manager}]\n"}),
        (
            [release("gateway-helm"), manifest("gateway.envoyproxy.io/v1", "EnvoyProxy", "main")],
            {
                "early/kustomization.yaml": "resources: [all.yaml, 'https://downloads.example/gateway-api.yaml']\n"
            },
        ),
        (
            [
                manifest(
                    "pkg.crossplane.io/v1",
                    "Provider",
                    "a",
                    {"package": "r.example/provider-kubernetes:v1"},
                    "",
                ),
                manifest("kubernetes.crossplane.io/v1", "Object", "main"),
            ],
            {},
        ),
    ],
)
def test_a_resource_beside_its_only_real_provider_is_an_error(tmp_path, objects, files):
    (finding,) = audit(tmp_path, two_stages(objects, [SECRET]), files).judgements[RULE].findings
    assert "which needs the CRDs of" in finding.found
