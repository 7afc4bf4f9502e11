"""Classify image pull errors by registry error code, HTTP status or Go error.

containerd, CRI-O and Docker wrap these in their own text, and may include only part of the response.
"""

import re
from dataclasses import dataclass

from clusterspec.check.health.fields import to_single_line
from clusterspec.check.health.references import messages


@dataclass(frozen=True, slots=True)
class Failure:
    """A type of image pull failure.

    `pattern` matches the container runtime's error, and the matched text replaces "{}" in the message template `text`.
    Retrying does not fix a `permanent` failure, while a `transient` one often clears within seconds.
    """

    pattern: str
    text: str
    remediation: str
    permanent: bool = False
    transient: bool = False


def _build_response_pattern(statuses: str, *codes: str) -> str:
    """Build the pattern for a registry response. A code such as NAME_UNKNOWN also matches "name unknown"."""
    # 401 Unauthorized    status code from registry 403 (Forbidden)    StatusCode: 401    …/token: 401
    status = (
        rf"(?:(?<=: )|(?<=\bstatus )|(?<=\bcode )|(?<=\bregistry )|(?<=\bHTTP )|^)(?:{statuses})(?![\w.-])"
    )
    phrase = r"(?-i: \(?[A-Z][a-z]+(?: [A-Z][a-z]+)*\)?)?"
    return "|".join((status + phrase, *(rf"\b{code.replace('_', '[_ ]')}\b" for code in codes)))


DENIED = Failure(
    _build_response_pattern(
        "40[13]",
        "UNAUTHORIZED",
        "(?:pull access )?(?<!permission )DENIED",
        "FORBIDDEN",
        "insufficient_scope",
        # The message of UNAUTHORIZED, and what runtimes and registries say in its place.
        "(?:authentication|authorization) (?:is )?(?:required|failed)",
        "not authorized",
        "(?:no basic auth|bad|invalid) credentials?",
        "(?:invalid|incorrect) username",
        "token has expired",
    ),
    'the registry answers "{}"; the image may be private or its name misspelled',
    "If the image name is correct, give the pod an imagePullSecret that this registry accepts.",
)
_CONNECTIVITY_ADVICE = "Check that the registry is running, and that the node can resolve and reach it."
# dial tcp: lookup registry.example.org: no such host
REGISTRY_UNREACHABLE = Failure(
    rf"{messages.NO_CONNECTION.pattern.removeprefix('(?i)')}|\bdial tcp|connection reset|\bEOF$",
    "the node cannot reach the registry ({})",
    _CONNECTIVITY_ADVICE,
    transient=True,
)
SERVER_ERROR = Failure(
    _build_response_pattern(r"5\d\d"), 'the registry answers "{}"', _CONNECTIVITY_ADVICE, transient=True
)
UNKNOWN = Failure("", "{}", "")
_FAILURES = (
    # containerd, Docker, CRI-O
    Failure(
        r"no match for platform|no matching manifest|no image found in (?:manifest list|image index)",
        "it is not built for the architecture of the node ({})",
        "Use an image built for the node's architecture, or schedule the pod on a compatible node.",
        permanent=True,
    ),
    Failure(
        _build_response_pattern("429", "TOO ?MANY ?REQUESTS", "rate limit", "QPS exceeded"),
        "pulls are rate-limited ({})",
        "Wait for the rate limit to reset, authenticate to the registry, or use a mirror.",
        transient=True,
    ),
    # tls: failed to verify certificate: x509: certificate signed by unknown authority
    Failure(
        r"x509: [^:]+|HTTP response to HTTPS client",
        "the node does not trust the registry ({})",
        "Give the registry a certificate that the node's runtime trusts.",
    ),
    # failed to extract layer sha256:…: write /var/lib/containerd/…: no space left on device
    Failure(r"no space left on device", "the node has {}", "Free space on the node's disk."),
    DENIED,
    Failure(
        _build_response_pattern(
            "404", "(?:MANIFEST|NAME)_UNKNOWN", "(?<!file )NOT_FOUND", "name not known to registry"
        ),
        'the registry answers "{}"',
        "Correct the name or the tag of the image.",
        permanent=True,
    ),
    SERVER_ERROR,
    REGISTRY_UNREACHABLE,
)
_RPC_ERROR = re.compile(r"rpc error: code = \w+ desc = ")
_RUNTIME_PREFIX = re.compile(
    r"(?i)Back-off pulling image|ErrImagePull|failed to (?:pull|resolve (?:ref|image))|ImagePullBackOff"
)
"""Prefixes that the runtime adds to every pull error."""
_MIRRORS = re.compile(r"\(Mirrors also failed: (.*?\])\): ")
"""CRI-O reports the mirrors' errors before the registry's own."""
_NAME = re.compile(
    r"(?<!\S)(?!i/o|username/)\S*/\S*?(?=:?(?:\s|$))|(?<=lookup )\S+?(?=:?\s)|(?<=manifest )\S+(?= in )"
)
"""Matches images, URLs, hosts and tags, which may contain words or numbers that look like errors."""


def classify(message: str) -> tuple[Failure, str]:
    """Return the type of a pull failure and a short description, which is "" if the message gives no cause."""
    message = _RPC_ERROR.sub("", message)
    failure, text = _classify_single_source(_MIRRORS.sub("", message))
    # An air-gapped cluster depends on its mirrors.
    if failure in {REGISTRY_UNREACHABLE, UNKNOWN} and (mirrors := _MIRRORS.search(message)):
        mirror_failure, mirror_text = _classify_single_source(mirrors[1].strip("[]"))
        if mirror_failure not in {REGISTRY_UNREACHABLE, UNKNOWN}:
            # A mirror may lack an image that the registry has, so only a denial changes the classification.
            return (
                mirror_failure if mirror_failure is DENIED else failure,
                f"{text}; the registry mirror also failed: {mirror_text}",
            )
    return failure, text


def _classify_single_source(message: str) -> tuple[Failure, str]:
    clauses = [
        clause for clause in re.split(r": (?!certificate)", message) if not _RUNTIME_PREFIX.search(clause)
    ]
    error_text = _NAME.sub("…", ": ".join(clauses))
    for failure in _FAILURES:
        if error_match := re.search(failure.pattern, error_text, re.IGNORECASE):
            # The end of an error is nearest to its cause.
            return failure, failure.text.format(
                to_single_line(clauses[-1]) if failure is REGISTRY_UNREACHABLE else error_match[0]
            )
    return UNKNOWN, to_single_line("".join(clauses[-1:]))
