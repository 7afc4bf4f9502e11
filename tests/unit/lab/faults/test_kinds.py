"""The computations of the kinds, without a cluster: patches and their inverses, files and their originals."""

from pathlib import Path
from typing import Any, cast

import pytest
from hypothesis import given, settings
from hypothesis import strategies as some

from clusterspec.lab.faults import hosts
from clusterspec.lab.faults.kinds import files, kubernetes, patches
from clusterspec.lab.faults.kinds.together import Together
from tests.unit.lab.faults.made import Recording, target

VALUES = some.recursive(
    some.integers() | some.text(max_size=3) | some.booleans(),
    lambda inner: (
        some.lists(inner, max_size=3) | some.dictionaries(some.sampled_from("abc"), inner, max_size=3)
    ),
    max_leaves=8,
)
OBJECTS = some.dictionaries(some.sampled_from("abc"), VALUES, max_size=3)
PATCHES = some.recursive(
    some.none() | some.integers() | some.lists(some.integers(), max_size=2),
    lambda inner: some.dictionaries(some.sampled_from("abc"), inner, max_size=3),
    max_leaves=6,
).filter(lambda each: isinstance(each, dict))

# A lab may use the same processors, so the time to generate examples says nothing.
FEW = settings(max_examples=60)


@FEW
@given(OBJECTS, PATCHES)
def test_inverse_patch_restores_the_original_object(
    found: dict[str, object], patch: dict[str, object]
) -> None:
    broken = patches.apply_patch(found, patch)
    restore = patches.invert_patch(found, patch)
    assert patches.is_patch_applied(patches.apply_patch(broken, restore), restore)
    if _has_no_empty(patch):
        assert _without_empty(patches.apply_patch(broken, restore)) == _without_empty(found)


def _has_no_empty(value: object) -> bool:
    return not isinstance(value, dict) or (bool(value) and all(map(_has_no_empty, value.values())))


def _without_empty(value: object) -> object:
    """A missing object is restored as an empty one, which means the same to Kubernetes."""
    if not isinstance(value, dict):
        return value
    kept = {key: _without_empty(each) for key, each in value.items()}
    return {key: each for key, each in kept.items() if each != {}}


@FEW
@given(OBJECTS, PATCHES)
def test_applied_patch_is_detected_as_applied(found: dict[str, object], patch: dict[str, object]) -> None:
    assert patches.is_patch_applied(patches.apply_patch(found, patch), patch)


def test_inverse_patch_restores_an_empty_label() -> None:
    node = {"metadata": {"labels": {"role": "", "zone": "lab"}}}
    patch = {"metadata": {"labels": {"role": None}}}
    assert patches.invert_patch(node, patch) == {"metadata": {"labels": {"role": ""}}}


@pytest.mark.parametrize(
    ("status", "settled"),
    [
        ({"replicas": 2, "updatedReplicas": 2, "readyReplicas": 2, "observedGeneration": 3}, True),
        ({"replicas": 2, "readyReplicas": 2, "observedGeneration": 3}, False),
        ({"replicas": 2, "updatedReplicas": 2, "readyReplicas": 2, "observedGeneration": 2}, False),
        ({"replicas": 2, "updatedReplicas": 2, "readyReplicas": 1, "observedGeneration": 3}, False),
        ({"replicas": 3, "updatedReplicas": 2, "readyReplicas": 2, "observedGeneration": 3}, False),
        ({}, False),
    ],
)
def test_workload_is_rolled_out_when_all_replicas_are_updated_and_ready(
    status: dict[str, int], *, settled: bool
) -> None:
    deployment = {"metadata": {"generation": 3}, "spec": {"replicas": 2, "template": {}}, "status": status}
    assert kubernetes.has_rolled_out(deployment) is settled


def test_object_without_pods_counts_as_rolled_out() -> None:
    assert kubernetes.has_rolled_out({"metadata": {"generation": 3}, "spec": {"addresses": []}})


def test_edited_file_is_restored_with_its_content_and_mode(tmp_path: Path) -> None:
    file = tmp_path / "kubelet.yaml"
    file.write_text("anonymous: false")
    file.chmod(0o600)
    files.edit_file(file, lambda text: text.replace("false", "true"))
    files.edit_file(file, lambda text: text.replace("false", "true"))
    assert (file.read_text(), file.stat().st_mode & 0o777, files.has_backup(file)) == (
        "anonymous: true",
        0o600,
        True,
    )
    files.restore(file)
    assert files.has_backup(file), "it is not forgotten before the program that reads it was started again"
    files.restore(file)
    files.delete_backup(file)
    assert (file.read_text(), file.stat().st_mode & 0o777) == ("anonymous: false", 0o600)
    assert [each.name for each in tmp_path.iterdir()] == ["kubelet.yaml"]


def test_restoring_a_file_without_a_backup_leaves_it_unchanged(tmp_path: Path) -> None:
    file = tmp_path / "kubelet.yaml"
    file.write_text("of another build")
    files.restore(file)
    assert file.read_text() == "of another build"


def test_interrupted_backup_copy_is_not_used_as_the_original(tmp_path: Path) -> None:
    file = tmp_path / "kubelet.yaml"
    file.write_text("whole")
    (tmp_path / "kubelet.yaml.part").write_text("wh")
    files.edit_file(file, lambda _text: "changed")
    files.restore(file)
    assert file.read_text() == "whole"


def test_combined_faults_are_reverted_in_reverse_order() -> None:
    log: list[str] = []
    parts = tuple(Recording(memo={"was": number}, done=log) for number in (1, 2))
    both = Together(cast("Any", parts))
    memo = both.before(target())
    both.inject(target(), memo)
    both.revert(target(), memo)
    assert log == ["before", "before", "break 1", "break 2", "mend 2", "mend 1"]
    assert both.reverted(target(), memo)


@pytest.mark.parametrize(
    ("words", "names"),
    [
        ("first worker", ("worker0",)),
        ("second worker", ("worker1",)),
        ("last control-plane node", ("controlplane2",)),
        ("every control-plane node", ("controlplane0", "controlplane1", "controlplane2")),
        ("every worker", ("worker0", "worker1")),
        ("third node", ("controlplane2",)),
        ("vps", ("vps",)),
    ],
)
def test_hosts_are_selected_by_role_and_position(words: str, names: tuple[str, ...]) -> None:
    assert hosts.select(target(), words) == names


@pytest.mark.parametrize("words", ["third worker", "some worker", "first", "every", ""])
def test_selector_that_matches_no_host_is_rejected(words: str) -> None:
    with pytest.raises(LookupError, match="has no host"):
        hosts.select(target(), words)


def test_single_host_selector_rejects_several_matches() -> None:
    with pytest.raises(LookupError, match="means 2 hosts"):
        hosts.select_one(target(), "every worker")
