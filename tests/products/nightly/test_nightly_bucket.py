"""A night copies its report to a bucket of a real S3 server."""

import dataclasses
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast
from urllib.parse import urlsplit

import pytest
from minio import Minio

from clusterspec.nightly import bucket, channels
from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.reports import publish
from clusterspec.target.inventory import Bucket, Credential, Nightly, load
from tests.ports import free_port
from tests.products import built
from tests.products.conftest import await_page, running
from tests.unit.nightly.test_judgement import published

LAB = Path(__file__).parents[3] / "inventories/lab.toml"
IDENTITIES = [
    {
        "name": name,
        "credentials": [{"accessKey": name, "secretKey": "made-up-for-this-test"}],
        "actions": actions,
    }
    for name, actions in {"admin": ["Admin"], "nights": ["Read:reports", "Write:reports"]}.items()
]


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The address of SeaweedFS, which has the bucket `reports`."""
    folder = tmp_path_factory.mktemp("s3")
    names = [f"{part}.port{kind}" for part in ("s3", "master", "volume", "filer") for kind in ("", ".grpc")]
    ports = {name: free_port() for name in names}
    (folder / "s3.json").write_text(json.dumps({"identities": IDENTITIES}))
    argv = (
        *(built.programs("seaweedfs") / "weed", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1"),
        *(
            "-s3",
            "-s3.config=s3.json",
            "-s3.port.iceberg=0",
            "-master.volumeSizeLimitMB=16",
            "-volume.max=20",
        ),
        *("-master.telemetry=false", *(f"-{name}={port}" for name, port in ports.items())),
    )
    address = f"127.0.0.1:{ports['s3.port']}"
    with running(folder, *argv, environment={}):
        await_page(f"http://{address}/status")
        Minio(address, "admin", "made-up-for-this-test", secure=False).make_bucket("reports")
        yield f"http://{address}"


def order(out: Path, url: str, name: str = "reports") -> NightlyConfig:
    settings = Nightly(bucket=Bucket(url, name, "access", "secret"))
    named = {each: Credential(environment=each.upper()) for each in ("access", "secret")}
    inventory = dataclasses.replace(load(LAB), nightly=settings, credentials=named)
    return NightlyConfig(inventory, LAB, "conformance", out, out, cast("Any", None))


@pytest.fixture(autouse=True)
def keys(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ACCESS", "nights")
    monkeypatch.setenv("SECRET", "made-up-for-this-test")


def test_the_report_is_in_the_bucket(tmp_path: Path, url: str) -> None:
    run = published(tmp_path)
    made = order(tmp_path, url)
    assert channels.send_test_messages(made) == {"bucket": "works"}
    assert [*bucket.upload_reports(made, run)] == []
    reader = Minio(urlsplit(url).netloc, "nights", "made-up-for-this-test", secure=False)
    for name in publish.DOCUMENTS:
        for place in ("", f"runs/{run}/"):
            answer = reader.get_object("reports", f"{made.inventory.cluster.name}/{place}{name}")
            assert answer.data == (tmp_path / place / name).read_bytes()
            answer.close()


def test_upload_errors_are_reported(tmp_path: Path, url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    run = published(tmp_path)
    assert [*bucket.upload_reports(order(tmp_path, url, "none"), run)] == [
        "The bucket failed: the response is AccessDenied."
    ]
    monkeypatch.setenv("SECRET", "another")
    assert [*bucket.upload_reports(order(tmp_path, url), run)] == [
        "The bucket failed: the response is SignatureDoesNotMatch."
    ]
    monkeypatch.setattr(bucket, "RETRY_POLICY", 0)
    (problem,) = bucket.upload_reports(order(tmp_path, f"http://127.0.0.1:{free_port()}"), run)
    assert problem.startswith("The bucket failed: no response (")
