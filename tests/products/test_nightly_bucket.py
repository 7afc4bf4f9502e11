"""A night copies its report to a bucket of a real S3 server."""

from __future__ import annotations

import dataclasses
import socket
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast
from urllib.parse import urlsplit

import pytest
from minio import Minio

from clusterspec.inventory import Bucket, Credential, Nightly, load
from clusterspec.nightly import bucket, reporting
from clusterspec.nightly.order import Order
from clusterspec.probes.waiting import Patience, eventually
from clusterspec.reports import publish
from tests.products import built
from tests.products.conftest import free_port, running
from tests.unit.nightly.test_judgement import published

LAB = Path(__file__).parents[2] / "inventories/lab.toml"
S3PROXY = "org.gaul:s3proxy:3.0.0"
FILES = "315af1ec8aa5e5df112c6a1601897306c276fd42530266e06e88e162687160bf"
SETTINGS = """
s3proxy.endpoint=http://127.0.0.1:{port}
s3proxy.authorization=aws-v2-or-v4
s3proxy.identity=nights
s3proxy.credential=made-up-for-this-test
jclouds.provider=filesystem
jclouds.filesystem.basedir={folder}
"""


@pytest.fixture(scope="module")
def url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The address of S3Proxy, which has the bucket `reports`."""
    folder, port = tmp_path_factory.mktemp("s3"), free_port()
    (folder / "buckets/reports").mkdir(parents=True)
    (folder / "settings").write_text(SETTINGS.format(port=port, folder=folder / "buckets"))
    classes = f"{built.java(S3PROXY, FILES)}/*"
    argv = ("/usr/bin/java", "-cp", classes, "org.gaul.s3proxy.Main", "--properties", folder / "settings")
    with running(folder, *argv, environment={}):
        eventually(
            lambda: _listens(port),
            bool,
            expected="S3Proxy listens",
            patience=Patience(within=300.0, every=0.5),
        )
        yield f"http://127.0.0.1:{port}"


def _listens(port: int) -> bool:
    with socket.socket() as sock:
        return sock.connect_ex(("127.0.0.1", port)) == 0


def order(out: Path, url: str, name: str = "reports") -> Order:
    settings = Nightly(bucket=Bucket(url, name, "access", "secret"))
    named = {each: Credential(environment=each.upper()) for each in ("access", "secret")}
    inventory = dataclasses.replace(load(LAB), nightly=settings, credentials=named)
    return Order(inventory, LAB, "conformance", out, out, cast("Any", None))


@pytest.fixture(autouse=True)
def keys(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ACCESS", "nights")
    monkeypatch.setenv("SECRET", "made-up-for-this-test")


def test_the_report_is_in_the_bucket(tmp_path: Path, url: str) -> None:
    run = published(tmp_path)
    made = order(tmp_path, url)
    assert reporting.test(made) == {"bucket": "works"}
    assert [*bucket.copied(made, run)] == []
    reader = Minio(urlsplit(url).netloc, "nights", "made-up-for-this-test", secure=False)
    for name in publish.DOCUMENTS:
        for place in ("", f"runs/{run}/"):
            answer = reader.get_object("reports", f"{made.inventory.cluster.name}/{place}{name}")
            assert answer.data == (tmp_path / "runs" / run / name).read_bytes()
            answer.close()


def test_what_the_server_refuses_is_reported(
    tmp_path: Path, url: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = published(tmp_path)
    assert [*bucket.copied(order(tmp_path, url, "none"), run)] == [
        "The bucket failed: the answer is NoSuchBucket."
    ]
    monkeypatch.setenv("SECRET", "another")
    assert [*bucket.copied(order(tmp_path, url), run)] == [
        "The bucket failed: the answer is SignatureDoesNotMatch."
    ]
    monkeypatch.setattr(bucket, "AGAIN", 0)
    (problem,) = bucket.copied(order(tmp_path, f"http://127.0.0.1:{free_port()}"), run)
    assert problem.startswith("The bucket failed: no answer (")
