"""Copies the report of a night to a bucket of an S3 server, with the names that it has in the folder of saved runs."""

from __future__ import annotations

import mimetypes
import os
from collections.abc import Iterator, Mapping
from io import BytesIO
from urllib.parse import urlsplit

import certifi
import urllib3
from minio import Minio
from minio.error import MinioException, S3Error

from clusterspec.inventory import Bucket
from clusterspec.nightly.order import Order
from clusterspec.nightly.sending import AGAIN, SECONDS, NotDelivered, tried
from clusterspec.reports import publish, store


def copied(order: Order, run_id: str) -> Iterator[str]:
    """Copy the documents of a run, below the name of the cluster; yield why that failed."""
    cluster, bucket = order.inventory.cluster.name, order.inventory.nightly.bucket
    if bucket is None:
        return
    folder = store.run_folder(order.out, run_id)
    # One that is missing has been reported.
    found = {name: (folder / name).read_bytes() for name in publish.DOCUMENTS if (folder / name).is_file()}
    objects = {
        f"{cluster}/{place}{name}": content
        for place in (f"runs/{run_id}/", "")
        for name, content in found.items()
    }
    yield from tried("bucket", lambda: _write(order, bucket, objects))


def test(order: Order, bucket: Bucket) -> None:
    """Write an object that has no meaning. Raises ``NotDelivered`` or ``Problem``."""
    _write(order, bucket, {f"{order.inventory.cluster.name}/test.txt": b"A test of clusterspec.\n"})


def _write(order: Order, bucket: Bucket, objects: Mapping[str, bytes]) -> None:
    address = urlsplit(bucket.url)
    # The same authorities and patience as for the other channels.
    authorities = os.environ.get("REQUESTS_CA_BUNDLE") or certifi.where()
    pool = urllib3.PoolManager(timeout=SECONDS, retries=AGAIN, ca_certs=authorities)
    client = Minio(
        address.netloc,
        order.key(bucket.access_key).reveal(),
        order.key(bucket.secret_key).reveal(),
        secure=address.scheme == "https",
        region=bucket.region,
        http_client=pool,
    )
    for name, content in objects.items():
        kind = mimetypes.guess_type(name)[0] or "application/octet-stream"
        try:
            client.put_object(bucket.name, name, BytesIO(content), len(content), content_type=kind)
        except S3Error as refused:
            raise NotDelivered(f"the answer is {refused.code}") from None
        except (MinioException, urllib3.exceptions.HTTPError) as error:
            raise NotDelivered(f"no answer ({type(error).__name__})") from None
