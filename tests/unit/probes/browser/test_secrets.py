"""One-time codes, and the recognition of secrets in cookies and web storage."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from clusterspec.probes import refusals
from clusterspec.probes.browser import stored_secrets, totp

SEED = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"
"""The test key of RFC 4226."""
TOKEN = "0123456789abcdef"


@pytest.mark.parametrize("seed", [SEED, f"gezd {SEED[4:]}", f"otpauth://totp/alice?secret={SEED}"])
def test_a_second_run_for_the_same_user_waits_for_an_unused_totp_code(
    seed: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(totp, "time", SimpleNamespace(time=lambda: 40.0))
    codes = []
    for run, user in (("first", "alice"), ("second", "alice"), ("second", "bob")):
        with refusals.use_ledger(refusals.Ledger(tmp_path / run, tmp_path / "logins", run.encode())):
            codes.append(
                totp.reserve_code(totp.parse_seed(seed), refusals.Credential("id", "password", user))
            )
    assert codes == [("287082", 0), ("359152", 20), ("287082", 0)]


@pytest.mark.parametrize("seed", [" ", "not-base32!", f"otpauth://hotp/a?secret={SEED}", "otpauth://totp/a"])
def test_a_malformed_seed_is_rejected_without_quoting_it(seed: str) -> None:
    with pytest.raises(
        ValueError, match=r"^the TOTP seed is neither base32 text nor an otpauth://totp/ URI$"
    ):
        totp.parse_seed(seed)


@pytest.mark.parametrize(
    ("name", "value", "http_only", "is_secret"),
    [
        ("i_like_gitea", TOKEN, True, True),
        ("sessionid", TOKEN, False, True),
        ("lang", "en-US", True, False),
        ("timezone", "America/Los_Angeles", False, False),
        ("redirect_to", "%2Fteam%2Fnotes%2Fissues%2Fnew", True, False),
    ],
)
def test_session_cookies_are_secret_and_preference_cookies_are_not(
    name: str, value: str, *, http_only: bool, is_secret: bool
) -> None:
    assert stored_secrets.is_secret_cookie({"name": name, "value": value, "httpOnly": http_only}) is is_secret


@pytest.mark.parametrize(
    ("name", "value", "tokens"),
    [
        ("authToken", f'"{TOKEN}"', [TOKEN]),
        ("oidc.user", f'{{"access_token":"{TOKEN}","refresh_token":"r{TOKEN}"}}', [TOKEN, f"r{TOKEN}"]),
        ("lastPage", TOKEN, []),
    ],
)
def test_tokens_in_web_storage_are_found_only_under_authentication_keys(
    name: str, value: str, tokens: list[str]
) -> None:
    assert stored_secrets.find_tokens(name, value) == tokens


def test_a_short_totp_seed_is_accepted() -> None:
    assert totp.parse_seed(SEED[:16]).byte_secret() == b"1234567890"
