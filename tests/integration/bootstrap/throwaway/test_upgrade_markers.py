"""Markers on the volumes of an upgrade. The real script runs on folders that stand for the mounts."""

import shutil
import subprocess

import pytest

from clusterspec.bootstrap.throwaway.verdicts.containers import Container
from clusterspec.core.findings.ref import Ref
from clusterspec.target.inventory.problem import UserError
from clusterspec.verify.upgrade import markers
from tests.unit.bootstrap.throwaway.scripted import CREATING, pod, running

WEB = Ref("Deployment", "shop", "web")
# Inside a container, the script reads the open files of all processes. Here, only those of the one that it gets.
SCRIPT = markers.SCRIPT.replace('"$id" /proc/[0-9]*/cgroup', '"$id" /proc/$$/cgroup')


class Node:
    """Each PVC is a folder, and a mount is a link to it."""

    def __init__(self, folder):
        self.folder, self.open_files, self.error = folder, [], None
        self.markers = markers.Markers(self._run_script)

    def start(self, pvc="data", sub_path="", *, opens="db", state=None, **mount):
        """Start a container that has a file open, which it creates if necessary."""
        source, path = self.folder / pvc / sub_path, self.folder / "mount"
        (source / opens).parent.mkdir(parents=True, exist_ok=True)
        (source / opens).open("a").close()
        path.unlink(missing_ok=True)
        path.symlink_to(source)
        self.open_files = [path / opens]
        volumes = [{"name": "v", "persistentVolumeClaim": {"claimName": pvc}}]
        mounts = [{"name": "v", "mountPath": str(path), "subPath": sub_path, **mount}]
        item = pod(state or running(10**9), pod_spec={"volumes": volumes}, volumeMounts=mounts)
        return Container(item, item["status"]["containerStatuses"][0])

    def check(self, *containers):
        findings = self.markers.check(containers, [WEB], ())
        return [
            (finding.reason, finding.level, finding.message.replace(str(self.folder), ""))
            for finding in findings
        ]

    def _run_script(self, _container, arguments):
        if self.error:
            raise self.error
        (file,) = self.open_files
        command = ["sh", "-c", f'exec 3<"$0"; {SCRIPT}', file, "", *arguments]
        output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        return output.replace(f" {file.resolve()}\n", f" {file}\n")


@pytest.fixture
def node(tmp_path):
    started = Node(tmp_path)
    started.markers.write([started.start()])
    assert len(started.markers.written) == 1
    return started


def test_same_volume_keeps_its_marker(node):
    assert node.check(node.start()) == []
    assert node.markers.kept == node.markers.written


@pytest.mark.parametrize(
    ("mount", "successor"),
    [(("other",), "shop/other at /mount"), (("data", "db-files"), "shop/data (subPath db-files) at /mount")],
)
def test_other_pvc_or_sub_path_loses_the_marker(node, mount, successor):
    ((reason, level, message),) = node.check(node.start(*mount))
    assert (reason, level) == ("MarkerLost", "problem")
    assert f"now mounts PersistentVolumeClaim {successor}, which lacks the marker file" in message


def test_data_that_is_copied_to_a_new_pvc_keeps_the_marker(node):
    shutil.copytree(node.folder / "data", node.folder / "other")
    assert node.check(node.start("other")) == []


def test_wiped_volume_is_a_problem(node):
    shutil.rmtree(node.folder / "data")
    ((_, level, message),) = node.check(node.start(opens="new"))
    assert (level, message.endswith("the marker file and its 1 other file are gone")) == ("problem", True)


def test_deleted_marker_beside_unchanged_data_is_only_a_warning(node):
    (node.folder / "data" / node.markers.written[0].name).unlink()
    assert [finding[:2] for finding in node.check(node.start())] == [("MarkerLost", "warning")]


def test_new_namesake_of_an_open_file_shows_abandoned_data(node):
    ((reason, level, message),) = node.check(node.start(opens="17/db"))
    assert (reason, level) == ("DataAbandoned", "problem")
    assert message.startswith("the new version has created /mount/17/db, and does not use db on ")


def test_file_that_is_moved_is_not_abandoned(node):
    (node.folder / "data/17").mkdir()
    (node.folder / "data/db").rename(node.folder / "data/17/db")
    assert node.check(node.start(opens="17/db")) == []


def test_container_that_does_not_start_leaves_the_volume_unchecked(node):
    assert node.check(node.start(state=CREATING)) == []
    assert [*node.markers.unchecked.values()] == ["no running container showed it after the upgrade"]


def test_image_without_a_shell_leaves_the_volume_unchecked(node):
    node.error = UserError("sh was not found", "")
    assert node.check(node.start()) == []
    assert ([*node.markers.unchecked.values()], node.markers.kept) == (["sh was not found"], [])


def test_read_only_mount_gets_no_marker(tmp_path):
    node = Node(tmp_path)
    node.markers.write([node.start(readOnly=True)])
    assert not [*tmp_path.rglob(f"{markers.PREFIX}*")]
