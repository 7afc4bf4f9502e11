"""Read HTTP response bodies within limits, so that no server can exhaust the memory or the stack."""

import io
from dataclasses import dataclass, field
from typing import Any, Protocol, cast

import requests
import urllib3
from urllib3.exceptions import DecodeError, HTTPError, ProtocolError, ReadTimeoutError

from clusterspec.core.json_limits import JsonTooDeep, load_json
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure, TimedOut
lazy from clusterspec.core.jsonobjects import JsonObject
lazy from clusterspec.probes.network.time_limit import TimeLimitedVantage

_MIB = 2**20
MAX_BODY_BYTES = 16 * _MIB
"""The limit of a body that a shipped step reads from a website, after decompression."""
MAX_BULK_BYTES = 256 * _MIB
"""The default limit, which also fits downloads, metrics and image layers."""
_CHUNK_BYTES = 65_536
_COMPRESSIONS = frozenset({"br", "zstd", "compress", "x-compress", "dcb", "dcz"})
"""Content codings that urllib3 may be unable to decode. It returns such a body unchanged."""


class LimitExceeded(CannotObserve):
    """A check needs a part of a response that was not read."""

    def __init__(self, what: str = "the response", vantage: str = "this machine", because: str = "") -> None:
        super().__init__(what, vantage, because)

    def __str__(self) -> str:
        return f"cannot check {self.what}: {self.because}"


@dataclass(frozen=True, slots=True)
class Truncation:
    """Why a body was not read in full.

    `reason` is a clause that names the limit, and `start` is the part that was read, after decompression. `timeout`
    is the time limit in seconds, if that ended the reading.
    """

    reason: str
    start: bytes = field(default=b"", repr=False, compare=False)
    timeout: float = 0.0

    @property
    def is_too_large(self) -> bool:
        """Whether the size limit ended the reading, and `start` is readable."""
        return bool(self.start) and not self.timeout


class Response(Protocol):
    """The parts of `http.Response` that this module reads."""

    @property
    def status(self) -> int:
        """The HTTP status."""
        ...

    @property
    def body(self) -> bytes:
        """The content that was read."""
        ...

    @property
    def truncation(self) -> Truncation | None:
        """Why the body is incomplete; None if it is complete."""
        ...

    def json(self) -> Any:
        """Parse the body."""
        ...


def read_available(response: Response) -> bytes:
    """Return the body, or the part that was read. It can show that a text is present, but never that it is absent."""
    return response.truncation.start if response.truncation else response.body


def read_excerpt(response: Response, size: int = 65_536) -> str:
    """Return up to `size` bytes from the start of a body as text, even if the body was truncated."""
    return read_available(response)[:size].decode(errors="replace")


def fail_if_stalled[ResponseT: Response](reply: ResponseT | NetworkFailure) -> ResponseT | NetworkFailure:
    """Return a timeout for a body that did not arrive in time, for probes that test the network path."""
    if not isinstance(reply, NetworkFailure) and reply.truncation and reply.truncation.timeout:
        return TimedOut(reply.truncation.timeout, reply.status)
    return reply


def parse_json(body: str | bytes) -> Any:
    """Parse JSON. Raises ValueError if it is invalid, and LimitExceeded if it is nested too deeply."""
    try:
        return load_json(body)
    except JsonTooDeep as error:
        raise LimitExceeded(because=str(error)) from None


def read_json_object(response: Response) -> JsonObject | None:
    """Return the body if it is a JSON object, and None otherwise. Raises LimitExceeded."""
    try:
        document = response.json()
    except ValueError:
        return None
    return cast("JsonObject", document) if isinstance(document, dict) else None


def load_body(
    reply: requests.Response, max_bytes: int, time_limit: TimeLimitedVantage | None = None
) -> Truncation | None:
    """Read at most `max_bytes` into `reply.content`, and return why the body is incomplete, if it is.

    Raises the exceptions of `requests` for a broken body, and for a timeout unless `time_limit` is given.
    """
    body, reason, timeout = bytearray(), "", 0.0
    try:
        # Unlike `iter_content`, `read1` returns what has arrived, so a timeout loses none of it.
        while len(body) <= max_bytes and (chunk := reply.raw.read1(_CHUNK_BYTES, decode_content=True)):
            body += chunk
    except HTTPError as error:
        reply.close()
        if not (time_limit and (time_limit.expired or isinstance(error, ReadTimeoutError))):
            raise _convert_error(error) from error
        timeout = time_limit.seconds
    if len(body) > max_bytes:
        del body[max_bytes:]
        reply.close()
        reason = _describe_size_limit(max_bytes)
    elif time_limit and (timeout or time_limit.expired):  # a body without a length seems to end normally
        timeout = time_limit.seconds
        reason = f"its body did not end within the limit of {timeout:g} s"
    if body and (coding := _find_unsupported_coding(reply)):
        body.clear()
        reason = f"its body has the Content-Encoding {coding}, which cannot be decoded here; accept only gzip"
    content = bytes(body)
    # requests has no public way to supply the content, and would otherwise read the rest.
    vars(reply).update(_content=content, _content_consumed=True)
    return Truncation(reason, content, timeout) if reason else None


def limit_responses(pools: Any) -> None:
    """Make a urllib3 pool manager raise LimitExceeded for a body of more than `MAX_BULK_BYTES`."""
    urlopen = pools.urlopen

    def urlopen_with_limit(*request: Any, preload_content: bool = True, **options: Any) -> Any:
        reply = urlopen(*request, preload_content=False, **options)
        if not preload_content:
            return reply
        body = io.BytesIO()
        for chunk in reply.stream(_MIB, decode_content=reply.decode_content):
            if body.tell() + len(chunk) > MAX_BULK_BYTES:
                reply.close()
                reply.release_conn()
                raise LimitExceeded(because=_describe_size_limit(MAX_BULK_BYTES))
            body.write(chunk)
        reply.release_conn()
        # urllib3 has no public way to supply `data`.
        reply._body = body.getvalue()  # noqa: SLF001
        return reply

    pools.urlopen = urlopen_with_limit


def _describe_size_limit(max_bytes: int) -> str:
    return f"its body is larger than the limit of {max_bytes / _MIB:g} MiB"


def _find_unsupported_coding(reply: requests.Response) -> str:
    codings = {coding.strip() for coding in reply.headers.get("Content-Encoding", "").lower().split(",")}
    return min((codings & _COMPRESSIONS) - set(urllib3.HTTPResponse.CONTENT_DECODERS), default="")


def _convert_error(error: HTTPError) -> requests.RequestException:
    if isinstance(error, DecodeError):
        return requests.exceptions.ContentDecodingError(error)
    if isinstance(error, ProtocolError):
        return requests.exceptions.ChunkedEncodingError(error)
    return requests.ConnectionError(error)
