"""Uploads a nightly run's reports to an S3 bucket, using the same layout as the folder of saved runs."""

import mimetypes
import re
from collections.abc import Iterator, Mapping
from functools import partial
from io import BytesIO
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit
from xml.etree.ElementTree import ParseError

import urllib3
from minio import Minio
from minio.error import MinioException, S3Error
from requests.adapters import HTTPAdapter
from requests.utils import get_environ_proxies, select_proxy

from clusterspec.nightly.configuration import NightlyConfig
from clusterspec.nightly.delivery import (
    ATTEMPT_TIMEOUT,
    RETRY_POLICY,
    NotDelivered,
    convert_network_error,
    get_ca_bundle,
    run_with_deadline,
    try_channel,
)
from clusterspec.probes.web.bodies import LimitExceeded, limit_responses
from clusterspec.reports import publish
from clusterspec.reports.record import history, store
from clusterspec.target.inventory import Bucket

_WRONG_REGION_CODES = frozenset({"AuthorizationHeaderMalformed", "PermanentRedirect"})
_ERROR_CODE = re.compile(r"(?:[A-Z][a-z]{1,14}){1,8}")
"""Matches codes such as NoSuchBucket. Any other text of the server might repeat a credential."""


def upload_reports(config: NightlyConfig, run_id: str) -> Iterator[str]:
    """Upload a run's reports under the cluster's name. Yield an error message if that fails."""
    cluster, bucket = config.inventory.cluster.name, config.inventory.nightly.bucket
    if bucket is None:
        return
    folder = store.run_folder(config.out, run_id)
    # Skip missing reports: `publication.publish_reports` has already reported them.
    documents = {
        name: (folder / name).read_bytes() for name in publish.DOCUMENTS if (folder / name).is_file()
    }
    if config.schedule:  # only its latest report, because nothing deletes old ones
        prefixes = (f"schedules/{config.schedule}/",)
    else:
        prefixes = ("",) if _repeats_previous_run(config, run_id) else (f"runs/{run_id}/", "")
    objects = {
        f"{cluster}/{prefix}{name}": content for prefix in prefixes for name, content in documents.items()
    }
    yield from try_channel("bucket", lambda: _upload_objects(config, bucket, objects))


def _repeats_previous_run(config: NightlyConfig, run_id: str) -> bool:
    """Whether a run has no scenarios, or the previous one was on the same day and had the same verdicts and findings.

    Such a run gets no folder of its own, because nothing deletes old reports from the bucket.
    """
    target = config.inventory.cluster.name, config.file.stem
    match history.query_index(config.out, lambda index: index.runs(*target, limit=2)):
        case [latest, *_] if latest.id == run_id and not latest.verdicts:
            return True
        case [latest, previous] if latest.id == run_id:
            is_same_day = store.get_run_day(previous.id) == store.get_run_day(run_id)
            return is_same_day and (latest.verdicts, latest.findings) == (
                previous.verdicts,
                previous.findings,
            )
        case _:
            return False


def upload_test_object(config: NightlyConfig, bucket: Bucket) -> None:
    """Upload a test object. Raises ``NotDelivered`` or ``UserError``."""
    _upload_objects(
        config, bucket, {f"{config.inventory.cluster.name}/test.txt": b"A test of clusterspec.\n"}
    )


def _upload_objects(config: NightlyConfig, bucket: Bucket, objects: Mapping[str, bytes]) -> None:
    address = urlsplit(bucket.url)
    if address.path.strip("/") not in {"", bucket.name}:
        raise NotDelivered("nightly.bucket.url has a path; use only the S3 server's scheme, host and port")
    keys = [config.read_credential(name).reveal().strip() for name in (bucket.access_key, bucket.secret_key)]
    with _create_pool(bucket.url) as pool:
        limit_responses(pool)
        client = Minio(
            address.netloc, *keys, secure=address.scheme == "https", region=bucket.region, http_client=pool
        )
        for name, content in objects.items():
            run_with_deadline(partial(_put_object, client, bucket, name, content))


def _create_pool(url: str) -> urllib3.PoolManager:
    """Create a connection pool with the same CA bundle, proxy and retries as the other channels."""
    ca_bundle = get_ca_bundle()
    settings: dict[str, Any] = {
        "timeout": ATTEMPT_TIMEOUT,
        "retries": RETRY_POLICY,
        "ca_cert_dir" if Path(ca_bundle).is_dir() else "ca_certs": ca_bundle,
    }
    if proxy := select_proxy(url, get_environ_proxies(url)):
        return HTTPAdapter().proxy_manager_for(proxy if "://" in proxy else f"http://{proxy}", **settings)
    return urllib3.PoolManager(**settings)


def _put_object(client: Minio, bucket: Bucket, name: str, content: bytes) -> None:
    content_type = mimetypes.guess_type(name)[0] or "application/octet-stream"
    try:
        upload_result = client.put_object(
            bucket.name,
            name,
            BytesIO(content),
            len(content),
            content_type=content_type,
            num_parallel_uploads=1,  # further threads would not trust the private CAs
        )
    except S3Error as s3_error:
        hint = (
            f": the bucket may not be in region {bucket.region}"
            if s3_error.code in _WRONG_REGION_CODES
            else ""
        )
        code = s3_error.code if _ERROR_CODE.fullmatch(s3_error.code or "") else s3_error.response.status
        raise NotDelivered(f"the response is {code}{hint}") from None
    except MinioException, ParseError:
        raise NotDelivered("the server returned an error that is not in S3 format") from None
    except LimitExceeded as error:
        raise NotDelivered(f"the response is not from an S3 server: {error.because}") from None
    except urllib3.exceptions.HTTPError as error:
        raise convert_network_error(error) from None
    except ValueError:
        raise NotDelivered(f"the bucket name {bucket.name!r} or the object key is not valid in S3") from None
    if not upload_result.etag:
        raise NotDelivered("the response is not from an S3 server: it has no ETag")
