"""Notifies the owner by apprise: ntfy, Matrix, mail, web hooks and many other services."""

# The types of apprise are incomplete.
# pyright: basic

from __future__ import annotations

import logging

import apprise

from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.nightly.sending import NotDelivered
from clusterspec.provisioning.secret import Secret

_KINDS = {Outcome.GREEN: apprise.NotifyType.SUCCESS, Outcome.RED: apprise.NotifyType.FAILURE}


def notify(addresses: Secret, night: Night) -> None:
    """Send the outcome of a night to every address. Raises ``NotDelivered``."""
    send(addresses, night.title, night.text, _KINDS.get(night.outcome, apprise.NotifyType.WARNING))


def send(
    addresses: Secret, title: str, body: str, kind: apprise.NotifyType = apprise.NotifyType.INFO
) -> None:
    """Send a message to every address, one a line. Raises ``NotDelivered``."""
    # apprise logs addresses, which contain tokens.
    logging.getLogger("apprise").disabled = True
    for number, address in enumerate(addresses.reveal().split(), 1):
        service = apprise.Apprise()
        if not service.add(address):
            raise NotDelivered(f"apprise does not know the kind of address {number} in {addresses.name}")
        if not service.notify(title=title, body=body, notify_type=kind):
            raise NotDelivered(f"address {number} in {addresses.name} did not accept the message")
