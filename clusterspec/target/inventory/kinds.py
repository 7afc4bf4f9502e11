"""The types of the values in an inventory, as annotations for pydantic.

Each description completes "allowed: …" in an error, and is part of the reference and of the schema.
"""

import os
import re
import uuid
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from ipaddress import IPv4Address, IPv4Network
from pathlib import Path
from typing import Annotated, cast
from urllib.parse import urlsplit

from pydantic import (
    AfterValidator,
    BeforeValidator,
    Field,
    PlainSerializer,
    PlainValidator,
    ValidationInfo,
)
from pydantic_core import PydanticCustomError
lazy import jmespath

from clusterspec.core import durations
from clusterspec.core.kube import node_selectors

_LABEL = r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"
_MAX_DOMAIN_LENGTH = 253  # RFC 1035, without the root's dot
_MONTH_SECONDS = 31 * 86400
_DECADE_SECONDS = 3653 * 86400


@dataclass(frozen=True, slots=True)
class AddressRange:
    """Consecutive IPv4 addresses, both ends included; `str` gives the original text: a network or "first-last"."""

    first: IPv4Address
    last: IPv4Address
    written: str

    def __contains__(self, address: IPv4Address) -> bool:
        return self.first <= address <= self.last

    def __str__(self) -> str:
        return self.written

    def overlaps(self, other: AddressRange) -> bool:
        """Whether the two ranges share an address."""
        return self.first <= other.last and other.first <= self.last

    def within(self, network: IPv4Network) -> bool:
        """Whether every address belongs to the network."""
        return self.first in network and self.last in network


def _make_error(*, found: str = "", allowed: str = "") -> PydanticCustomError:
    """Build a validation error with a custom description of the actual or the allowed value."""
    return PydanticCustomError("wrong", "not allowed", {"found": found, "allowed": allowed})


def _require_text(raw: object) -> str:
    if not isinstance(raw, str) or not raw.strip():
        raise ValueError
    return raw


def _parse_date(raw: object) -> date:
    """Parse a date. Reject numbers, which pydantic would read as Unix timestamps."""
    return raw if isinstance(raw, date) else date.fromisoformat(_require_text(raw))


def _parse_network(raw: object) -> IPv4Network:
    text = _require_text(raw)
    if "/" not in text:
        raise ValueError
    network = IPv4Network(text, strict=False)
    if text != str(network):
        raise _make_error(allowed=f'the network itself, without host bits: "{network}"')
    return network


def _parse_range(raw: object) -> AddressRange:
    first, dash, last = _require_text(raw).partition("-")
    if not dash and "/" not in first:
        raise _make_error(allowed=f'a network or a range; for this one address: "{IPv4Address(first)}/32"')
    if not dash:
        network = _parse_network(raw)
        return AddressRange(network[0], network[-1], str(network))
    address_range = AddressRange(IPv4Address(first.strip()), IPv4Address(last.strip()), _require_text(raw))
    if address_range.first > address_range.last:
        raise _make_error(allowed=f'the lower address first: "{address_range.last}-{address_range.first}"')
    return address_range


def _validate_url(text: str, schemes: tuple[str, ...] = ("https",)) -> str:
    parts = urlsplit(text)
    # `user@` in a URL usually precedes a password.
    if parts.scheme not in schemes or not parts.hostname or parts.port == 0 or "@" in parts.netloc:
        raise ValueError
    return text.replace(parts.netloc, parts.netloc.lower(), 1)


def _validate_secret_host(text: str) -> str:
    _validate_url(text if "//" in text else f"https://{text}", ("http", "https"))
    return text


def _validate_jmespath(text: str) -> str:
    jmespath.compile(text)  # its errors are ValueErrors
    return text


def _validate_regex(text: str) -> str:
    try:
        re.compile(text)
    except re.PatternError:
        raise ValueError from None
    return text


def _validate_uuid(text: str) -> str:
    parsed = str(uuid.UUID(text))
    if parsed != text:
        raise _make_error(allowed=f'the canonical form: "{parsed}"')
    return text


def _parse_seconds(raw: object) -> float:
    """Parse a Go-style duration to seconds. Also accept days and weeks, as Prometheus does."""
    if (seconds := durations.parse(_require_text(raw).strip())) is None:
        raise ValueError
    return seconds


def _parse_duration(raw: object) -> float:
    if (seconds := _parse_seconds(raw)) > _MONTH_SECONDS:
        raise _make_error(allowed='at most a month, "744h"')
    return seconds


def _parse_long_duration(raw: object) -> float:
    if (seconds := _parse_seconds(raw)) > _DECADE_SECONDS:
        raise _make_error(allowed='at most ten years, "3653d"')
    return seconds


def _normalize_domain(name: str) -> str:
    """Lowercase a DNS name and remove its trailing dot."""
    if len(name := name.removesuffix(".")) > _MAX_DOMAIN_LENGTH:
        raise ValueError
    return name.lower()


def _require_positive(seconds: float) -> float:
    if not seconds:
        raise ValueError
    return seconds


def _emit_duration(seconds: float) -> str:
    # Use Decimal, because repr() of a small float has an exponent, which is invalid in a duration.
    return f"{Decimal(repr(seconds)).normalize():f}s"


@dataclass(frozen=True, slots=True)
class Origin:
    """The validation context.

    Relative paths are resolved against `folder`. If `destroyed` is true, referenced files may be missing, as the
    kubeconfig is after a cluster teardown.
    """

    folder: Path
    destroyed: bool = False


def _resolve_path(
    path: Path, info: ValidationInfo, is_valid: Callable[[Path], bool], expected_kind: str
) -> Path:
    try:
        path = cast("Origin", info.context).folder / path.expanduser()
        if is_valid(path):
            return path
        with suppress(FileNotFoundError, NotADirectoryError):
            path.stat()  # is_file and is_dir hide why a path is unusable
        description = f'"{path}", which is not a {expected_kind}'
    except (OSError, RuntimeError, ValueError) as error:  # too long, unknown ~user, or NUL byte
        description = f"a path that cannot be used ({getattr(error, 'strerror', None) or error})"
    raise _make_error(found=description)


def _resolve_file(path: Path, info: ValidationInfo) -> Path:
    def is_acceptable(path: Path) -> bool:
        return cast("Origin", info.context).destroyed or (path.is_file() and os.access(path, os.R_OK))

    return _resolve_path(path, info, is_acceptable, "readable file")


def _resolve_roadmap(raw: object, info: ValidationInfo) -> str | Path:
    text = _require_text(raw)
    return text if text == "platform" else _resolve_file(Path(text), info)


def _resolve_folder(path: Path, info: ValidationInfo) -> Path:
    return _resolve_path(path, info, Path.is_dir, "folder")


def _resolve_command(words: tuple[str, ...], info: ValidationInfo) -> tuple[str, ...]:
    """Make path arguments absolute, because the command runs without a shell and in any directory."""
    if not words:
        raise ValueError
    folder = cast("Origin", info.context).folder
    return tuple(
        str(folder / Path(word).expanduser()) if word.startswith(("./", "../", "~/")) else word
        for word in words
    )


_DURATION_VALIDATOR = PlainValidator(_parse_duration, json_schema_input_type=str)
_DURATION_SERIALIZER = PlainSerializer(_emit_duration)
_PATH_HELP_PREFIX = "a path, relative to the inventory's folder, of a"

Text = Annotated[str, Field(strict=True, pattern=r"\S", description="a string that is not empty")]
Flag = Annotated[bool, Field(strict=True, description="true or false")]
Count = Annotated[int, Field(strict=True, ge=1, le=1000, description="a whole number from 1 to 1000")]
Port = Annotated[int, Field(strict=True, ge=1, le=65535, description="a port, from 1 to 65535")]
_LABEL_HELP = "a lower-case name of letters, digits and hyphens"
Label = Annotated[str, Field(strict=True, pattern=f"^{_LABEL}$", description=_LABEL_HELP)]
_DOMAIN_HELP = 'a DNS name, for example "git.example.org"'
_MIXED_CASE_LABEL = _LABEL.replace("a-z", "A-Za-z")
_DOMAIN_PATTERN = rf"^{_MIXED_CASE_LABEL}(\.{_MIXED_CASE_LABEL})*\.?$"
Domain = Annotated[
    str,
    Field(strict=True, pattern=_DOMAIN_PATTERN, max_length=_MAX_DOMAIN_LENGTH + 1, description=_DOMAIN_HELP),
    AfterValidator(_normalize_domain),
]
_USER_HELP = 'the name of a user, for example "first.last"'
User = Annotated[str, Field(strict=True, pattern=r"^[A-Za-z0-9_][A-Za-z0-9._-]*$", description=_USER_HELP)]
_NAMESPACED_HELP = 'a namespace and a name in it, for example "kube-system/etcd-snapshot"'
NamespacedName = Annotated[
    str, Field(strict=True, pattern=f"^{_LABEL}/{_LABEL}$", description=_NAMESPACED_HELP)
]
_URL_PATH_HELP = 'a path that begins with "/", without a query'
UrlPath = Annotated[str, Field(strict=True, pattern=r"^/[^\s?#]*$", description=_URL_PATH_HELP)]
RequestPath = Annotated[
    str, Field(strict=True, pattern=r"^/[^\s#]*$", description='a path that begins with "/"')
]
Header = Annotated[
    str, Field(strict=True, pattern=r"^[A-Za-z0-9_-]+: [ -~]+$", description='a header, as "Name: value"')
]
DenialStatus = Annotated[
    int, Field(strict=True, ge=300, le=499, description="an HTTP status from 300 to 499")
]
JmesPath = Annotated[Text, AfterValidator(_validate_jmespath), Field(description="a JMESPath expression")]
Regex = Annotated[Text, AfterValidator(_validate_regex), Field(description="a regular expression")]
_VERSION = r"^v\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$"
_VERSION_HELP = 'a Kubernetes version, for example "v1.36.3"'
Version = Annotated[str, Field(strict=True, pattern=_VERSION, description=_VERSION_HELP)]
_OBJECT_HELP = 'a kind and a name, for example "Deployment shop/wiki" or "Node worker-1"'
ObjectName = Annotated[str, Field(strict=True, pattern=r"^\S+ +\S", description=_OBJECT_HELP)]
Word = Annotated[
    str, Field(strict=True, pattern=r"^\S+$", description='one word, for example "CrashLoopBackOff"')
]
_NODE_SELECTOR_HELP = (
    'a name such as "laptop-*", "label:KEY", "label:KEY=VALUE", "taint:KEY" or "taint:KEY=VALUE"'
)
NodeSelector = Annotated[
    str, Field(strict=True, description=_NODE_SELECTOR_HELP), AfterValidator(node_selectors.validate)
]
Day = Annotated[date, BeforeValidator(_parse_date), Field(description="a date, for example 2030-06-30")]
Address = Annotated[
    IPv4Address, BeforeValidator(_require_text), Field(description='an IPv4 address, for example "10.0.1.1"')
]
Network = Annotated[
    IPv4Network,
    BeforeValidator(_parse_network),
    Field(description='an IPv4 network, for example "10.0.0.0/16"'),
]
Range = Annotated[
    AddressRange,
    PlainValidator(_parse_range, json_schema_input_type=str),
    PlainSerializer(str),
    Field(description='an IPv4 network or range: "10.0.3.2/32" or "10.0.3.4-10.0.3.20"'),
]
_DURATION_HELP = 'a duration above zero, such as "500ms", "30s", "2m" or "1h"'
Duration = Annotated[
    float,
    _DURATION_VALIDATOR,
    AfterValidator(_require_positive),
    _DURATION_SERIALIZER,
    Field(description=_DURATION_HELP),
]
_LONG_DURATION_HELP = 'a duration above zero, such as "26h", "7d" or "2w"'
LongDuration = Annotated[
    float,
    PlainValidator(_parse_long_duration, json_schema_input_type=str),
    AfterValidator(_require_positive),
    _DURATION_SERIALIZER,
    Field(description=_LONG_DURATION_HELP),
]
DurationOrNone = Annotated[
    float,
    _DURATION_VALIDATOR,
    _DURATION_SERIALIZER,
    Field(description='a duration such as "0s", "500ms" or "30s"'),
]
Url = Annotated[
    Text, AfterValidator(_validate_url), Field(description='an "https://" URL without a user name')
]
WebUrl = Annotated[
    Text,
    AfterValidator(lambda text: _validate_url(text, ("http", "https"))),
    Field(description='an "http://" or "https://" URL without a user name'),
]
SecretHost = Annotated[
    str,
    Field(
        strict=True,
        pattern=r"^(https?://)?([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:]+\])(:[0-9]+)?/?$",
        description='"HOST" or "HOST:PORT" for HTTPS, or "http://HOST" to allow plain HTTP too',
    ),
    AfterValidator(_validate_secret_host),
]
_UUID_HELP = "a UUID, as `kubectl get namespace kube-system` shows it"
Uuid = Annotated[Text, AfterValidator(_validate_uuid), Field(description=_UUID_HELP)]
File = Annotated[
    Path,
    BeforeValidator(_require_text),
    AfterValidator(_resolve_file),
    Field(description=f"{_PATH_HELP_PREFIX} file that can be read"),
]
Roadmap = Annotated[
    str | Path,
    PlainValidator(_resolve_roadmap, json_schema_input_type=str),
    PlainSerializer(str, when_used="json"),
    Field(description=f'"platform", or {_PATH_HELP_PREFIX} roadmap'),
]
Command = Annotated[
    tuple[Text, ...],
    AfterValidator(_resolve_command),
    Field(description='a program and its arguments; "./…" and "../…" start at the inventory\'s folder'),
]
Folder = Annotated[
    Path,
    BeforeValidator(_require_text),
    AfterValidator(_resolve_folder),
    Field(description=f"{_PATH_HELP_PREFIX} folder"),
]
