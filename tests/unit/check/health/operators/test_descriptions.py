"""Entries about operators: the shipped ones, and the files of an owner."""

import re

import pytest

from clusterspec.check import health
from clusterspec.check.health.operators import descriptions
from tests.apiserver.site import Site

HEAD = '[[operator]]\nname = "Mine"\ngroup = "unknown.example"\n'


def test_every_shipped_entry_names_repository_file_and_version():
    for entry in descriptions.load():
        assert re.fullmatch(r"[\w-]+/[\w-]+, \S+, [0-9a-f]{8}", entry.source), entry


@pytest.mark.parametrize(
    ("written", "error"),
    [
        ("", "expected one or more tables [[operator]]"),
        ("[operator]\nname = 'x'", "expected one or more tables [[operator]]"),
        ("operator = [1]", "number 1: the key name is missing"),
        ("name: x", "found text that is not TOML"),
        (HEAD, "the entry has no effect"),
        (HEAD + 'mean = "idle"', "the key 'mean' is not known; did you mean means?"),
        (HEAD + 'means = "fine"\nwhy = "x"', "means must be one of problem, warning, idle, transient"),
        (HEAD + 'means = "idle"', "`means` requires `why`"),
        (HEAD + 'means = "problem"\nwhy = "x"', "a problem or a warning requires `when`"),
        (HEAD + "means = 1", "means must be a string"),
        (HEAD + "ignore = [1]", "ignore must be a string, or a list of strings"),
        (HEAD + 'ignore = "spec.x"', "only paths below status"),
        (HEAD + 'ignore = ".status.x"', "'.status.x' is not a path"),
        (HEAD + 'ignore = "status.x"\nwhen = { status.phase = "A" }', "with a key that has dots in quotes"),
        (HEAD + 'ignore = "status.x"\nwhen = { phase = "A" }', "'phase' is not a path"),
        (HEAD + 'ignore = "status.x"\nafter = "1 day"', 'after must be like "1h30m"'),
        (HEAD + 'schedule = "spec.cron"', "must be set together"),
        (HEAD + 'ignore = "status.x"\n' + HEAD + 'balances = "one"', "number 2: balances takes two labels"),
    ],
)
def test_an_invalid_operator_file_is_rejected_with_its_path_and_the_reason(tmp_path, written, error):
    path = tmp_path / "mine.toml"
    path.write_text(written)
    with pytest.raises(descriptions.BadOperatorFile) as raised:
        descriptions.load([path])
    assert str(raised.value).startswith(str(path))
    assert error in str(raised.value)


def test_a_missing_operator_file_is_named_in_the_error(tmp_path):
    with pytest.raises(descriptions.BadOperatorFile, match=r"gone\.toml cannot be read: No such file"):
        descriptions.load([tmp_path / "gone.toml"])


@pytest.mark.parametrize(
    ("kind", "labels", "transient"),
    [
        ("Pod", {"app.kubernetes.io/name": "tf-runner", "infra.contrib.fluxcd.io/terraform": "shop"}, True),
        ("Pod", {"app.kubernetes.io/name": "tf-runner"}, False),
        ("Secret", {"infra.contrib.fluxcd.io/terraform": "true"}, True),
        ("Secret", {"tfstate": "true"}, False),
    ],
)
def test_the_runners_of_tofu_controller_and_their_certificate_are_transient(kind, labels, transient):
    item = Site("shop").add(kind, "one", metadata={"labels": labels})
    assert descriptions.is_transient(health.snapshot_from_objects([item]), item) is transient
