"""The Certificate that the renewal scenario creates."""

from types import SimpleNamespace

import pytest

from clusterspec.steps.certificates.renewal import website_with_short_certificate


@pytest.mark.parametrize(("seconds", "renew_before"), [(30, "7775970s"), (90, "7775910s")])
def test_renewal_is_due_the_requested_seconds_after_issuance(seconds, renew_before):
    values = {}
    scratch = SimpleNamespace(apply=lambda _template, **fields: values.update(fields))
    website = SimpleNamespace(secret="short", host="short.example")
    website_with_short_certificate(scratch, lambda *_, **__: website, SimpleNamespace(issuer="acme"), seconds)
    assert (values["duration"], values["renew_before"]) == ("2160h", renew_before)
