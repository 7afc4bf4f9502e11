"""Scrapes, with the answers of tests/recorded/firecrawl.toml."""

import json

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.web import firecrawl
from tests.recorded import answers

SITE, HEADING = "https://test.example/", "Talos Cluster - Test"


def scrape(here, web, answer, heading=HEADING):
    found = answers("firecrawl")[answer]
    web.replies["/v2/scrape"] = found.status, found.json
    return firecrawl.check_scrape(here, web.url, SITE, heading, None)


def test_a_scrape_bypasses_the_cache(here, web):
    assert scrape(here, web, "a page") == ()
    ((method, _, _, body),) = web.asked
    assert (method, json.loads(body)["url"], json.loads(body)["maxAge"]) == ("POST", SITE, 0)


@pytest.mark.parametrize(
    ("answer", "heading", "reason", "says"),
    [
        ("a page", "Another website", "WrongPage", "Talos Cluster"),
        ("an error page", "Service", "WrongPage", "HTTP 503"),
        ("no worker", HEADING, "ScrapeFailed", "Scrape timed out"),
    ],
)
def test_a_failed_scrape_is_reported_with_its_cause(here, web, answer, heading, reason, says):
    (found,) = scrape(here, web, answer, heading)
    assert (found.object, found.reason) == ("Application firecrawl", reason)
    assert says in found.message


def test_a_scrape_is_unknown_without_the_required_api_key(here, web):
    with pytest.raises(CannotObserve, match="requires an API key"):
        scrape(here, web, "no key")
