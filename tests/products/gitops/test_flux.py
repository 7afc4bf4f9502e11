"""`clusterspec verify` against the real source-controller and kustomize-controller. RECORD=1 renews the recordings."""

import json

import pytest

from clusterspec.cli import main
from tests.controllers import flux_stories
from tests.controllers.flux_stories import STORIES
from tests.controllers.recording import recording
from tests.products.gitops import flux as products


@pytest.fixture(scope="module")
def flux(tmp_path_factory):
    with products.running(tmp_path_factory.mktemp("flux")) as running:
        yield running


@pytest.mark.parametrize("story", STORIES, ids=lambda story: story.name)
def test_a_commit_is_green_only_if_flux_has_applied_it(story, flux, tmp_path, monkeypatch, capfd):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(flux.server.kubeconfig))

    def verify(timeout):
        capfd.readouterr()
        checkout = f"--repository={flux.checkout.folder}"
        main(["verify", "--short", "--accept-changes", "--revision=HEAD", checkout, f"--timeout={timeout}s"])
        printed = capfd.readouterr()
        with (tmp_path / "printed.log").open("a") as log:
            log.write(printed.err + printed.out)
        return json.loads(printed.out)

    with (
        flux.playing(story),
        recording(
            f"flux/{story.name}",
            products.WRITTEN_BY,
            flux.server.kubeconfig,
            [story.name],
            flux.checkout.folder,
        ) as recorder,
    ):
        first = verify(300)
        wrong = {} if first.get("verdict") == "green" else {"begin": first}
        recorder.moment("begin")
        for step in story.steps:
            if step.files:
                flux.commit(step.files, step.name)
            flux.do(step.does)
            if step.waits:
                flux.await_rest(step)
            answer = verify(3 if step.waits else 300)
            if answer.get("verdict") != step.colour or step.says not in json.dumps(answer):
                wrong[step.name] = answer
            if step.witness and flux.shows(*step.witness) != (step.colour == "green"):
                wrong[f"the witness of {step.name}"] = answer
            flux.await_rest(step)
            recorder.moment(step.name)
    assert not wrong, json.dumps(wrong, indent=1)


def build_release(secret, tag):
    spec = {"valuesFrom": [{"kind": "Secret", "name": "values"}], "values": {"tag": tag}}
    return {
        "wiki/release.yaml": flux_stories.release(**spec)["cluster/wiki.yaml"],
        "wiki/values.yaml": flux_stories.manifest(
            "v1", "Secret", "values", stringData={"values.yaml": f"mode: {secret}"}
        ),
    }


def test_secret_values_are_released_during_the_health_checks(flux, tmp_path, monkeypatch, capfd):
    """With `wait: true`, kustomize-controller stamps its history after the release, not when it writes the Secret."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(flux.server.kubeconfig))

    def verify(timeout):
        capfd.readouterr()
        main(
            [
                "verify",
                "--accept-changes",
                "--short",
                "--revision=HEAD",
                f"--repository={flux.checkout.folder}",
                f"--timeout={timeout}s",
            ]
        )
        return json.loads(capfd.readouterr().out)

    files = {
        "cluster/wiki.yaml": flux_stories.applying("wiki", wait=True),
        **build_release("one", 1),
        **flux_stories.chart("1.0.0", "1"),
    }
    with flux.playing(flux_stories.Story("waits", files, (), does=("await_spec wiki 1", "release wiki"))):
        assert verify(300)["verdict"] == "green"

        flux.commit(build_release("two", 2), "change the Secret and the release")
        flux.do(["fetch git", "await_spec wiki 2"])
        assert verify(3)["pending"] == ["HelmRelease waits/wiki: it is being released"]
        flux.do(["pause", "release wiki", "await_next_second", "resume", "await_applied wiki"])
        (reconciliation, *_), (release, *_) = (
            flux.get(kind, "wiki")["status"]["history"] for kind in ("Kustomization", "HelmRelease")
        )
        assert release["lastDeployed"] < reconciliation["firstReconciled"]
        assert verify(60)["verdict"] == "green"
        flux.reconcile("wiki")
        assert verify(60)["verdict"] == "green", "although the duration of the reconciliation was overwritten"

        for secret, title in (("three", "change only the Secret"), ("two", "revert")):
            flux.commit(build_release(secret, 2), title)
            flux.do(["fetch git", "await_applied wiki"])
            assert "no release with the new values of Secret waits/values" in str(verify(3)["pending"]), title
            flux.release("wiki")
            assert verify(60)["verdict"] == "green", title
