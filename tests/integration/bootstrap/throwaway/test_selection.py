"""Which applications a plan deploys, with which prerequisites, and what it says before a cluster exists."""

from copy import deepcopy

import pytest

from clusterspec.bootstrap.throwaway.planning import journeys
from clusterspec.bootstrap.throwaway.planning.applications import Layout
from clusterspec.bootstrap.throwaway.planning.plan import make_plan
from clusterspec.bootstrap.throwaway.planning.selection import NothingSelected, Request
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway
from tests.integration.bootstrap.throwaway.repositories import (
    ARGO,
    HTTPS,
    URL,
    application,
    describe_changes,
    index_objects,
    kustomization,
    release,
    run_git,
    with_flux,
    write_files,
)
from tests.unit.bootstrap.throwaway.samples import SOPS, encrypted, manifest, workload

GATEWAY, SECRETS = "gateway.networking.k8s.io/v1", "external-secrets.io/v1"


def server(name, **container):
    deployment = workload(name)
    deployment["spec"]["template"]["metadata"] = {"labels": {"app": name}}
    deployment["spec"]["template"]["spec"]["containers"][0].update(container)
    return deployment, manifest("Service", name, spec={"selector": {"app": name}})


def ingress(name, class_name="nginx", **annotations):
    rule = {"host": f"{name}.home.example", "http": {"paths": [{"backend": {"service": {"name": name}}}]}}
    spec = {"ingressClassName": class_name, "rules": [rule]}
    return manifest("Ingress", name, "networking.k8s.io/v1", spec=spec, metadata={"annotations": annotations})


def external_secret(name):
    spec = {
        "secretStoreRef": {"kind": "ClusterSecretStore", "name": "safe"},
        "data": [{"secretKey": "password", "remoteRef": {"key": name}}],
    }
    return manifest("ExternalSecret", name, SECRETS, spec=spec)


def environment(**variables):
    return [{"name": name, "value": value} for name, value in variables.items()]


CONTROLLERS = ("cert-manager", "cloudnative-pg", "external-secrets", "ingress-nginx", "kube-prometheus-stack")
FILES = with_flux(
    {
        "k8s/layers.yaml": (
            kustomization("controllers", "./controllers", wait=True),
            kustomization("configs", "./configs", dependsOn=[{"name": "controllers"}]),
            kustomization("db", "./db", dependsOn=[{"name": "configs"}]),
            kustomization("apps", "./apps", dependsOn=[{"name": "configs"}]),
        ),
        **{f"controllers/{name}.yaml": release(name) for name in CONTROLLERS},
        "configs/all.yaml": (
            manifest("ClusterSecretStore", "safe", SECRETS, "", spec={"provider": {"vault": {"path": "kv"}}}),
            manifest("ClusterIssuer", "acme", "cert-manager.io/v1", "", spec={"acme": {"server": "x"}}),
        ),
        "db/db.yaml": (
            manifest("Cluster", "db", "postgresql.cnpg.io/v1", spec={"instances": 1}),
            manifest("PodMonitor", "db", "monitoring.coreos.com/v1"),
        ),
        "apps/wiki/all.yaml": (
            *server(
                "wiki",
                envFrom=[{"secretRef": {"name": "wiki"}}],
                env=environment(DB_HOST="db-rw.apps.svc", LINK="http://blog.apps.svc:80"),
            ),
            external_secret("wiki"),
        ),
        "apps/routes.yaml": (ingress("wiki", **{"cert-manager.io/cluster-issuer": "acme"}), ingress("login")),
        "apps/blog/all.yaml": server("blog"),
        "apps/login/all.yaml": server("login"),
        "apps/dns/all.yaml": release("dns", "external-dns"),
    }
)


@pytest.fixture
def select(tmp_path_factory):
    """Return a function that plans some applications of a repository."""

    def plan(files, *names, settings=None, **request):
        folder = tmp_path_factory.mktemp("slice")
        checkout = write_files(folder / "checkout", files)
        return make_plan(
            checkout, folder / "run", settings or Throwaway(), URL, None, Request(names, **request)
        )

    return plan


def test_application_comes_with_its_operators_store_issuer_database_and_ingress_and_nothing_else(select):
    plan = select(FILES, "wiki")
    assert {*plan.selection.deployed} == {"wiki", "db", *CONTROLLERS} - {"kube-prometheus-stack"}
    objects = index_objects(plan.deployment)
    assert {"ClusterSecretStore safe", "ClusterIssuer acme", "Ingress apps/wiki"} <= objects.keys()
    assert objects.keys().isdisjoint({"Deployment apps/blog", "Ingress apps/login", "PodMonitor apps/db"})
    assert "is only a prerequisite" in describe_changes(plan, "PodMonitor apps/db")
    reasons = plan.selection.reasons
    assert reasons["db"] == "Deployment apps/wiki needs Service apps/db-rw"
    assert reasons["ingress-nginx"] == "Ingress apps/wiki needs IngressClass nginx"
    assert (
        describe_changes(plan, "4 other applications")
        == "not selected: blog, dns, kube-prometheus-stack and login"
    )
    assert describe_changes(plan, "HelmRelease apps/dns") == ""
    assert plan.selection.obstacles == ()


def test_layers_that_only_give_an_order_are_deployed_empty_with_their_dependencies(select):
    plan = select(FILES, "blog")
    objects = index_objects(plan.deployment)
    assert plan.selection.deployed == ("blog",)
    assert plan.selection.empty == {
        "Kustomization flux-system/configs",
        "Kustomization flux-system/controllers",
    }
    assert objects["Kustomization flux-system/apps"].get("spec", "dependsOn") == [{"name": "configs"}]
    assert "Kustomization flux-system/db" not in objects


def test_prerequisite_does_not_get_a_dependency_that_the_repository_lacks(select):
    objects = index_objects(select(FILES, "wiki").deployment)
    assert objects["Kustomization flux-system/apps"].get("spec", "dependsOn") == [{"name": "configs"}]


def test_everything_that_can_run_is_deployed_without_a_selection(select):
    plan = select(FILES)
    assert {application.name for application in plan.selection.applications} - {*plan.selection.deployed} == {
        "dns"
    }
    assert "PodMonitor apps/db" in index_objects(plan.deployment)


def test_inventory_selects_by_default(plan_files):
    assert plan_files(FILES, applications=("blog",)).selection.deployed == ("blog",)


def test_application_can_be_selected_by_its_workload(select):
    files = with_flux({"k8s/a.yaml": kustomization("storefront", "./web"), "web/a.yaml": server("shop")})
    assert select(files, "shop").selection.deployed == ("storefront",)


def test_all_crds_of_a_group_come_without_the_application_that_holds_them(select):
    crds = [
        manifest(
            "CustomResourceDefinition",
            kind.lower(),
            "apiextensions.k8s.io/v1",
            "",
            spec={"group": "watch.example", "names": {"kind": kind}},
        )
        for kind in ("PodMonitor", "ServiceMonitor")
    ]
    monitor = manifest("ServiceMonitor", "blog", "watch.example/v1")
    plan = select(
        with_flux(
            {
                "k8s/metrics/a.yaml": (workload("metrics"), *crds),
                "k8s/blog/a.yaml": (workload("blog"), monitor),
            }
        ),
        "blog",
    )
    assert plan.selection.deployed == ("blog",)
    assert sum(obj.kind == "CustomResourceDefinition" for obj in plan.deployment.objects) == 2


@pytest.mark.parametrize("is_generated", [False, True])
def test_manifests_beside_a_left_out_chart_stay_for_those_who_need_them(select, is_generated):
    def build(name, chart):
        sources = [
            {"repoURL": "https://charts.example", "chart": chart},
            {"repoURL": HTTPS, "path": f"apps/{name}"},
        ]
        return {
            "metadata": {"name": name},
            "spec": {"sources": sources, "destination": {"namespace": "apps"}},
        }

    elements = [{"name": "nas", "chart": "csi-driver-nfs"}, {"name": "dns", "chart": "external-dns"}]
    spec = {"generators": [{"list": {"elements": elements}}], "template": build("{{name}}", "{{chart}}")}
    plain = [
        manifest("Application", entry["name"], ARGO, "argocd", spec=build(**entry)["spec"])
        for entry in elements
    ]
    files = {
        "root/root.yaml": application("root", path="argo"),
        "argo/all.yaml": manifest("ApplicationSet", "all", ARGO, "argocd", spec=spec)
        if is_generated
        else tuple(plain),
        "argo/films.yaml": application("films", path="apps/films"),
        "apps/nas/pvc.yaml": manifest("PersistentVolumeClaim", "media"),
        "apps/dns/settings.yaml": manifest("ConfigMap", "dns"),
        "apps/films/a.yaml": workload(
            "films", volumes=[{"name": "a", "persistentVolumeClaim": {"claimName": "media"}}]
        ),
    }
    plan = select(files, "films")
    assert {unit.name for unit in Layout(plan.deployment).units} == {"root", "films", "nas"}
    assert (plan.deployment.releases, plan.selection.obstacles) == ((), ())
    assert plan.selection.unavailable["dns"].what == "it updates DNS records"
    assert [name for name, text in plan.copy.iter_texts() if "owner/cluster" in text] == []


def test_release_comes_with_the_release_of_its_crds(select):
    files = {f"k8s/{name}/a.yaml": release(name) for name in ("istiod", "istio-base", "keda-crds")}
    assert {*select(with_flux(files), "istiod").selection.deployed} == {"istiod", "istio-base"}


def test_name_of_a_kustomization_selects_those_of_its_applications_that_can_run(select):
    assert {"wiki", "blog", "login"} <= {*select(FILES, "apps").selection.requested}


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("wikki", 'did you mean "wiki"'),
        ("dns", r'dns cannot run: it updates DNS(.|\n)*accept = \["HelmRelease apps/dns"\]'),
    ],
)
def test_application_that_is_unknown_or_cannot_run_is_refused(select, name, message):
    with pytest.raises(UserError, match=message):
        select(FILES, name)


@pytest.mark.parametrize(("site", "is_deployed"), [("blog", True), ("wiki", False)])
def test_identity_provider_is_deployed_only_if_a_selected_feature_signs_in(select, site, is_deployed):
    feature = f'Given "alice" is signed in to "https://{site}.home.example"'
    files = {**FILES, "apps/blog/route.yaml": ingress("blog")}
    plan = select(files, "blog", journeys=((feature, frozenset({"login.home.example"})),))
    assert ("login" in plan.selection.deployed) is is_deployed


def test_scenario_refers_to_an_application_by_host_workload_or_file_name(select, tmp_path):
    applications = select(FILES).selection.applications
    for file, step, expected in (
        ("a", 'Then "https://wiki.{cluster.domain}/login" answers', {"wiki"}),
        ("a", 'Then the Deployment "apps/blog" is ready', {"blog"}),
        ("login", "Then she sees the form", {"login"}),
        ("a", 'Then "https://example.org/wiki" answers', set()),
    ):
        text = journeys.describe_scenario(tmp_path / f"{file}.feature", [step])
        assert journeys.find_applications(text, applications) == expected


def test_all_missing_objects_are_named_at_once_each_with_a_line_to_paste(select):
    env = [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "token", "key": "value"}}}]
    claim = manifest("PersistentVolumeClaim", "pages", spec={"storageClassName": "fast"})
    files = {
        **FILES,
        "apps/blog/all.yaml": (*server("blog", env=env), claim, manifest("Widget", "a", "shop.example/v1")),
    }
    advice = {
        obstacle.what: obstacle.advice.rpartition(": ")[2]
        for obstacle in select(files, "blog").selection.obstacles
    }
    assert advice == {
        "Deployment apps/blog needs Secret apps/token, which nothing creates": '[throwaway.secrets."apps/token"]',
        "PersistentVolumeClaim apps/pages needs StorageClass fast, which nothing creates": 'storage_classes = ["fast"]',
        "Widget apps/a needs the CRDs of shop.example, which nothing creates": 'skip = ["Widget apps/a"]',
    }
    settings = Throwaway(secrets={"apps/token": {}}, storage_classes=("fast",), skip=("Widget apps/a",))
    assert select(files, "blog", settings=settings).selection.obstacles == ()


def test_deadlock_in_the_selection_is_an_obstacle_and_one_outside_it_is_not(select):
    files = {
        **FILES,
        "apps/blog/all.yaml": server("blog", envFrom=[{"secretRef": {"name": "late"}}]),
        "k8s/layers.yaml": (
            *FILES["k8s/layers.yaml"][:3],
            kustomization("apps", "./apps", wait=True),
            kustomization("late", "./late", dependsOn=[{"name": "apps"}]),
        ),
        "late/secret.yaml": manifest("Secret", "late"),
    }
    (obstacle,) = select(files, "blog").selection.obstacles
    assert obstacle.what.startswith("the bootstrap deadlocks: Deployment apps/blog needs Secret apps/late")
    assert select(files, "login").selection.obstacles == ()


def test_leaving_out_an_operator_leaves_out_its_resources_and_the_readers_of_their_secrets(select):
    plan = select(FILES, settings=Throwaway(skip=("HelmRelease apps/external-secrets",)))
    assert "wiki" not in plan.selection.deployed
    assert "from HelmRelease apps/external-secrets, which is left out" in describe_changes(
        plan, "ExternalSecret apps/wiki"
    )
    assert "it needs Secret apps/wiki" in describe_changes(plan, "Deployment apps/wiki")
    assert "Deployment apps/blog" in index_objects(plan.deployment)


def test_product_for_raw_disks_is_always_left_out_with_its_bucket_but_not_the_application(select):
    bucket = manifest("ObjectBucketClaim", "photos", "objectbucket.io/v1alpha1")
    files = with_flux(
        {"k8s/rook/a.yaml": release("rook-ceph"), "k8s/photos/a.yaml": (workload("photos"), bucket)}
    )
    plan = select(files)
    assert plan.selection.deployed == ("photos",)
    assert describe_changes(plan, "HelmRelease apps/rook-ceph") == "left out: it needs raw disks"
    assert "ObjectBucketClaim apps/photos" not in index_objects(plan.deployment)


@pytest.mark.parametrize(
    ("controller", "class_name", "is_substituted"),
    [
        ("cilium", "cilium", True),
        ("ingress-nginx", "nginx", False),
        ("ingress-nginx", "mistyped", False),
        ("redis", "traefik", True),
    ],
)
def test_ingress_is_substituted_only_if_no_controller_for_it_can_run(
    select, controller, class_name, is_substituted
):
    files = with_flux(
        {
            "k8s/edge/a.yaml": release(controller),
            "k8s/blog/a.yaml": (*server("blog"), ingress("blog", class_name)),
        }
    )
    plan = select(
        files, "blog", settings=Throwaway(skip=("HelmRelease apps/cilium",) * (controller == "cilium"))
    )
    assert ("Traefik" in describe_changes(plan, f"IngressClass {class_name}")) is is_substituted
    assert (controller in plan.selection.deployed) is not is_substituted


def test_route_in_helm_values_brings_its_gateway_and_a_substitute_for_cilium(select):
    route = {"hostnames": ["{{ .Release.Name }}.home.example"], "parentRefs": [{"name": "main"}]}
    gateway_class = manifest(
        "GatewayClass", "edge", GATEWAY, "", spec={"controllerName": "io.cilium/gateway-controller"}
    )
    files = {
        "k8s/cilium/a.yaml": (
            release("cilium"),
            gateway_class,
            manifest("Gateway", "main", GATEWAY, spec={"gatewayClassName": "edge"}),
        ),
        "k8s/blog/a.yaml": release("blog", "app-template", values={"route": {"app": route}}),
    }
    plan = select(with_flux(files), "blog", settings=Throwaway(skip=("HelmRelease apps/cilium",)))
    objects = index_objects(plan.deployment)
    assert ("Gateway apps/main" in objects, "GatewayClass edge" in objects) == (True, False)
    assert {*map(str, plan.selection.substituted)} == {
        "GatewayClass edge",
        "the CRDs of gateway.networking.k8s.io",
    }
    assert {app.name: app.hosts for app in plan.selection.applications}["blog"] == {"blog.home.example"}


@pytest.fixture
def select_changes(tmp_path):
    """Return a function that commits a repository, changes it, and plans the difference."""

    def plan(files, changes, reference="HEAD"):
        checkout = write_files(tmp_path / "checkout", files)
        for arguments in (["init"], ["add", "."], ["commit", "--message=first"]):
            run_git(checkout, *arguments)
        write_files(checkout, changes)
        return make_plan(checkout, tmp_path / "run", Throwaway(), URL, None, Request(changed_since=reference))

    return plan


def test_only_applications_whose_render_differs_are_selected(select_changes):
    keys = manifest(
        "Secret", "keys", stringData={"private_key": encrypted(), "password": encrypted()}, sops=SOPS
    )
    variables = {"substitute": {"TAG": "1"}}
    layers = (*FILES["k8s/layers.yaml"], kustomization("shop", "./shop", postBuild=variables))
    files = {
        **FILES,
        "apps/login/keys.yaml": keys,
        "k8s/layers.yaml": layers,
        "shop/a.yaml": workload("shop", "shop:${TAG}"),
    }
    changed_layers = deepcopy(layers)
    changed_layers[-1]["spec"]["postBuild"]["substitute"]["TAG"] = "2"
    changes = {
        "k8s/layers.yaml": changed_layers,
        "apps/blog/all.yaml": server("blog", image="web:2"),
        "apps/login/all.yaml": server("login")[::-1],
        "apps/dns/all.yaml": release("dns", "external-dns", values={"a": 1}),
    }
    selection = select_changes(files, changes).selection
    assert ({*selection.requested}, [*selection.refused]) == ({"blog", "shop"}, ["dns"])


def test_changed_shared_object_is_deployed_with_its_operator(select_changes):
    store, issuer = deepcopy(FILES["configs/all.yaml"])
    issuer["spec"] = {"selfSigned": {}}
    plan = select_changes(FILES, {"configs/all.yaml": (store, issuer)})
    assert (plan.selection.requested, plan.selection.deployed) == (
        ("ClusterIssuer acme",),
        ("cert-manager",),
    )


def test_change_outside_the_manifests_selects_nothing(select_changes):
    with pytest.raises(NothingSelected):
        select_changes(FILES, {"README.md": "text"})


def test_change_that_breaks_a_kustomization_is_an_error_and_not_an_empty_selection(select_changes):
    with pytest.raises(
        UserError, match=r"apps/blog/kustomization\.yaml.* no longer renders: .*gone\.yaml"
    ) as raised:
        select_changes(FILES, {"apps/blog/kustomization.yaml": {"resources": ["gone.yaml"]}})
    assert not isinstance(raised.value, NothingSelected)


def test_unknown_revision_is_an_error(select_changes):
    with pytest.raises(UserError, match="there is no commit 'missing'"):
        select_changes(FILES, {}, "missing")


@pytest.mark.parametrize(
    ("generator", "name"),
    [
        ({"git": {"repoURL": HTTPS, "directories": [{"path": "apps/*"}]}}, "{{path.basename}}"),
        ({"list": {"elements": [{"tier": "a", "app": app} for app in ("blog", "shop", "wiki")]}}, "{{app}}"),
    ],
)
def test_application_set_generates_only_the_selected_application_and_its_prerequisites(
    select, generator, name
):
    template = {"metadata": {"name": name}, "spec": application("", path=f"apps/{name}")["spec"]}
    files = {
        "root/root.yaml": application("root", path="argo"),
        "argo/set.yaml": manifest(
            "ApplicationSet", "apps", ARGO, "argocd", spec={"generators": [generator], "template": template}
        ),
        "argo/charts.yaml": tuple(
            application(chart, repoURL="https://charts.example", chart=chart)
            for chart in ("ingress-nginx", "redis")
        ),
        "apps/blog/all.yaml": (*server("blog", env=environment(CACHE="redis://shop:6379")), ingress("blog")),
        "apps/shop/all.yaml": server("shop"),
        "apps/wiki/all.yaml": server("wiki"),
    }
    plan = select(files, "blog")
    assert {unit.name for unit in Layout(plan.deployment).units} == {"root", "blog", "shop", "ingress-nginx"}
    assert "Deployment apps/wiki" not in index_objects(plan.deployment)


def test_server_that_a_policy_asks_before_each_request_comes_with_the_application(plan_files):
    spec = {"extAuth": {"http": {"backendRefs": [{"name": "guard", "port": 80}]}}}
    files = {
        "k8s/wiki/all.yaml": (
            *server("wiki"),
            manifest("SecurityPolicy", "wiki", "gateway.envoyproxy.io/v1", spec=spec),
        ),
        "k8s/guard/all.yaml": server("guard"),
        "k8s/shop/all.yaml": server("shop"),
    }
    assert plan_files(with_flux(files), applications=("wiki",)).selection.deployed == ("guard", "wiki")


@pytest.mark.parametrize(
    ("chart", "is_provider"), [("vertical-pod-autoscaler", True), ("vpa", True), ("vault", False)]
)
def test_chart_that_is_named_after_a_kind_brings_its_crds(plan_files, chart, is_provider):
    autoscaler = manifest("VerticalPodAutoscaler", "wiki", "autoscaling.k8s.io/v1")
    files = {
        "k8s/layers.yaml": (kustomization("wiki", "./wiki"), kustomization("scaler", "./scaler")),
        "wiki/all.yaml": (*server("wiki"), autoscaler),
        "scaler/all.yaml": release("scaler", chart),
    }
    plan = plan_files(with_flux(files), applications=("wiki",))
    assert ("scaler" in plan.selection.deployed, not plan.selection.obstacles) == (
        is_provider,
        is_provider,
    )


def test_chart_in_the_base_of_an_application_brings_its_crds(plan_files):
    chart = {"name": "cert-manager", "repo": "https://charts.example", "version": "1.0.0"}
    files = {
        "root/apps.yaml": (application("wiki", path="wiki"), application("platform", path="platform/prod")),
        "wiki/all.yaml": (*server("wiki"), manifest("Certificate", "wiki", "cert-manager.io/v1")),
        "platform/prod/kustomization.yaml": {"resources": ["../base"]},
        "platform/base/kustomization.yaml": {"helmCharts": [chart]},
    }
    plan = plan_files(files, applications=("wiki",))
    assert (sorted(plan.selection.deployed), plan.selection.obstacles) == (["platform", "wiki"], ())


@pytest.mark.parametrize(("chart", "count"), [("multus", 0), ("meters", 1)])
def test_health_check_on_an_object_of_a_chart_is_removed_only_with_that_chart(plan_files, chart, count):
    check = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "name": "a.example"}
    files = {
        "k8s/layers.yaml": kustomization("network", "./network", healthChecks=[check]),
        "network/all.yaml": (release(chart), manifest("ConfigMap", "settings")),
    }
    plan = plan_files(with_flux(files), skip=("HelmRelease */multus",) * (not count))
    assert (
        len(index_objects(plan.deployment)["Kustomization flux-system/network"].get("spec", "healthChecks"))
        == count
    )


def test_shared_object_is_not_deployed_without_the_secret_that_it_reads(plan_files):
    receiver = manifest(
        "Receiver", "git", "notification.toolkit.fluxcd.io/v1", spec={"secretRef": {"name": "token"}}
    )
    files = {
        "k8s/wiki/all.yaml": server("wiki"),
        "k8s/shop/all.yaml": server("shop"),
        "k8s/shared.yaml": (receiver, manifest("Secret", "token"), manifest("ConfigMap", "settings")),
    }
    deployed = index_objects(plan_files(with_flux(files), applications=("wiki",)).deployment)
    assert ("Receiver apps/git" in deployed) == ("Secret apps/token" in deployed)
    assert "ConfigMap apps/settings" in deployed


def test_release_whose_values_are_one_manifest_provides_that_object(plan_files):
    issuer = manifest("ClusterIssuer", "main", "cert-manager.io/v1", "", spec={"selfSigned": {}})
    spec = {"secretName": "wiki", "issuerRef": {"kind": "ClusterIssuer", "name": "main"}}
    files = {
        "k8s/layers.yaml": tuple(
            kustomization(name, f"./{name}") for name in ("wiki", "issuer", "cert-manager")
        ),
        "wiki/all.yaml": (*server("wiki"), manifest("Certificate", "wiki", "cert-manager.io/v1", spec=spec)),
        "issuer/all.yaml": release("issuer", "resource", values=issuer),
        "cert-manager/all.yaml": release("cert-manager"),
    }
    plan = plan_files(with_flux(files), applications=("wiki",))
    assert ("issuer" in plan.selection.deployed, plan.selection.obstacles) == (True, ())


@pytest.mark.parametrize(("external", "count"), [((), 1), (("registry.home.example",), 0)])
def test_source_at_a_hostname_of_the_cluster_is_an_obstacle_unless_it_is_external(
    plan_files, external, count
):
    spec = {"url": "oci://registry.home.example:443/charts/wiki"}
    source = manifest("OCIRepository", "wiki", "source.toolkit.fluxcd.io/v1", spec=spec)
    files = {"k8s/all.yaml": (*server("registry"), ingress("registry"), source)}
    obstacles = plan_files(with_flux(files), external_hosts=external).selection.obstacles
    assert [obstacle.advice.rpartition(": ")[2] for obstacle in obstacles] == count * [
        'external_hosts = ["registry.home.example"]'
    ]


@pytest.mark.parametrize(("kind", "is_creator"), [("Issuer", False), ("SecretStore", False), ("Grant", True)])
def test_an_issuer_or_store_does_not_create_the_secret_that_it_reads(select, kind, is_creator):
    other = manifest(kind, "zone", "example.org/v1", spec={"apiKeySecretRef": {"name": "api-key"}})
    files = with_flux(
        {
            "k8s/zone/all.yaml": other,
            "k8s/wiki/all.yaml": server("wiki", envFrom=[{"secretRef": {"name": "api-key"}}]),
            "k8s/blog/all.yaml": server("blog"),
        }
    )
    obstacles = [obstacle.what for obstacle in select(files, "wiki").selection.obstacles]
    assert (
        "Deployment apps/wiki needs Secret apps/api-key, which nothing creates" not in obstacles
    ) is is_creator


@pytest.mark.parametrize("annotation", ["reflector.v1.k8s.emberstack.com/reflection-auto-enabled", "other"])
def test_a_secret_that_a_chart_marks_for_copying_brings_that_chart(select, annotation):
    secret = manifest("Secret", "api-key", namespace="dns", metadata={"annotations": {annotation: "true"}})
    source = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
    chart = {"chart": {"spec": {"chart": "./charts/zone", "sourceRef": source}}}
    files = with_flux(
        {
            "charts/zone/Chart.yaml": "apiVersion: v2\nname: zone\nversion: 1.0.0\n",
            "charts/zone/templates/secret.yaml": secret,
            "k8s/zone/all.yaml": manifest(
                "HelmRelease", "zone", "helm.toolkit.fluxcd.io/v2", "dns", spec=chart
            ),
            "k8s/wiki/all.yaml": server("wiki", envFrom=[{"secretRef": {"name": "api-key"}}]),
        }
    )
    selection, is_copied = select(files, "wiki").selection, annotation != "other"
    is_missing = any("Secret apps/api-key" in obstacle.what for obstacle in selection.obstacles)
    assert ("zone" in selection.deployed, is_missing) == (is_copied, not is_copied)
