"""What a run installs before the controller, and the repository layouts that need more than Flux' own kinds."""

import base64
import subprocess
from dataclasses import replace

import pytest
import yaml

from clusterspec.bootstrap.repository.simulation.first_steps import list_first_steps
from clusterspec.bootstrap.repository.simulation.simulation import simulate_cluster
from clusterspec.bootstrap.throwaway.cluster import installing, serving
from clusterspec.bootstrap.throwaway.planning import first_steps, step_sources
from clusterspec.bootstrap.throwaway.planning.flux_settings import read_flux_settings
from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway, ThrowawayStep
from tests.integration.bootstrap.throwaway.repositories import (
    SOURCE,
    SSH,
    URL,
    application,
    describe_changes,
    git_repository,
    index_objects,
    kustomization,
    release,
    with_flux,
)
from tests.unit.bootstrap.throwaway.samples import manifest, to_yaml, workload

OPERATOR = "fluxcd.controlplane.io/v1"
GAUGE = manifest("Gauge", "main", "meters.example/v1")
GAUGE_CRD = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "gauges.meters.example"},
    "spec": {"group": "meters.example", "names": {"kind": "Gauge"}, "versions": [{"name": "v1"}]},
}
CHART = {
    "bootstrap/meters/Chart.yaml": {"apiVersion": "v2", "name": "meters", "version": "1.0.0"},
    "bootstrap/meters/templates/crd.yaml": GAUGE_CRD,
    "bootstrap/meters/templates/settings.yaml": to_yaml(manifest("ConfigMap", "settings"))
    + "data: {unit: {{ .Values.unit | quote }}}\n",
}
METERS = {"name": "meters", "namespace": "apps", "chart": "./meters"}


def open_workspace(plan):
    return Workspace(plan.copy.root.parent)


@pytest.fixture
def prepare(plan_files, tmp_path):
    def prepare_files(files, **settings):
        plan = plan_files(with_flux(files), **settings)
        return first_steps.prepare_steps(
            open_workspace(plan), plan, Throwaway(**settings), tmp_path / "checkout"
        )

    return prepare_files


def test_helmfiles_and_bootstrap_folders_are_drafted_in_the_order_of_a_bootstrap(plan_files):
    files = {
        "bootstrap/helmfile/apps.yaml": {
            "releases": [{"name": "cert-manager", "chart": "oci://r.example/cert-manager"}]
        },
        "bootstrap/helmfile/cni.yaml": {"releases": [{"name": "cilium", "chart": "oci://r.example/cilium"}]},
        "bootstrap/helmfile/first.yaml": {
            "helmDefaults": {"args": ["--include-crds"]},
            "releases": [METERS | {"chart": "../meters"}],
        },
        "bootstrap/secrets/kustomization.yaml": {"resources": ["token.yaml"]},
        "bootstrap/secrets/token.yaml": manifest("Secret", "token"),
        "bootstrap/run.sh": "talosctl bootstrap\n",
        "examples/helmfile.yaml": {"releases": [{"name": "demo", "chart": "oci://r.example/demo"}]},
    }
    lines, notes = step_sources.draft_lines(plan_files(with_flux(CHART | files)).original)
    assert lines[2:-1] == [
        '    { manifests = "bootstrap/secrets" },',
        '    { crds = "bootstrap/helmfile/first.yaml" },',
        '    { chart = "bootstrap/helmfile/apps.yaml" },',
    ]
    assert notes == []


def test_a_templated_release_takes_its_chart_from_the_helm_release_of_the_same_name(plan_files):
    source = manifest(
        "OCIRepository",
        "meters",
        SOURCE,
        spec={"url": "oci://r.example/charts/meters", "ref": {"tag": "2.0.0"}},
    )
    twin = manifest(
        "HelmRelease",
        "meters",
        "helm.toolkit.fluxcd.io/v2",
        spec={"chartRef": {"kind": "OCIRepository", "name": "meters"}},
    )
    files = {
        "k8s/meters.yaml": (source, twin),
        "bootstrap/helmfile/default.yaml": "templates: {default: {chart: '{{ exec \"x\" }}', values: [v.yaml.gotmpl]}}",
        "bootstrap/helmfile/apps.yaml": """
            bases: [default.yaml]
            defaultInherit: default
            repositories: [{name: other, url: "https://charts.example"}]
            releases:
              - {name: meters, namespace: apps, needs: [apps/base]}
              {{ if true }}
              - {name: base, namespace: apps, chart: other/base, version: 1.0.0, values: []}
              {{ end }}
              - {name: old, namespace: apps, chart: other/old, installed: false}
        """,
    }
    steps = list_first_steps(plan_files(with_flux(files)).original.repository)
    assert [(step.source, step.repository, step.version, step.values) for step in steps] == [
        ("base", "https://charts.example", "1.0.0", ()),
        ("oci://r.example/charts/meters", "", "2.0.0", (None,)),
    ]


@pytest.mark.parametrize("applied", [["release.yaml"], []], ids=["source", "source and release"])
def test_a_templated_release_keeps_its_chart_if_the_controller_does_not_apply_its_files(plan_files, applied):
    source = {"url": "oci://r.example/charts/meters", "ref": {"tag": "2.0.0"}}
    twin = {"chartRef": {"kind": "OCIRepository", "name": "meters"}}
    files = {
        "k8s/meters/kustomization.yaml": {"resources": ["settings.yaml", *applied]},
        "k8s/meters/settings.yaml": manifest("ConfigMap", "settings"),
        "k8s/meters/source.yaml": manifest("OCIRepository", "meters", SOURCE, spec=source),
        "k8s/meters/release.yaml": manifest("HelmRelease", "meters", "helm.toolkit.fluxcd.io/v2", spec=twin),
        "bootstrap/helmfile.yaml": "releases: [{name: meters, namespace: apps, chart: '{{ readFile \"x\" }}'}]",
    }
    (step,) = list_first_steps(plan_files(with_flux(files)).original.repository)
    assert (step.source, step.version) == ("oci://r.example/charts/meters", "2.0.0")


def test_a_terraform_release_is_installed_with_its_values(prepare):
    terraform = """resource "helm_release" "meters" {
      name = "meters"
      namespace = "apps"
      chart = "${path.module}/meters"
      values = [file("${path.module}/values.yaml")]
    }"""
    _, (action,) = prepare(CHART | {"bootstrap/main.tf": terraform, "bootstrap/values.yaml": {"unit": "bar"}})
    (values,) = (word.removeprefix("--values=") for word in action.command if word.startswith("--values="))
    assert action.command[1:4] == ["upgrade", "--install", "meters"]
    assert "--wait" in action.command
    with open(values) as file:  # noqa: PTH123
        assert yaml.safe_load(file) == {"unit": "bar"}


def test_hooks_and_template_commands_of_a_helmfile_are_reported_and_not_run(prepare, tmp_path):
    marker = tmp_path / "ran"
    hooks = [{"events": ["prepare", "presync"], "command": "touch", "args": [str(marker)]}]
    files = {
        "bootstrap/helmfile.yaml": {"releases": [METERS | {"hooks": hooks, "values": ["v.yaml.gotmpl"]}]},
        "bootstrap/v.yaml.gotmpl": f'unit: {{{{ exec "touch" (list "{marker}") }}}}',
    }
    plan, actions = prepare(CHART | files)
    assert [action.name for action in actions] == ["chart meters"]
    assert "its hooks are not run" in describe_changes(plan, "Release meters")
    assert "without its templated values" in describe_changes(plan, "Release meters")
    assert not marker.exists()


def test_releases_and_manifests_that_reach_production_are_left_out(prepare):
    releases = [
        {"name": name, "chart": f"oci://r.example/{name}"}
        for name in ("cilium", "external-dns", "flux-instance")
    ]
    files = {
        "bootstrap/helmfile.yaml": {"releases": [*releases, METERS]},
        "bootstrap/meters/templates/backup.yaml": manifest("CronJob", "backup", "batch/v1"),
        "bootstrap/all.yaml": (
            manifest("Secret", "token"),
            kustomization("real", "./k8s"),
            GAUGE,
            manifest("Dial", "a", "dials.example/v1"),
        ),
    }
    plan, actions = prepare(CHART | files)
    assert [(action.name, [item["kind"] for item in action.manifests]) for action in actions] == [
        ("manifests bootstrap/all.yaml", ["Secret"]),
        ("CRDs of meters", ["CustomResourceDefinition"]),
        ("custom resources after CRDs of meters", ["Gauge"]),
    ]
    assert "CNI plugin" in describe_changes(plan, "Release cilium")
    assert "it updates DNS records" in describe_changes(plan, "Release external-dns")
    assert "no step installs its CRD" in describe_changes(plan, "Dial a")


@pytest.mark.parametrize(("objects", "names"), [((GAUGE,), ["chart meters"]), ((), [])])
def test_a_chart_that_the_copy_does_not_deploy_is_installed_only_for_its_custom_resources(
    plan_files, tmp_path, objects, names
):
    files = {
        "bootstrap/helmfile.yaml": {"releases": [METERS]},
        "k8s/apps.yaml": (release("meters"), *objects),
    }
    plan = plan_files(with_flux(CHART | files))
    plan = replace(plan, deployment=replace(plan.deployment, releases=()))
    _, actions = first_steps.prepare_steps(open_workspace(plan), plan, Throwaway(), tmp_path)
    assert [action.name for action in actions] == names


def test_a_listed_script_runs_from_the_copy_with_the_private_kubeconfig(prepare, tmp_path, monkeypatch):
    monkeypatch.setenv("OP_TOKEN", "production")
    script = tmp_path / "checkout/run.sh"
    script.parent.mkdir()
    script.write_text('#!/bin/sh\necho "$0 $KUBECONFIG $OP_TOKEN" >seen\necho broken >&2\nexit 3\n')
    script.chmod(0o755)
    plan, (action,) = prepare({}, steps=(ThrowawayStep(command=(str(script),)),))
    with pytest.raises(UserError, match=r"command run\.sh failed: it exited with status 3: broken"):
        action.run()
    assert (plan.copy.root / "seen").read_text().split() == [
        str(plan.copy.root / "run.sh"),
        str(open_workspace(plan).kubeconfig),
    ]


def test_a_step_that_names_no_release_is_refused(prepare):
    with pytest.raises(UserError, match=r"notes\.yaml declares no release"):
        prepare({"notes.yaml": {"a": 1}}, steps=(ThrowawayStep(chart="notes.yaml"),))


@pytest.mark.parametrize(("steps", "count"), [(None, 0), ((), 1)])
def test_a_simulation_of_the_run_assumes_only_the_objects_of_its_steps(plan_files, steps, count):
    files = {
        "bootstrap/helmfile.yaml": {"releases": [{"name": "meters", "chart": "oci://r.example/meters"}]},
        "k8s/apps.yaml": (release("meters"), GAUGE),
    }
    original = plan_files(with_flux(files)).original
    repository = step_sources.restrict_assumptions(original.repository, original, Throwaway(steps=steps))
    assert len(simulate_cluster(repository, original.cluster).deadlocks) == count


MONITOR = manifest("ServiceMonitor", "web", "monitoring.coreos.com/v1")
STACK = "HelmRelease apps/kube-prometheus-stack"
CRDS_URL = "https://downloads.example/prometheus-operator/v1.0.0/crds.yaml"


@pytest.mark.parametrize(
    ("file", "text", "steps"),
    [
        ("scripts/start.sh", f"kubectl apply -f {CRDS_URL}", [ThrowawayStep(crds=CRDS_URL)]),
        (
            "scripts/start.sh",
            "charts=(oci://r.example/kube-prometheus-stack)\nhelm show crds $chart | kubectl apply -f -",
            [ThrowawayStep(crds=STACK)],
        ),
        (
            "Taskfile.yaml",
            "cmd: kubectl apply -f https://downloads.example/prometheus-operator/{{.VERSION}}/crds.yaml",
            [ThrowawayStep(crds=STACK)],
        ),
        (".renovate/managers.json5", f"  // matches {CRDS_URL}", []),
        ("README.md", f"kubectl apply -f {CRDS_URL}", []),
    ],
    ids=["URL", "chart in a list", "URL with a variable", "comment", "guide"],
)
def test_crds_of_a_deployed_chart_are_drafted_only_if_a_script_installs_them_first(
    plan_files, file, text, steps
):
    plan = plan_files(with_flux({"k8s/apps.yaml": (release("kube-prometheus-stack"), MONITOR), file: text}))
    assert [*step_sources.draft_steps(plan.original)] == steps
    assert [obstacle.late_crds for obstacle in plan.selection.obstacles] == (
        [] if steps else ["monitoring.coreos.com"]
    )


def test_the_line_in_the_advice_for_late_crds_removes_the_obstacle(plan_files):
    files = with_flux({"k8s/apps.yaml": (release("kube-prometheus-stack"), MONITOR)})
    (obstacle,) = plan_files(files).selection.obstacles
    assert obstacle.advice.endswith(f'put this first in throwaway.steps: {{ crds = "{STACK}" }}')
    assert plan_files(files, steps=(ThrowawayStep(crds=STACK),)).selection.obstacles == ()
    with pytest.raises(UserError, match="the repository deploys no HelmRelease apps/stack"):
        plan_files(files, steps=(ThrowawayStep(crds="HelmRelease apps/stack"),))


@pytest.mark.parametrize(("manifests", "count"), [((MONITOR,), 1), ((GAUGE,), 0)])
def test_a_chart_is_an_obstacle_if_no_step_has_the_crd_of_one_of_its_objects(prepare, manifests, count):
    files = {
        "bootstrap/helmfile.yaml": {"releases": [METERS]},
        "bootstrap/meters/templates/more.yaml": manifests,
        "k8s/apps.yaml": release("kube-prometheus-stack"),
    }
    plan, _ = prepare(CHART | files)
    assert [(obstacle.what, obstacle.late_crds) for obstacle in plan.selection.obstacles] == count * [
        (
            (
                "the chart meters in throwaway.steps has ServiceMonitor web, "
                "but no earlier step installs the CRDs of monitoring.coreos.com"
            ),
            "monitoring.coreos.com",
        )
    ]


def test_bootstrap_manifests_are_drafted_only_if_something_can_wait_for_them_and_are_fitted_to_the_node(
    prepare,
):
    service = manifest(
        "Service", "dns", spec={"ipFamilies": ["IPv6", "IPv4"], "ipFamilyPolicy": "RequireDualStack"}
    )
    files = {
        "bootstrap/wipe.yaml": (manifest("Job", "wipe", "batch/v1"), service),
        "bootstrap/dns.yaml": (manifest("ConfigMap", "dns"), service),
    }
    plan, (action,) = prepare(files)
    assert action.name == "manifests bootstrap/dns.yaml"
    assert action.manifests[1]["spec"] == {"ipFamilies": ["IPv4"], "ipFamilyPolicy": "PreferDualStack"}
    assert describe_changes(plan, "Steps before the controller") == "installed without their IPv6 address"


def test_a_missing_file_is_left_out_of_the_installation_but_not_of_what_flux_applies(plan_files):
    files = {
        "install/kustomization.yaml": {"resources": ["flux.yaml", "secret.yaml"]},
        "install/flux.yaml": controller("kustomize-controller"),
        "k8s/web.yaml": kustomization("web", "./web"),
        "web/kustomization.yaml": {"resources": ["secret.yaml"]},
    }
    plan = plan_files(with_flux(files), steps=(ThrowawayStep(manifests="web"),))
    installed = installing.Installer(open_workspace(plan), plan).render_controller(None)
    assert [item["kind"] for item in installed] == ["Namespace", "Deployment"]
    assert "Git ignores it" in describe_changes(plan, "File install/secret.yaml")
    assert plan.copy.load("web/kustomization.yaml") == [{"resources": ["secret.yaml"]}]


def test_argo_cd_comes_from_its_latest_chart_if_no_manifest_installs_it(plan_files, tmp_path):
    plan = plan_files({"root.yaml": application("wiki", path="wiki"), "wiki/a.yaml": workload("wiki")})
    assert step_sources.find_argo_chart(plan.original).repository == "https://argoproj.github.io/argo-helm"
    plan, _ = first_steps.prepare_steps(open_workspace(plan), plan, Throwaway(), tmp_path)
    assert describe_changes(plan, "Argo CD") == "the latest chart, because no manifest installs it"


def controller(name):
    return manifest(
        "Deployment",
        name,
        "apps/v1",
        "flux-system",
        spec={
            "selector": {"matchLabels": {"app": name}},
            "template": {"spec": {"containers": [{"name": "manager", "args": []}]}},
        },
    )


def test_flux_gets_the_components_and_patches_of_the_flux_instance(plan_files, tmp_path, monkeypatch):
    gate = '[{"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--feature-gates=A=true"}]'
    instance = {
        "distribution": {"version": "2.x"},
        "components": ["kustomize-controller", "helm-controller"],
        "cluster": {"size": "medium", "networkPolicy": False},
        "kustomize": {
            "patches": [
                {"target": {"kind": "Deployment", "name": "helm-controller"}, "patch": gate},
                {"patch": to_yaml(kustomization("flux-system", "./k8s"))},
            ]
        },
    }
    stock = (
        *map(controller, ("helm-controller", "notification-controller")),
        manifest("NetworkPolicy", "a", "networking.k8s.io/v1"),
    )
    (tmp_path / "flux").write_text(f"#!/bin/sh\ncat <<'END'\n{to_yaml(*stock)}\nEND\n")
    (tmp_path / "flux").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    plan = plan_files(with_flux({"k8s/flux.yaml": release("flux-instance", values={"instance": instance})}))
    _, deployment = installing.Installer(open_workspace(plan), plan).render_controller(None)
    assert deployment["spec"]["template"]["spec"]["containers"][0]["args"] == [
        "--concurrent=10",
        "--requeue-dependency=5s",
        "--feature-gates=A=true",
    ]


@pytest.mark.parametrize(("wanted", "version"), [("2.7.3", "v2.7.3"), ("2.7.x", "v2.7.0"), ("2.x", "")])
def test_flux_has_the_version_of_the_flux_instance(plan_files, wanted, version):
    instance = manifest("FluxInstance", "flux", OPERATOR, spec={"distribution": {"version": wanted}})
    assert read_flux_settings(plan_files(with_flux({"k8s/flux.yaml": instance})).original).version == version


def test_the_installation_nearest_to_the_root_is_chosen(plan_files):
    files = {
        f"{folder}/gotk-components.yaml": controller("kustomize-controller")
        for folder in ("a/flux-system", "k8s/flux-system")
    }
    plan = plan_files(
        with_flux(files | {"k8s/kustomization.yaml": {"resources": ["flux-system/gotk-sync.yaml"]}})
    )
    assert step_sources.find_installation(plan.deployment) == ["k8s/flux-system/gotk-components.yaml"]


def test_a_route_beside_argo_cd_is_not_part_of_the_installation(plan_files):
    server = controller("argocd-application-controller")
    route = manifest("HTTPRoute", "argocd", "gateway.networking.k8s.io/v1")
    plan = plan_files({"root.yaml": application("argocd", path="argocd"), "argocd/all.yaml": (server, route)})
    assert [
        item["kind"] for item in installing.Installer(open_workspace(plan), plan).render_controller(None)
    ] == [
        "Namespace",
        "Deployment",
    ]


@pytest.mark.parametrize(
    ("server", "is_deployed"), [("https://kubernetes.default.svc", True), ("https://other.example", False)]
)
def test_an_application_for_a_named_cluster_is_deployed_only_if_that_is_its_own(
    plan_files, server, is_deployed
):
    secret = manifest(
        "Secret", "harbour", namespace="argocd", stringData={"name": "harbour", "server": server}
    )
    secret["metadata"]["labels"] = {"argocd.argoproj.io/secret-type": "cluster"}
    wiki = application("wiki", path="wiki")
    wiki["spec"]["destination"] = {"name": "harbour", "namespace": "apps"}
    plan = plan_files(
        {
            "root.yaml": application("root", path="apps"),
            "apps/all.yaml": (secret, wiki),
            "wiki/a.yaml": workload("wiki"),
        }
    )
    assert ("Application argocd/wiki" in index_objects(plan.deployment)) == is_deployed
    installed = installing.Installer(open_workspace(plan), plan).render_controller(())
    assert ("Secret" in [item["kind"] for item in installed]) == is_deployed


def list_served_files(plan, source):
    workspace = open_workspace(plan)
    serving.commit_copy(workspace, plan)
    branch = index_objects(plan.deployment)[source].get("spec", "ref", "branch")
    command = ["git", "-C", workspace.folder / "repository.git", "ls-tree", "-r", "--name-only", branch]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.split()


def test_each_oci_artifact_of_a_folder_is_served_as_a_branch(plan_files):
    sync = {"kind": "OCIRepository", "url": "oci://registry:5000/cluster", "path": "./"}
    source = manifest(
        "OCIRepository", "apps", SOURCE, "flux-system", spec={"url": "oci://registry:5000/apps"}
    )
    plan = plan_files(
        {
            "push.sh": 'f() { flux push artifact oci://$1 --path=$2; }\ntop=k8s\nf r/cluster:a "$top/local"\n',
            "Makefile": "push:\n\tflux push artifact oci://$(REGISTRY)/apps:a \\\n\t\t--path=./k8s/apps\n",
            "k8s/local/flux.yaml": manifest(
                "FluxInstance", "flux", OPERATOR, "flux-system", spec={"sync": sync}
            ),
            "k8s/local/apps.yaml": (
                source,
                kustomization("apps", "./wiki", sourceRef={"kind": "OCIRepository", "name": "apps"}),
            ),
            "k8s/apps/wiki/app.yaml": workload("wiki"),
        }
    )
    objects = index_objects(plan.deployment)
    assert (plan.deployment.root, plan.served) == ("k8s/local", plan.copy.root / "k8s/local")
    assert "Deployment apps/wiki" in objects
    assert objects["GitRepository flux-system/apps"].get("spec", "url") == URL
    assert list_served_files(plan, "GitRepository flux-system/apps") == ["wiki/app.yaml"]


def resource_set(provider_type):
    template = to_yaml(manifest("ConfigMap", "NAME")).replace("NAME", "<< inputs.name >>")
    template += 'data:\n  text: "{{ kept }}"\n'
    template += '  <<- if index inputs "size" >>\n  size: << inputs.size | quote >>\n  <<- end >>\n'
    spec = {
        "inputs": [{"name": "small"}],
        "inputsFrom": [{"selector": {"matchLabels": {"set": "sizes"}}}],
        "dependsOn": [
            {
                "apiVersion": "apps/v1",
                "kind": "Deployment",
                "name": "wiki",
                "namespace": "apps",
                "ready": True,
            }
        ],
        "resources": [manifest("CronJob", "<< inputs.name >>-backup", "batch/v1")],
        "resourcesTemplate": template,
    }
    provider = manifest(
        "ResourceSetInputProvider",
        "large",
        OPERATOR,
        spec={"type": provider_type, "defaultValues": {"name": "large", "size": 9}},
    )
    provider["metadata"]["labels"] = {"set": "sizes"}
    check = {"apiVersion": OPERATOR, "kind": "ResourceSet", "name": "sizes", "namespace": "apps"}
    return with_flux(
        {
            "k8s/apps.yaml": kustomization("apps", "./apps", healthChecks=[check]),
            "apps/all.yaml": (
                manifest("ResourceSet", "sizes", OPERATOR, spec=spec),
                provider,
                workload("wiki"),
            ),
        }
    )


def test_a_resource_set_with_static_inputs_is_deployed_in_its_order_and_isolated(plan_files):
    plan = plan_files(resource_set("Static"))
    objects = index_objects(plan.deployment)
    assert objects["ConfigMap apps/small"].get("data") == {"text": "{{ kept }}"}
    assert objects["ConfigMap apps/large"].get("data", "size") == "9"
    assert "CronJob apps/large-backup" not in objects
    assert (
        objects["Kustomization flux-system/apps"].get("spec", "healthChecks", 0, "name")
        == "sizes-resourceset"
    )
    assert objects["Kustomization apps/sizes-resourceset"].get("spec", "dependsOn") == [
        {"name": "sizes-resourceset-1"}
    ]
    assert objects["Kustomization apps/sizes-resourceset-1"].get("spec", "healthChecks", 0, "name") == "wiki"
    assert "expanded by the run" in describe_changes(plan, "ResourceSet apps/sizes")
    assert "2/kustomization.yaml" in list_served_files(plan, "GitRepository apps/sizes-resourceset")


def test_a_resource_set_with_inputs_from_a_git_server_is_left_out(plan_files):
    plan = plan_files(resource_set("GitHubPullRequest"))
    assert "ConfigMap apps/small" not in index_objects(plan.deployment)
    assert "left out" in describe_changes(plan, "ResourceSet apps/sizes")


@pytest.mark.parametrize("version", ["v1", "$VERSION"])
def test_crds_from_a_script_become_a_step_if_their_url_is_literal_and_else_a_note(plan_files, version):
    url = f"https://downloads.example/{version}/meters.example.yaml"
    plan = plan_files(
        with_flux({"k8s/gauge.yaml": GAUGE, "up.sh": f"talosctl bootstrap\nkubectl apply -f {url}\n"})
    )
    lines, notes = step_sources.draft_lines(plan.original)
    assert (f'    {{ manifests = "{url}" }},' in lines) == (version == "v1")
    assert [note.startswith("up.sh:2 installs the CRDs of meters.example") for note in notes] == [True] * (
        version != "v1"
    )


@pytest.mark.parametrize(
    ("spec", "values"),
    [
        ({"install": {"crds": "Skip"}}, (None,)),
        ({"values": {"crds": {"enabled": False}}}, (None, {"crds": {"enabled": True}})),
        ({"values": {"installCRDs": False}}, (None, {"installCRDs": True})),
    ],
)
def test_crds_that_a_release_skips_can_be_taken_from_it(plan_files, spec, values):
    plan = plan_files(with_flux({"k8s/apps.yaml": (release("kube-prometheus-stack", **spec), MONITOR)}))
    (obstacle,) = plan.selection.obstacles
    assert obstacle.what.endswith("which nothing creates")
    assert (obstacle.late_crds, obstacle.advice.endswith(f'{{ crds = "{STACK}" }}')) == (
        "monitoring.coreos.com",
        True,
    )
    (step,) = step_sources.expand_entry(plan.original, ThrowawayStep(crds=STACK))
    assert step.values == values


def test_references_to_a_password_manager_get_generated_values_and_other_values_stay(prepare):
    secret = manifest(
        "Secret",
        "access",
        data={"token": "ref+op://Home/connect/token"},
        stringData={"SECRET_DOMAIN": "op://Home/cluster/domain", "url": "https://wiki.example"},
    )
    plan, (action,) = prepare({"bootstrap/access.yaml": secret})
    (applied,) = action.manifests
    assert base64.b64decode(applied["data"]["token"]).decode() == plan.placeholders.password
    assert applied["stringData"] == {"SECRET_DOMAIN": "throwaway.test", "url": "https://wiki.example"}


def test_the_installation_of_another_cluster_is_not_chosen(plan_files):
    files = {
        f"clusters/{name}/flux-system/gotk-sync.yaml": (
            git_repository("flux-system", SSH),
            kustomization("flux-system", f"./clusters/{name}"),
        )
        for name in ("main", "edge")
    }
    files["setup/edge/gotk-components.yaml"] = controller("kustomize-controller")
    assert [
        step_sources.find_installation(plan_files(files, root=f"clusters/{name}").original)
        for name in ("main", "edge")
    ] == [[], ["setup/edge/gotk-components.yaml"]]


def test_only_the_variables_that_the_root_requires_are_applied_before_it(plan_files):
    sources = [
        {"kind": "ConfigMap", "name": "settings"},
        {"kind": "ConfigMap", "name": "more", "optional": True},
    ]
    root = kustomization("flux-system", "./k8s", postBuild={"substituteFrom": sources})
    files = {
        "k8s/flux-system/gotk-sync.yaml": (git_repository("flux-system", SSH), root),
        "k8s/settings.yaml": tuple(
            manifest("ConfigMap", name, namespace="flux-system") for name in ("settings", "more")
        ),
        "k8s/wiki/all.yaml": workload("wiki"),
    }
    plan = plan_files(files, applications=("wiki",))
    assert [item["metadata"]["name"] for item in plan.roots] == ["settings", "flux-system", "flux-system"]
    assert (
        describe_changes(plan, "ConfigMap flux-system/settings") == "applied before the root, which needs it"
    )
    assert plan.selection.obstacles == ()


@pytest.mark.parametrize("has_crd_step", [True, False])
def test_a_chart_adopts_its_crds_only_if_an_earlier_step_has_applied_them(prepare, has_crd_step):
    steps = (
        *[ThrowawayStep(crds="bootstrap/meters")] * has_crd_step,
        ThrowawayStep(chart="bootstrap/meters"),
    )
    _, actions = prepare(CHART, steps=steps)
    assert ("--take-ownership" in actions[-1].command) == has_crd_step


def test_a_storage_class_of_a_step_is_applied_only_if_the_run_has_no_substitute(prepare):
    classes = tuple(
        manifest("StorageClass", name, "storage.k8s.io/v1", "") for name in ("standard", "bulk", "own")
    )
    _, (action,) = prepare({"bootstrap/classes.yaml": classes}, storage_classes=("bulk",))
    assert [item["metadata"]["name"] for item in action.manifests] == ["own"]
