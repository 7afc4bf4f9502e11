"""Steps that check that Syncthing receives a file from another device and keeps it when its pod is replaced."""

import secrets
from dataclasses import dataclass
from typing import Protocol

from pytest_bdd import scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import DATA_NOT_STORED, FILE_LOST
from clusterspec.journeys.wiring import KillPod, Wait
from clusterspec.probes.workloads.products import Running

scenarios("planned/syncthing.feature")


class Laptop(Protocol):
    """A Syncthing instance that the scenario starts to simulate a laptop."""

    def text(self) -> str:
        """Return the content of the test file on this laptop, or "" if the file has not arrived."""
        ...

    def leave(self) -> None:
        """Stop this Syncthing instance."""
        ...


class Folders(Protocol):
    """Creates folders that the cluster's Syncthing shares."""

    def make(self) -> str:
        """Return the name of a new test folder."""
        ...

    def join(self, folder: str, text: str = ...) -> Laptop:
        """Start a simulated laptop that shares the folder. If `text` is given, write it to the test file."""
        ...

    def state(self, folder: str) -> str:
        """Return why the test file has not reached the cluster yet, or "" if it has."""
        ...


@dataclass(frozen=True, slots=True)
class SharedFolder:
    """A shared folder's name, the content of its test file, and the laptop that wrote the file."""

    folder: str
    text: str
    laptop: Laptop


def _get_syncthing_ref(running: tuple[Running, ...]) -> Ref:
    """Return a reference to the application instead of its pod, because the scenario replaces the pod."""
    return Ref("Application", running[0].namespace, "Syncthing")


@when("a laptop on the internet shares a folder with a file", target_fixture="shared_folder")
def laptop_shares(shared_folders: Folders) -> SharedFolder:
    folder, text = shared_folders.make(), secrets.token_hex(16)
    return SharedFolder(folder, text, shared_folders.join(folder, text))


@then("Syncthing has the file in time")
def has_file(
    eventually: Wait, running: tuple[Running, ...], shared_folders: Folders, shared_folder: SharedFolder
) -> None:
    with blaming(DATA_NOT_STORED, _get_syncthing_ref(running)):
        eventually(
            lambda: shared_folders.state(shared_folder.folder),
            lambda sync_problem: not sync_problem,
            expected="Syncthing has received the test file from the simulated laptop",
            timeouts="pod_ready",
        )


@when("the laptop is switched off, and Syncthing's pod is killed")
def pod_is_killed(kill_pod: KillPod, running: tuple[Running, ...], shared_folder: SharedFolder) -> None:
    shared_folder.laptop.leave()
    for pod in running:
        kill_pod(pod.namespace, pod.name)


@then("Syncthing's new pod has the shared folder in time")
def knows_folder(
    eventually: Wait, running: tuple[Running, ...], shared_folders: Folders, shared_folder: SharedFolder
) -> None:
    with blaming(FILE_LOST, _get_syncthing_ref(running)):
        eventually(
            lambda: shared_folders.state(shared_folder.folder),
            lambda sync_problem: not sync_problem,
            expected="the replacement Syncthing pod has the test file",
            timeouts="volume_mounted",
        )


@then("another laptop gets the file from it in time")
def another_gets_it(
    eventually: Wait, running: tuple[Running, ...], shared_folders: Folders, shared_folder: SharedFolder
) -> None:
    second_laptop = shared_folders.join(shared_folder.folder)
    with blaming(FILE_LOST, _get_syncthing_ref(running)):
        eventually(
            second_laptop.text,
            lambda text: text == shared_folder.text,
            expected="a second simulated laptop has received the test file",
            timeouts="pod_ready",
        )
