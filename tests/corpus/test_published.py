"""The recordings are compressed, so the test of all files does not see into them."""

import pytest

from bench.corpus import disguise, recording


@pytest.mark.parametrize(
    "file", sorted(recording.CORPUS.rglob(f"*{recording.SUFFIX}")), ids=lambda file: file.name
)
def test_a_recording_contains_no_credential_and_no_local_hostname(file):
    assert disguise.leaks(recording.load(file)) == []
