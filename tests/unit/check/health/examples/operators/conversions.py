from datetime import UTC, datetime

from clusterspec.check.health import Snapshot
from clusterspec.check.health.operators.conversions import CONVERSION_FAILS
from tests.unit.check.health.examples import failing, harmless


def unlisted(why):
    return Snapshot([], datetime.now(UTC), {}, unread={"Widget": why})


@failing(CONVERSION_FAILS)
def webhook_without_endpoints(_site):
    return unlisted("conversion webhook for unknown.example/v1, Kind=Widget failed: no endpoints available")


@harmless(CONVERSION_FAILS)
def kind_forbidden(_site):
    return unlisted('widgets.unknown.example is forbidden: User "guest" cannot list resource "widgets"')
