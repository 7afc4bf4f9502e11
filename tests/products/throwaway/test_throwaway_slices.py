"""`--application` and `--changed-since` with real kind, Flux, Argo CD and Traefik."""

import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from clusterspec.lab.artifacts import pins, source, toolchain
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from tests.products.throwaway import images
from tests.products.throwaway.engine import Engine, start_engine
from tests.products.throwaway.repositories import (
    SAMPLES,
    create_argocd_checkout,
    create_flux_checkout,
    run_git,
)
from tests.products.throwaway.suite import Suite, create_suite

_WEBSITES = "selected-applications-answer"


@pytest.fixture(scope="module")
def engine() -> Iterator[Engine]:
    with tempfile.TemporaryDirectory() as folder, start_engine(Path(folder), images.build_seed()) as started:
        yield started


def _read_gateway_api() -> str:
    lab_pins = pins.load(variants=["gateway"])
    (module,) = (module for module in lab_pins.libraries if module.name == "gateway-api")
    folder = source.download_source(
        module, toolchain.find(lab_pins.toolchain), CacheLayout(default_root()).build_cache
    )
    return "\n---\n".join(file.read_text() for file in sorted(folder.glob(module.manifests[0])))


def _create_suite(engine: Engine, checkout: Path, *features: str) -> Suite:
    create_flux_checkout(checkout)
    shutil.copytree(SAMPLES / "cilium", checkout, dirs_exist_ok=True)
    (checkout / "gateway-api").mkdir()
    (checkout / "gateway-api/crds.yaml").write_text(_read_gateway_api())
    return create_suite(engine, checkout, *features)


def test_application_behind_cilium_runs_alone_on_one_node_and_passes_only_its_feature(
    engine: Engine, tmp_path: Path
) -> None:
    suite = _create_suite(engine, tmp_path / "checkout", "music", "homepage")

    result = suite.run_bootstrap("--application=music", "--numprocesses=2", "-v")

    assert result.exit_status == 0, result.log
    assert {result.verdicts[name] for name in ("music-plays", _WEBSITES)} == {"pass"}
    assert "homepage-answers" not in result.verdicts
    assert "prerequisite Gateway edge/main: HTTPRoute music/music needs Gateway edge/main" in result.log
    limits = "\n".join(result.run.limits)
    assert "GatewayClass cilium: its routes are served by Traefik, a substitute" in limits
    assert "Resource requests: set to zero" in limits
    (others,) = (limit for limit in result.run.limits if "other applications" in limit)
    assert all(name in others for name in ("gitea", "homepage", "cert-manager", "traefik"))


def test_changed_applications_are_selected_and_one_whose_route_leads_nowhere_fails(
    engine: Engine, tmp_path: Path
) -> None:
    suite = _create_suite(engine, tmp_path / "checkout", "sso")
    run_git(suite.checkout, "add", "--all")
    run_git(suite.checkout, "commit", "--quiet", "--message=Add the music")
    for file, old, new in (
        ("apps/homepage/homepage.yaml", "targetPort: http", "targetPort: 9"),
        (
            "apps/gitea/gitea.yaml",
            "kind: Deployment\nmetadata: {",
            "kind: Deployment\nmetadata: {labels: {a: b}, ",
        ),
    ):
        (suite.checkout / file).write_text((suite.checkout / file).read_text().replace(old, new))

    result = suite.run_bootstrap("--changed-since=HEAD")

    assert {name for name, verdict in result.verdicts.items() if verdict != "pass"} == {_WEBSITES}, result.log
    assert result.verdicts["gitea-sign-in"] == "pass"
    reason = result.get_scenario(_WEBSITES).reason
    assert "homepage answers through the ingress" in reason


def test_argocd_application_runs_with_its_ingress_and_without_a_broken_neighbour(
    engine: Engine, tmp_path: Path
) -> None:
    checkout = create_argocd_checkout(tmp_path / "checkout")
    shutil.copytree(checkout / "components/notes", checkout / "components/drafts")
    for file in (checkout / "components/drafts").iterdir():
        file.write_text(file.read_text().replace("notes", "drafts").replace("busybox:", "missing:"))
    (checkout / "components/drafts/notes.yaml").rename(checkout / "components/drafts/drafts.yaml")
    application = (checkout / "applications/notes.yaml").read_text()
    (checkout / "applications/drafts.yaml").write_text(application.replace("notes", "drafts"))

    result = create_suite(engine, checkout, "notes").run_bootstrap("--application=notes")

    assert (result.exit_status, result.verdicts["notes-answer"]) == (0, "pass"), result.log
    assert "prerequisites: ingress" in result.log
    assert any(limit.endswith("not selected: drafts.") for limit in result.run.limits)
