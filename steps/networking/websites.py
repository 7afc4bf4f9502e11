"""Steps that check that every host published by an Ingress or a route works for a visitor."""

from pytest_bdd import scenarios, then

from clusterspec.check.websites import promises
from clusterspec.journeys.shared.record import no_findings
from clusterspec.journeys.shared.websites import CheckHosts

scenarios("networking/websites.feature")


@then("the name of every published host resolves")
def names_resolve(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.HOSTS_RESOLVE))


@then("the application of every published host answers at each of its IP addresses")
def applications_answer(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.HOSTS_RESPOND))


@then("every published host presents a trusted certificate for its name that does not expire soon")
def certificates_are_valid(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.CERTIFICATES))


@then("every proxy forwards the percent-encoded paths that its application accepts")
def encoded_paths_pass(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.ENCODED_PATHS))


@then("every proxy forwards a 5 MB upload that its application accepts")
def uploads_pass(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.UPLOADS, may_write=True))


@then("every proxy forwards a WebSocket that its application accepts")
def websockets_pass(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.WEBSOCKETS))


@then("every path of a route with an authentication policy, middleware or annotation requires a login")
def protected_paths_ask_for_login(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.LOGINS))


@then("no internal host is served at a public address")
def internal_hosts_are_not_public(ask_hosts: CheckHosts) -> None:
    no_findings(ask_hosts(promises.INTERNAL_HOSTS))
