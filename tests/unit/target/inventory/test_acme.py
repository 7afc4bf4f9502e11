"""Which authorities a scenario may ask again and again."""

from pathlib import Path

import pytest

from clusterspec.target.inventory.services import AcmeEnvironment


@pytest.mark.parametrize(
    ("host", "said", "limited"),
    [
        ("acme-staging-v02.api.letsencrypt.org", None, True),
        ("acme.zerossl.com", None, True),
        ("1.1.1.1", None, True),
        ("acme.example:14000", None, False),
        ("ca.home.arpa", None, False),
        ("step-ca.pki.svc.cluster.local", None, False),
        ("10.0.0.5:9000", None, False),
        ("ca.example.org", False, False),
        ("acme.example", True, True),
    ],
)
def test_rate_limiting_is_derived_from_the_directory_url_unless_configured(host, said, limited):
    environment = AcmeEnvironment(f"https://{host}/directory", Path("roots.pem"), rate_limits=said)
    assert environment.is_limited is limited
