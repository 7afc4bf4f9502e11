"""Recognizes the planned applications by their responses, and a Drive backup by its CronJob."""

import pytest

from clusterspec.core import paths
from clusterspec.lab.images import definitions
from clusterspec.probes import planned
from clusterspec.probes.workloads.products import Container, Running
from clusterspec.target.resources import drive

STAND_INS = paths.PACKAGE / "lab/variants/backlog/unavailable/images"


@pytest.mark.parametrize("stub", sorted(file.stem for file in STAND_INS.iterdir()))
def test_the_probe_can_reach_and_recognize_each_stub_of_the_lab(stub):
    """This shows only that the lab's scenarios can pass. It is no evidence about the real product."""
    image = next(image for image in definitions.load(variants=["backlog"]) if image.name == stub)
    container = Container("", f"example.org/a/{stub}:1")
    (product,) = filter(container.runs, planned.PORTS)
    (page,) = image.files
    requested_path, _marker = planned.PRODUCT_MARKERS[product]
    served_path = str(page.to).removeprefix("/var/www").removesuffix("index.html")
    served_port = int(image.entrypoint[-1])

    assert (served_port, served_path) == (planned.PORTS[product], requested_path)
    assert planned.identify_response(200, page.source.encode(), product).itself


@pytest.mark.parametrize(
    ("status", "body", "itself"),
    [
        (200, b'{\n  "status": "OK"\n}', True),
        (500, b'{"status": "Error"}', False),
        (200, b"<title>Radarr</title>", False),
        (302, b"", False),
    ],
)
def test_radarr_is_identified_only_by_a_successful_ping_response(status, body, itself):
    assert planned.identify_response(status, body, "Radarr").itself is itself


@pytest.mark.parametrize(("named", "port"), [(None, 7878), (80, 80)])
def test_port_forward_targets_the_container_of_the_product(named, port):
    containers = (Container("proxy", "oauth2-proxy:7", 4180), Container("app", "linuxserver/radarr:5", named))
    pod = Running("media", "radarr-0", (), graphics=False, volumes=frozenset(), containers=containers)
    loopback, found = planned.forward_to_product(None, pod, "Radarr")
    assert (loopback.pod, found) == ("radarr-0", port)


def _cron_job(image, words, volume):
    container = {"image": image, "args": words, "volumeMounts": [{"name": "a", "mountPath": "/a"}]}
    pod = {"containers": [container], "volumes": [{"name": "a", volume: {}}]}
    return {"spec": {"jobTemplate": {"spec": {"template": {"spec": pod}}}}}


@pytest.mark.parametrize(
    ("image", "words", "volume", "remote"),
    [
        ("rclone/rclone", ["copy", "-v", "gdrive:Photos", "/a"], "persistentVolumeClaim", "gdrive:Photos"),
        ("alpine", ['rclone sync "drive:" /a'], "nfs", "drive:"),
        ("rclone/rclone", ["sync", "/a", "drive:"], "persistentVolumeClaim", ""),
        ("rclone/rclone", ["sync", "drive:", "/a"], "emptyDir", ""),
        ("amazon/aws-cli", ["s3", "sync", "s3://drive", "/a"], "nfs", ""),
    ],
)
def test_a_drive_backup_is_recognized_only_if_rclone_copies_from_a_remote_to_a_volume(
    image, words, volume, remote
):
    assert drive.find_remote_folder(_cron_job(image, words, volume)) == remote
