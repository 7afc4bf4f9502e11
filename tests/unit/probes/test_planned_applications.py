"""What the scenarios about the planned applications read, and what they must not take for a good answer."""

import os
from pathlib import Path

import pytest

from clusterspec import paths
from clusterspec.probes import planned
from clusterspec.probes.network.egress import Egress, egress
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage
from clusterspec.probes.workloads.products import Container, Running
from clusterspec.provisioning.lab.images import definitions
from clusterspec.resources import drive
from clusterspec.resources.guests import Guests
from clusterspec.resources.run import Run

HERE = LocalVantage("here")
STAND_INS = paths.PACKAGE / "provisioning/lab/variants/backlog/unavailable/images"


def test_each_stand_in_has_the_path_the_port_and_the_answer_of_its_product():
    images = {image.name: image for image in definitions.load(variants=["backlog"])}
    for stem in (file.stem for file in STAND_INS.iterdir()):
        (name,) = (each for each in planned.PORTS if Container("", f"example.org/a/{stem}:1").runs(each))
        (file,) = images[stem].files
        assert str(file.to).removesuffix("index.html") == f"/var/www{planned.MARKS[name][0]}"
        assert images[stem].entrypoint[-1] == str(planned.PORTS[name])
        assert planned.answered(200, file.source.encode(), name).itself


@pytest.mark.parametrize(
    ("status", "body", "itself"),
    [
        (200, b'{\n  "status": "OK"\n}', True),
        (500, b'{"status": "Error"}', False),
        (200, b"<title>Radarr</title>", False),
        (302, b"", False),
    ],
)
def test_radarr_is_healthy_only_by_its_ping(status, body, itself):
    assert planned.answered(status, body, "Radarr").itself is itself


@pytest.mark.parametrize(("named", "port"), [(None, 7878), (80, 80)])
def test_a_product_is_asked_at_the_port_of_its_own_container(named, port):
    containers = (Container("proxy", "oauth2-proxy:7", 4180), Container("app", "linuxserver/radarr:5", named))
    pod = Running("media", "radarr-0", (), graphics=False, volumes=frozenset(), containers=containers)
    loopback, found = planned.inside(None, pod, "Radarr")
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
def test_a_backup_of_a_drive_copies_from_a_remote_to_a_volume(image, words, volume, remote):
    assert drive.source(_cron_job(image, words, volume)) == remote


@pytest.fixture
def programs(tmp_path, monkeypatch):
    """Puts scripts before the machine's programs."""
    monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")

    def put(**scripts):
        for name, script in scripts.items():
            (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
            (tmp_path / name).chmod(0o755)

    return put


def test_a_resolved_name_is_a_leak_and_the_name_of_the_server_is_none(programs):
    programs(wget="exit 1", nslookup="echo 'Server: 10.0.0.1'; echo \"Name: $2\"")
    assert egress(HERE, "http://127.0.0.1/", "a.example") == Egress(request=False, lookup=True)
    programs(wget="exit 0", nslookup="echo 'Server: 10.0.0.1'")
    assert egress(HERE, "http://127.0.0.1/", "a.example") == Egress(request=True, lookup=False)


def test_a_tunnel_that_is_up_again_proves_nothing(programs):
    programs(wget="exit 0", nslookup="exit 1", cat="echo 0x1091")
    with pytest.raises(CannotObserve, match="tun0 was brought up again"):
        egress(HERE, "http://127.0.0.1/", "a.example", without="tun0")


def test_the_next_run_ends_the_program_of_a_killed_one(tmp_path, monkeypatch):
    monkeypatch.setattr("clusterspec.resources.guests._FOLDERS", str(tmp_path))
    guest = Guests(HERE, Run("a-0000aa")).make("sleep")
    guest.start("600")
    guest.must_run()
    assert list(Guests(HERE, Run("a-0000bb", is_over=lambda _: False)).sweep()) == []
    process = Path("/proc", guest.read("pid").strip(), "cwd")
    assert list(Guests(HERE, Run("a-0000bb", is_over=lambda _: True)).sweep()) == [guest.name]
    assert not process.exists()
    assert list(tmp_path.iterdir()) == []


def test_a_program_that_the_machine_lacks_is_named(tmp_path, monkeypatch):
    monkeypatch.setattr("clusterspec.resources.guests._FOLDERS", str(tmp_path))
    with pytest.raises(CannotObserve, match=r"no-such-program.*not installed"):
        Guests(HERE, Run("a-0000aa")).make("no-such-program")
