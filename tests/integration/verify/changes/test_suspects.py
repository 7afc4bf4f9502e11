"""Tests that start programs; the related unit tests are in tests/unit/verify/changes/test_suspects.py."""

from tests.integration.verify.changes.test_commits import Repository, deployment
from tests.unit.verify.changes.objects import WEB, shop
from tests.unit.verify.changes.test_suspects import CRASH, PASSES, edited, failing_by, night

__all__ = ["night"]


def test_root_cause_is_kept_and_annotated_with_the_change_and_its_commit(night, tmp_path):
    (tmp_path / "git").mkdir()
    repository = Repository(tmp_path / "git")
    night.checkouts = [tmp_path, repository.folder]
    night(shop(repository.first), PASSES)
    bad = repository.commit("Update the shop", {"base/web.yaml": deployment("web", "app:2")})
    repository.harmless(1)
    after = edited(shop(), str(WEB), repository.git("rev-parse", "HEAD"), image="app:2")
    (problem,) = night(after, failing_by(CRASH), starts=[]).problems
    assert (problem.cause.reason, problem.cause.commit) == ("CrashLoopBackOff", bad)
    assert problem.cause.change == (
        "Deployment shop/web: containers[main].image: registry.example/app:1.0 → app:2; "
        f"at 2030-01-02 12:00:00 UTC by kustomize-controller. It came with commit {bad[:10]} “Update the shop”."
    )
