"""Uploads a nightly run's reports to an S3 bucket, using the same layout as the folder of saved runs."""

import mimetypes
import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping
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
from clusterspec.reports.pages import links, short_page
from clusterspec.reports.record import history, store
from clusterspec.reports.record.past import PastRun
from clusterspec.target.inventory import Bucket

_WRONG_REGION_CODES = frozenset({"AuthorizationHeaderMalformed", "PermanentRedirect"})
_ERROR_CODE = re.compile(r"(?:[A-Z][a-z]{1,14}){1,8}")
"""Matches codes such as NoSuchBucket. Any other text of the server might repeat a credential."""


def upload_reports(config: NightlyConfig, run_id: str, *, with_runs: bool = True) -> Iterator[str]:
    """Upload a run's reports under the cluster's name. Yield an error message if that fails.

    Without `with_runs`, only the documents at the top are uploaded.
    """
    cluster, bucket = config.inventory.cluster.name, config.inventory.nightly.bucket
    if bucket is None:
        return
    location = f"{store.SCHEDULES}/{config.schedule}" if config.schedule else "."
    objects = dict(_read_run_files(config.out, run_id, location)) if with_runs else {}
    objects |= _read_top_documents(config.out, run_id, location, publish.DOCUMENTS)
    main = store.get_main_folder(config.out)
    if with_runs and main != config.out and (newest := store.find_newest(main)):
        ended = store.get_mtime(store.run_folder(config.out, run_id) / store.RUN_FILE)
        updated = [name for name in publish.STATE_DOCUMENTS if store.get_mtime(main / name) >= ended]
        objects |= _read_top_documents(main, newest.name, ".", updated)
    objects = {posixpath.normpath(f"{cluster}/{name}"): content for name, content in objects.items()}
    yield from try_channel("bucket", lambda: _upload_objects(config, bucket, objects))


def _read_run_files(out: Path, run_id: str, location: str) -> Iterator[tuple[str, bytes]]:
    """Yield the path and content of a run's own files.

    Nothing deletes old reports from the bucket. A run that repeats the previous one therefore gets only a short page,
    and its other files are kept at the top until the next run replaces them.
    """
    folder = store.run_folder(out, run_id)
    latest, previous = _find_with_previous(out, run_id)
    if latest is None:
        return
    is_repeated = _is_repeated(latest, previous)
    for name in publish.list_linked_files(folder):
        if not is_repeated:
            yield f"{location}/runs/{run_id}/{name}", (folder / name).read_bytes()
        elif name not in publish.DOCUMENTS:
            yield f"{location}/{name}", (folder / name).read_bytes()
    if is_repeated:
        page = short_page.render(latest, has_results=False).encode("utf-8", "backslashreplace")
        yield f"{location}/runs/{run_id}/{publish.PAGE}", page


def _read_top_documents(out: Path, run_id: str, location: str, names: Iterable[str]) -> dict[str, bytes]:
    """Return the documents at the top of `out` by path. `publication.publish_reports` has reported missing ones."""
    own_folder = posixpath.normpath(f"{location}/runs/{run_id}")
    is_repeated = _is_repeated(*_find_with_previous(out, run_id))

    def rename(path: str) -> str:
        is_at_top = is_repeated and path.startswith(f"{own_folder}/") and not path.endswith(publish.PAGE)
        return f"{location}{path.removeprefix(own_folder)}" if is_at_top else path

    documents = {name: (out / name).read_bytes() for name in names if (out / name).is_file()}
    return {
        f"{location}/{name}": links.relocate(content, location, location, rename)
        if name.endswith(".html")
        else content
        for name, content in documents.items()
    }


def _find_with_previous(out: Path, run_id: str) -> tuple[PastRun | None, PastRun | None]:
    """Return a run, if it has results, and the run of the same inventory before it."""
    runs = [run for run in history.list_runs(out) if run.id <= run_id and run.verdicts]
    if not runs or runs[0].id != run_id:
        return None, None
    return runs[0], next(
        (run for run in runs[1:] if (run.cluster, run.target) == (runs[0].cluster, runs[0].target)), None
    )


def _is_repeated(run: PastRun | None, previous: PastRun | None) -> bool:
    """Whether the previous run was on the same day, and had the same verdicts and findings."""
    if not (run and previous) or store.get_run_day(previous.id) != store.get_run_day(run.id):
        return False
    return (run.verdict, run.verdicts, run.findings) == (
        previous.verdict,
        previous.verdicts,
        previous.findings,
    )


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
