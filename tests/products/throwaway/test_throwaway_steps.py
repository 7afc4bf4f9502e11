"""A repository with a helmfile, an OCI artifact of a folder and a ResourceSet comes up with the real Flux on kind."""

from pathlib import Path

from tests.apiserver.test_throwaway_steps import build_chart
from tests.integration.bootstrap.throwaway.repositories import SOURCE, kustomization, write_files
from tests.products.throwaway.engine import Engine
from tests.products.throwaway.repositories import create_flux_checkout
from tests.products.throwaway.suite import create_suite
from tests.products.throwaway.test_throwaway import engine  # noqa: F401 - a fixture
from tests.unit.bootstrap.throwaway.samples import manifest

_GAUGE = manifest("Gauge", "main", "meters.example/v1", "default")
_RESOURCE_SET = {
    "inputs": [{"name": "left"}, {"name": "right"}],
    "dependsOn": [
        {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "name": "gauges.meters.example",
        }
    ],
    "resources": [manifest("Gauge", "<< inputs.name >>", "meters.example/v1", "default")],
    "wait": True,
}
_CHECKS = [
    {
        "apiVersion": "fluxcd.controlplane.io/v1",
        "kind": "ResourceSet",
        "name": "gauges",
        "namespace": "default",
    },
    {"apiVersion": "meters.example/v1", "kind": "Gauge", "name": "right", "namespace": "default"},
]
_CONTAINER = {"name": "idle", "image": "clusterspec.lab/busybox:1.35.0", "command": ["sleep", "3600"]}
_TEMPLATE = {"metadata": {"labels": {"app": "idle"}}, "spec": {"containers": [_CONTAINER]}}
_WORKLOAD = {"selector": {"matchLabels": {"app": "idle"}}, "template": _TEMPLATE}
_FILES = {
    **build_chart("gauges", "Gauge"),
    "bootstrap/helmfile.yaml": {"releases": [{"name": "gauges", "namespace": "meters", "chart": "./gauges"}]},
    "Makefile": "push:\n\tflux push artifact oci://registry.example/meters:latest --path=./pushed\n",
    "clusters/prod/meters.yaml": (
        manifest(
            "OCIRepository", "meters", SOURCE, "flux-system", spec={"url": "oci://registry.example/meters"}
        ),
        kustomization(
            "meters", "./meters", sourceRef={"kind": "OCIRepository", "name": "meters"}, healthChecks=_CHECKS
        ),
    ),
    "pushed/meters/all.yaml": (
        _GAUGE,
        manifest("Deployment", "idle", "apps/v1", "default", spec=_WORKLOAD),
        manifest("ResourceSet", "gauges", "fluxcd.controlplane.io/v1", "default", spec=_RESOURCE_SET),
    ),
}


def test_crds_of_a_helmfile_serve_a_resource_set_in_a_pushed_folder(engine: Engine, tmp_path: Path) -> None:  # noqa: F811
    checkout = create_flux_checkout(tmp_path / "checkout", "sso", "operations", "infrastructure", "homepage")
    write_files(checkout, _FILES)
    result = create_suite(engine, checkout).run_bootstrap()

    assert result.exit_status == 0, result.log
    ready = {phase.unit for phase in result.run.phases}
    assert {
        "chart gauges",
        "Kustomization flux-system/meters",
        "Kustomization default/gauges-resourceset",
    } <= ready
