"""The verdicts on what the controllers of Flux have written for each commit of tests/controllers/flux_stories.py."""

from datetime import datetime, timedelta
from functools import cache

import pytest

from clusterspec.check.health.causes import walk
from tests.controllers.flux_stories import STORIES
from tests.controllers.recording import Recording
from tests.unit.verify.story import named, verified

STEPS = {f"{story.name}: {step.name}": (story, step) for story in STORIES for step in story.steps}
TIMEOUT = 12


@pytest.fixture(scope="module")
def replay(tmp_path_factory):
    @cache
    def loaded(name):
        recording = Recording(f"flux/{name}")
        return recording, recording.checkout(tmp_path_factory.mktemp(name))

    def verdict(title, *, checkout=True, earlier=True):
        story, step = STEPS[title]
        recording, folder = loaded(story.name)
        names = ["begin", *(one.name for one in story.steps)]
        now, before = recording[step.name], reversed(names[: names.index(step.name)])
        last = next(moment for moment in map(recording.__getitem__, before) if moment.commit != now.commit)
        folder = folder if checkout else tmp_path_factory.mktemp("elsewhere")
        return verified(last if earlier else None, {0: now}, folder, revision=now.commit, timeout=TIMEOUT)

    return verdict


@pytest.mark.parametrize("title", STEPS)
def test_a_commit_is_green_only_after_every_consumer_has_applied_it(title, replay):
    step, (found, seconds) = STEPS[title][1], replay(title)
    assert found.colour == step.colour, found.summary
    assert step.says in "\n".join((*found.pending, *named(found.problems)))
    # A missing path has the same reason as a download that failed once, so it gets the time of a retry.
    is_retried = any(entry.cause.reason == "ArtifactFailed" for entry in found.problems)
    assert (seconds == TIMEOUT) == (step.waits or is_retried), "it waits only while that can help"


@pytest.mark.parametrize(
    "title",
    [
        "addresses: included",
        "releases: for another",
        "settings: not substituted",
        "releases: values not read",
    ],
)
def test_with_a_checkout_the_verdict_is_the_same_without_an_earlier_run(title, replay):
    assert replay(title, earlier=False)[0].colour == STEPS[title][1].colour


@pytest.mark.parametrize(
    "title",
    [
        "addresses: not fetched",
        "settings: not substituted",
        "artifacts: wiki not generated",
        "releases: values not read",
        "releases: values of a suspended one",
    ],
)
def test_an_unapplied_commit_is_unknown_with_an_earlier_run_but_no_checkout(title, replay):
    assert replay(title, checkout=False)[0].colour == "unknown"


def test_without_a_checkout_the_result_states_its_limits(replay):
    suspended, _ = replay("failures: source suspended", checkout=False)
    assert suspended.colour == "unknown"
    assert "whether the commit affects it is not known without a checkout" in suspended.pending[0]
    applied, _ = replay("failures: mended", checkout=False)
    assert applied.colour == "green"
    assert any("without a checkout" in gap.why for gap in applied.gaps)


@pytest.mark.parametrize("title", ["artifacts: cannot be built", "failures: renamed"])
def test_a_failure_is_attributed_to_its_commit_even_if_the_status_names_none(title, replay):
    found, _ = replay(title)
    assert found.problems[0].cause.commit == found.revision


@pytest.mark.parametrize(
    ("moment", "later", "is_problem"),
    [("renamed", 0, True), ("mend not tried", 0, False), ("mend not tried", 600, True)],
)
def test_check_ignores_a_failure_while_a_newer_revision_is_about_to_be_tried(moment, later, is_problem):
    recorded = Recording("flux/failures")[moment]
    fetched = recorded.item("GitRepository", "git")["status"]["artifact"]["lastUpdateTime"]
    recorded.taken = datetime.fromisoformat(fetched)
    findings = walk.list_confirmed_findings(recorded.snapshot(timedelta(seconds=later + 30)))
    assert any(found.reason == "ArtifactFailed" for found in findings) == is_problem
