"""Steps that check that Firecrawl scrapes the test website and returns it as Markdown."""

from http import HTTPStatus

from pytest_bdd import given, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.shared import UNEXPECTED_ANSWER
from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.probes.oidc.pages import extract_text
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import firecrawl, http
from clusterspec.target.inventory import Inventory

scenarios("platform/scraping.feature")


def _get_site_url(inventory: Inventory) -> str:
    return f"https://{inventory.host_of('test-app')}/"


@given("the heading that the test website shows to a visitor", target_fixture="heading")
def heading_of_site(workstation: Vantage, inventory: Inventory, record: Recorder) -> str:
    page = http.get(workstation, _get_site_url(inventory), verify=inventory.public_roots)
    with blaming(UNEXPECTED_ANSWER, Ref("Host", "", inventory.host_of("test-app"))):
        assert _extract_heading(page), f"the test website shows no heading: {page}"
    return record("the heading", _extract_heading(page), workstation)


def _extract_heading(page: object) -> str:
    if isinstance(page, http.Response) and page.status == HTTPStatus.OK:
        return extract_text(page.text, "h1", "h2", "p")
    return ""


@then("Firecrawl returns that website as Markdown, with this heading")
def firecrawl_scrapes(workstation: Vantage, inventory: Inventory, heading: str) -> None:
    origin = f"https://{inventory.host_of('firecrawl')}"
    no_findings(
        firecrawl.check_scrape(workstation, origin, _get_site_url(inventory), heading, inventory.public_roots)
    )
