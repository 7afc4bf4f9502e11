"""A chain of the other ACME environment is put down to its own issuer, not to that of the inventory."""

from dataclasses import replace

import pytest

from clusterspec.check.diagnosis.causes import discover
from tests.unit.check.diagnosis.by_hand_names import CERTIFICATES, RESOURCE, TRUSTED, UNTRUSTED, WEBSITE
from tests.unit.check.diagnosis.test_recordings import SETTINGS, made


@pytest.mark.parametrize(
    ("name", "issuer", "named"),
    [
        ("shop.example.org", "ClusterIssuer/trial", "ClusterIssuer trial"),
        ("*.example.org", "Issuer/trial", "Issuer test-app/trial"),
        ("wiki.example.org", "Issuer/trial", "Certificate of shop.example.org"),
    ],
)
def test_a_chain_of_the_wrong_acme_environment_is_attributed_to_its_issuer(name, issuer, named):
    staged = replace(WEBSITE, shown={"production": UNTRUSTED, "staging": TRUSTED})
    snapshot = replace(
        CERTIFICATES,
        websites={**CERTIFICATES.websites, "shop.example.org": staged},
        certificates=(RESOURCE, replace(RESOURCE, names=(name,), issuer=issuer)),
    )
    assert [one.object for one in discover()["profile-mixed"].findings(made([snapshot]), SETTINGS)] == [named]
