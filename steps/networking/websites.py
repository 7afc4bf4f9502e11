"""Every published host works for a visitor."""

from __future__ import annotations

from pytest_bdd import scenarios, then

from clusterspec.steps.vocabulary.record import no_findings
from clusterspec.steps.vocabulary.websites import AskHosts
from clusterspec.websites import promises

scenarios("networking/websites.feature")


@then("the name of every published host resolves")
def names_resolve(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.RESOLVE))


@then(
    "at every address of a published host its application answers, and no default page, loop or server's error"
)
def applications_answer(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.ANSWER))


@then("at every address of a published host its certificate is trusted, names it, and does not end soon")
def certificates_are_valid(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.CERTIFICATES))


@then("every proxy passes the encoded characters that its application takes in a path")
def encoded_paths_pass(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.ENCODED_PATHS))


@then("every proxy passes an upload of 5 MB that its application takes")
def uploads_pass(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.UPLOADS, may_write=True))


@then("every proxy passes the WebSocket that its application accepts")
def websockets_pass(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.WEBSOCKETS))


@then("every path of a route with a login policy, middleware or annotation asks a stranger for a login")
def protected_paths_ask_for_login(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.LOGINS))


@then("no host that is meant for the private network is served at a public address")
def internal_hosts_are_not_public(ask_hosts: AskHosts) -> None:
    no_findings(ask_hosts(promises.INTERNAL_HOSTS))
