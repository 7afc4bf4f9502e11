"""`verify` and `check` on what a running Argo CD has written.

tests/products/gitops/test_argocd.py renews the recordings.
"""

import pytest

from clusterspec.reports.evaluation.digest import build_digest
from clusterspec.reports.evaluation.run_evaluation import evaluate_run
from clusterspec.reports.exports import brief
from tests.controllers import argocd_stories
from tests.controllers.recording import Recording
from tests.integration.verify.workstation import Workstation
from tests.unit.verify.story import Repository, named


class Recorded:
    """The world of a story, in which all has happened already."""

    url = ""

    def __init__(self, name, folder):
        self._recording = Recording(f"argocd/{name}")
        self._workstation = Workstation(self._recording.checkout(folder))

    def _has_happened(self, *_, **__):
        return ""

    push = foreign = add = refresh = generate = sync = run_hook = await_healing = _has_happened

    def check(self, name):
        run = self._workstation.check(self._recording[name]).run
        return brief.build_document(build_digest(run, evaluate_run(run)))

    def verify(self, name, *, waits=False):
        now = self._recording[name]
        found, seconds = self._workstation.verify_commit(now, now.commit, timeout=45)
        assert (seconds >= 45) == waits, found.pending
        return found.document()


@pytest.mark.parametrize("name", argocd_stories.STORIES)
def test_recorded_argo_cd_sequence_gets_the_expected_verdicts(name, tmp_path):
    argocd_stories.STORIES[name](Recorded(name, tmp_path), name)


@pytest.fixture
def tools(tmp_path):
    """The recording of a chart that loses a value, and a workstation that has checked the cluster before."""
    recording = Recording("argocd/tools")
    workstation = Workstation(recording.checkout(tmp_path))
    workstation.check(recording["its consumers have synced"])
    return recording, workstation


def test_open_problem_stays_red_while_argo_cd_lacks_an_unrelated_commit(tools, tmp_path):
    recording, workstation = tools
    broken, repository = recording["a value is missing"], Repository(tmp_path)
    workstation.verify_commit(broken, broken.commit, timeout=45)
    repository.git("reset", "--quiet", "--hard", broken.commit)
    unrelated = repository.commit({"plain/settings.yaml": argocd_stories.settings("plain", "blue")})

    found, _ = workstation.verify_commit(broken, unrelated, timeout=45)

    assert found.pending
    assert (found.colour, found.headline) == ("red", "1 problem still open")
    assert named(found.problems) == ["Application argocd/chart: ComparisonError"]


def test_new_problem_is_red_while_argo_cd_lacks_the_last_of_two_commits(tools):
    recording, workstation = tools
    lagging = recording["the mend is unseen"]

    found, _ = workstation.verify_commit(lagging, lagging.commit, timeout=45)

    assert found.pending
    assert (found.colour, found.headline) == ("red", "1 new problem")
    assert named(found.problems) == ["Application argocd/chart: ComparisonError"]
