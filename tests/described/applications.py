"""The part of a conversation that is the same with every application."""

from types import SimpleNamespace

from clusterspec.probes.browser.outcomes import Greeted
from clusterspec.probes.browser.site import Held, Site
from clusterspec.probes.oidc.relying_party import SignedIn
from clusterspec.probes.oidc.walk import LoginSession
from clusterspec.probes.strangers.visitor import Visitor
from tests.described.traffic import ACCESS, ADMINISTRATION, HERE, HOST, ORIGIN


def sign_in_and_remove(wire, application):
    """The administrator anna signs in with a browser and without; the last requests remove her account."""
    api, pages, sign_in = application.api, application.pages, application.sign_in
    page, site = wire.page(), Site(ORIGIN + sign_in.start)
    assert pages.begin(page, site) is page
    assert pages.landed(page, site) == Greeted("anna")
    assert (pages.is_administrator(page, site), pages.accepts(page, site, Held())) == (True, True)
    pages.sign_out(page, site)

    walker, party = LoginSession(HERE, None), SimpleNamespace(login_start=ORIGIN + sign_in.start)
    assert api.begin(walker, party).client_id == application.name.lower()
    assert api.finish(walker, f"{ORIGIN}{sign_in.back}?code=a&state=b") == SignedIn("anna")
    assert api.account(HERE, HOST, "anna", ACCESS, None).administrator
    api.remove(ADMINISTRATION, "anna")


def visit(wire, application, recorded, refused):
    """A visitor finds it wide open. refused: the recorded answer to every request that has none as "open"."""

    def answer(asked):
        key = f"open: {asked.url.removeprefix(ORIGIN)} {asked.headers.get('Authorization', '')}".strip()
        return recorded.get(key, recorded[refused])

    wire.answer = answer
    found = application.open_to(Visitor("it", HOST, HERE))
    assert [each.reason for each in found] == ["SignUpOpen", "AnonymousRead", "DefaultPassword"]
