"""`verify` and `check` on what a running Argo CD has written. tests/products/test_argocd.py renews the recordings."""

import pytest

from clusterspec.reports import brief
from clusterspec.reports.digest import build_digest
from clusterspec.reports.run_evaluation import evaluate_run
from tests.controllers import argocd_stories
from tests.controllers.recording import Recording
from tests.unit.verify import story


class Recorded:
    """The world of a story, in which all has happened already."""

    url = ""

    def __init__(self, name, folder):
        self._recording, self._seen = Recording(f"argocd/{name}"), []
        self._folder = self._recording.checkout(folder)

    def _has_happened(self, *_, **__):
        return ""

    push = foreign = add = refresh = generate = sync = run_hook = await_healing = _has_happened

    def check(self, name):
        self._seen.append(self._recording[name])
        run = story.recorded(self._seen[-1].snapshot())
        return brief.build_document(build_digest(run, evaluate_run(run)))

    def verify(self, name, *, waits=False):
        now = self._recording[name]
        before = next(moment for moment in reversed(self._seen) if moment.commit != now.commit)
        self._seen.append(now)
        found, seconds = story.verified(before, {0: now}, self._folder, revision=now.commit, timeout=45)
        assert (seconds >= 45) == waits, found.pending
        return found.document()


@pytest.mark.parametrize("name", argocd_stories.STORIES)
def test_recorded_argo_cd_sequence_gets_the_expected_verdicts(name, tmp_path):
    argocd_stories.STORIES[name](Recorded(name, tmp_path), name)
