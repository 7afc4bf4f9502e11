"""Sends notifications through apprise, which supports ntfy, Matrix, email, webhooks and more.

An address is an apprise URL. Addresses contain tokens, so they are passed as `Secret` objects and errors refer to
them by number.
"""

# The types of apprise are incomplete.
# pyright: basic

import logging
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import apprise
from apprise.conversion import convert_between
from urllib3.util import Retry

from clusterspec.nightly import delivery, messages
from clusterspec.nightly.delivery import NotDelivered
from clusterspec.nightly.outcome import NightlyRun, Outcome
from clusterspec.target.secret import Secret

_NOTIFY_TYPE_BY_OUTCOME = {Outcome.GREEN: apprise.NotifyType.SUCCESS, Outcome.RED: apprise.NotifyType.FAILURE}
_MAX_BODY_BYTES = 3_500
"""The maximum message size. ntfy rejects a message above 4,096 bytes or turns it into an attachment."""
_MAX_TITLE_BYTES = 150
_TITLE_SEPARATOR_BYTES = 20
"""The bytes that apprise adds when it merges the title into the body."""


def notify(addresses: Secret, nightly_run: NightlyRun) -> None:
    """Send the outcome of a nightly run to every address. Raises ``NotDelivered``."""
    raise_for_failures(try_notify(parse_addresses(addresses), nightly_run))


def send(
    addresses: Secret, title: str, body: str, kind: apprise.NotifyType = apprise.NotifyType.INFO
) -> None:
    """Send a message to every address in the secret. After trying all, raise ``NotDelivered`` if any failed."""
    raise_for_failures(_send_all(parse_addresses(addresses), title, body, kind))


def parse_addresses(addresses: Secret) -> list[Secret]:
    """Split a secret into numbered addresses, skipping # comment lines. Raises ``NotDelivered``."""
    lines = [line.strip() for line in addresses.reveal().lstrip("\ufeff").splitlines()]
    urls = [url for line in lines if not line.startswith("#") for url in line.split()]
    if not urls:
        raise NotDelivered(f"there is no notification URL in {addresses.name}")
    return [Secret(f"address {number} in {addresses.name}", url) for number, url in enumerate(urls, 1)]


def try_notify(addresses: Iterable[Secret], nightly_run: NightlyRun) -> Mapping[Secret, str]:
    """Send a nightly run's outcome, and return an error message for each address that failed."""
    return _send_all(
        addresses,
        nightly_run.title,
        nightly_run.text,
        _NOTIFY_TYPE_BY_OUTCOME.get(nightly_run.outcome, apprise.NotifyType.WARNING),
        nightly_run.link,
    )


def raise_for_failures(failures: Mapping[Secret, str]) -> None:
    """Raise ``NotDelivered`` if an address has failed."""
    if failures:
        raise NotDelivered("; ".join(failures.values()))


def _send_all(
    addresses: Iterable[Secret], title: str, body: str, kind: apprise.NotifyType, link: str = ""
) -> dict[Secret, str]:
    title, body = messages.escape_mentions(title), messages.escape_mentions(body, link)
    # apprise logs addresses, which contain tokens.
    logging.getLogger("apprise").disabled = True
    # Disable apprise's threads, which would delay this process's exit. Disable redirects too: the GET that replaces
    # the POST would count as a delivery.
    asset = apprise.AppriseAsset(async_mode=False, service_timeout=0, http_redirects=False)
    services = {
        recipient: apprise.Apprise.instantiate(recipient.reveal(), asset=asset) for recipient in addresses
    }

    def try_send(address: Secret) -> str:
        service = services[address]
        if service is None:
            return f"apprise does not recognize the URL format of {address.name}"
        with suppress(Exception):  # the error may contain the address
            if _send(service, title, body, kind):
                return ""
        return f"{address.name} did not accept the message"

    with ThreadPoolExecutor(max(len(services), 1)) as pool:
        return {
            recipient: error
            for recipient, error in zip(services, pool.map(try_send, services), strict=True)
            if error
        }


def _send(service: apprise.NotifyBase, title: str, body: str, kind: apprise.NotifyType) -> bool:
    if not service.retry:  # apprise retries only the recipients that failed
        policy = Retry.from_int(delivery.RETRY_POLICY)
        service.retry, service.wait = policy.total or 0, 2 * policy.backoff_factor
    if service.verify_certificate is True:
        service.verify_certificate = delivery.get_ca_bundle()  # pyright: ignore[reportAttributeAccessIssue] - as in requests
    if service.overflow_mode == apprise.OverflowMode.UPSTREAM:
        service.overflow_mode = apprise.OverflowMode.TRUNCATE
    title, body = _truncate_for_service(service, title, body)
    notifier = apprise.Apprise(service, asset=service.asset)
    # apprise escapes a text for the service only if it is told that it is plain.
    plain = apprise.NotifyFormat.TEXT
    return bool(
        delivery.run_with_deadline(
            lambda: notifier.notify(title=title, body=body, notify_type=kind, body_format=plain)
        )
    )


def _truncate_for_service(service: apprise.NotifyBase, title: str, body: str) -> tuple[str, str]:
    """Truncate the message before it is escaped. apprise truncates afterwards, even inside a tag."""
    output_format = service.resolve_format(apprise.NotifyFormat.TEXT)

    def size(message: str) -> int:
        escaped = convert_between(apprise.NotifyFormat.TEXT, output_format, message)
        return messages.count_bytes(service.dialect_convert(escaped, output_format))

    limit = min(service.body_maxlen, _MAX_BODY_BYTES)
    if service.title_maxlen > 0:
        title = messages.truncate_line(title, min(service.title_maxlen, _MAX_TITLE_BYTES))
    elif body.startswith(title):
        title = ""  # the service has no titles, and would show the first line twice
    if title and (service.title_maxlen <= 0 or service.overflow_amalgamate_title):
        title = messages.truncate_line(title, limit // 3, size)
        limit -= size(title) + _TITLE_SEPARATOR_BYTES
    return title, messages.truncate_message(body, limit, size)
