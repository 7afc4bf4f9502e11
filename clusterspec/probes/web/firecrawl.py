"""Check that Firecrawl, a web scraping service, can scrape a page (API v2). Takes at most a minute."""

import json
import re
from http import HTTPStatus
lazy from pathlib import Path

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import read_json_object
lazy from clusterspec.probes.vantage import Vantage

_FIRECRAWL = Ref("Application", "", "firecrawl")
_OPTIONS = {
    "formats": ["markdown"],
    "onlyMainContent": False,
    # Bypass Firecrawl's cache.
    "maxAge": 0,
    # Firecrawl's images do not trust the staging CA, and other scenarios verify the certificates.
    "skipTlsVerification": True,
    "timeout": 45_000,
}
_WORD = re.compile(r"[^\W_]+")

SCRAPE_FAILED = Rule(
    "ScrapeFailed",
    "Firecrawl does not respond to a scrape request, or returns an error.",
    remediation="Check the logs of Firecrawl's API, workers and Playwright service.",
    failing="No worker takes the job, and the request times out.",
    harmless="The response is slow but contains the page.",
)
WRONG_PAGE = Rule(
    "WrongPage",
    "Firecrawl reports success but scraped an error page or a different website.",
    remediation="Check that Firecrawl's pods can resolve and reach the website.",
    failing="Firecrawl scraped the ingress controller's default page.",
    harmless="Firecrawl returned the expected page as Markdown.",
)


def check_scrape(
    vantage: Vantage, origin: str, url: str, text: str, roots: Path | None
) -> tuple[Finding, ...]:
    """Have Firecrawl scrape a page, and return a finding if that fails or returns the wrong content.

    `origin` is Firecrawl's base URL, as "https://HOST". The page at `url` must contain `text`.

    Raises:
        CannotObserve: Firecrawl requires an API key.

    """
    body, headers = json.dumps({"url": url, **_OPTIONS}).encode(), {"Content-Type": "application/json"}
    reply = http.request(
        vantage, "POST", f"{origin}/v2/scrape", verify=roots, headers=headers, body=body, timeout=60.0
    )
    if isinstance(reply, NetworkFailure):
        return (Finding.of(SCRAPE_FAILED, _FIRECRAWL, str(reply)),)
    if reply.status == HTTPStatus.UNAUTHORIZED:
        raise CannotObserve(f"a scrape of {url}", vantage.name, f"Firecrawl requires an API key: {reply}")
    document = read_json_object(reply) or {}
    if document.get("success") is not True:
        return (
            Finding.of(
                SCRAPE_FAILED, _FIRECRAWL, redact_and_truncate(str(document.get("error") or reply), 300)
            ),
        )
    # Firecrawl also reports success for an error page.
    status = get_mapping(document, "data", "metadata").get("statusCode")
    markdown = get_mapping(document, "data").get("markdown")
    # Markdown escapes punctuation.
    if status == HTTPStatus.OK and _strip_punctuation(text) in _strip_punctuation(str(markdown)):
        return ()
    message = (
        f"Firecrawl got HTTP {status} from {url} and returned {redact_and_truncate(str(markdown), 120)!r}"
    )
    return (Finding.of(WRONG_PAGE, _FIRECRAWL, message),)


def _strip_punctuation(text: str) -> str:
    return " ".join(_WORD.findall(text))
