"""The one definition of a secret's name.

A name is a key, an environment variable, an option, a query parameter, a header or a form label, in any spelling:
`apiKey`, API_KEY, `--api-key`, `X-Api-Key` and "API key" are the same name. Choose a test by the cost of a mistake.
Each accepts every name that the next one accepts:

* `may_be_secret`: the value is hidden in this one place, so a mistake costs little. It accepts `token_name`.
* `is_secret`: the value is hidden everywhere, or handled as a credential. It accepts `APP_KEY`, but not `token_name`.
* `is_credential`: the value is reported as a leaked secret. It accepts `api_key`, but not `APP_KEY`.

In a URL or a submitted form, secrets also have ordinary names such as `code`. Use the `_parameter` tests there.
"""

# ruff: noqa: S105 - the constants are patterns of names
import re
from functools import lru_cache

_PASSWORD = r"pass(?:word|wd|phrase|code)|(?<=[a-z0-9_.])(?<!by)(?<!com)(?<!sur)(?<!proxy.)pass|pwd"
_KEY_KINDS = (
    r"access|account|api|auth|encryption|hmac|jwt|licen[cs]e|master|private|secret|session|shared|signing"
    r"|unseal"
)
_TOKEN = r"(?<!page)(?<!page.)(?<!next)(?<!next.)token"
"""The exceptions are for pagination."""
CREDENTIAL_PATTERN = rf"(?:{_PASSWORD}|secret|{_TOKEN}|jwt|credentials?|creds|(?:{_KEY_KINDS})[-_. ]?key)"
"""The endings of credentials' names, to find assignments in free text. Match it without regard to case.

The word "pass" needs a prefix here, since alone it is more often a verdict. The pattern is also valid JavaScript.
"""
SECRET_PATTERN = rf"(?:{CREDENTIAL_PATTERN}|pass|dsn|macaroon|code[-_]?verifier|key-data)"
"""The wider pattern for hiding assignments in free text, where `key=` and `session=` are too common to hide."""
_CREDENTIAL = rf"(?:{CREDENTIAL_PATTERN}|(?<![a-z])(?<!proxy_)(?<!by_)pass)"
_WHOLE_WORDS = r"auth|bearer|otp|pin|psk|pw|pepper|salt|seed|sid|totp"
"""Words that are too short to count inside another word, as in `author` or `mapping`."""
_SECRET_ENDINGS = (
    r"assertion|authorization|cookie|[cx]srf|dsn|key|macaroon|mnemonic|sess(?:ion)?_?id|session|verifier"
    r"|(?:secret|auth|token)_id|token_hint|authorization_header|(?:backup|one_time|recovery|security|verification)_code"
)
_PUBLIC_KEY = re.compile(
    r"(?:authorized|cache|foreign|host|hot|idempotency|label|partition|primary|pub|public|sort|topology)_?keys?$"
)
_DESCRIPTION = re.compile(
    r"_(?:algo|algorithm|audiences?|class|count|date|days|description|dir|disabled|enabled|endpoint|expir[a-z]*|field"
    r"|file|format|header|hint|host|hours|id|interval|issuer|iterations|label|length|lifetime|limit|memory|method"
    r"|minutes|mode|name|namespace|path|policy|port|provider|ref|scopes?|seconds|size|strategy|time|timeout|title|ttl"
    r"|type|uri|url|user|username|version)$|(?:^|_)(?:allow|disable|enable|max|min|random|require)_"
)
"""Matches the names of settings that describe a secret without holding it."""
_NEUTRAL_SUFFIX = re.compile(
    r"(?:_?\d+|_(?:again|b|base|confirm|confirmation|data|optional|required|value))+$"
)
"""Matches endings that do not change what a name means, as in `SECRET_KEY_BASE` and `client-key-data`."""
_WORD_BOUNDARY = re.compile(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})|[\W_]+")
_MAX_LENGTH = 200

_ENDS_AS_CREDENTIAL = re.compile(rf"{_CREDENTIAL}$")
_HAS_CREDENTIAL = re.compile(rf"{_CREDENTIAL}s?(?![a-z])|(?:^|_)auth$")
_HAS_PASSWORD = re.compile(rf"(?:{_PASSWORD}|^pass)(?![a-z])")
_ENDS_AS_SECRET = re.compile(rf"(?:{_CREDENTIAL}|{_SECRET_ENDINGS}|(?<![a-z])(?:{_WHOLE_WORDS}))s?$")
_MENTIONS_SECRET = re.compile(
    rf"{CREDENTIAL_PATTERN}|pass|token|auth|salt|private|dsn|cookie|[cx]srf|(?:{_SECRET_ENDINGS})s?$"
)
_SECRET_PARAMETER = re.compile(r"code|session_code|tab_id|saml_?response|sig|(?:\w+_)?signature|ticket")
_POSSIBLE_PARAMETER = re.compile(
    r"code|state|key|sig|pw|sess|sid|nonce|otp|pin|ticket|hash|cred|invit|saml|^.$"
)
_LOGIN_HEADER = re.compile(r"authorization|(?!.*[cx]srf)(?:x|api|private)_(?:\w+_)?(?:auth\w*|token|\w*key)")


@lru_cache(maxsize=16384)
def _normalize(name: str) -> str:
    """Return the words of a name in lower case, joined by underscores: `smtp_pass` for `smtpPass2`."""
    words = "_".join(filter(None, _WORD_BOUNDARY.split(name[-_MAX_LENGTH:]))).lower()
    return _NEUTRAL_SUFFIX.sub("", words)


@lru_cache(maxsize=16384)
def may_be_secret(name: str) -> bool:
    """Whether a name has anything to do with a secret."""
    return _MENTIONS_SECRET.search(_normalize(name)) is not None or is_secret(name)


@lru_cache(maxsize=16384)
def is_secret(name: str) -> bool:
    """Whether a name says that its value is a secret, rather than a secret's name, location or lifetime."""
    words = _normalize(name)
    if _ENDS_AS_SECRET.search(words):
        return not _PUBLIC_KEY.search(words)
    return is_credential(name, anywhere=True)


@lru_cache(maxsize=16384)
def is_credential(name: str, *, anywhere: bool = False) -> bool:
    """Whether a name leaves no doubt that its value is a secret.

    The deciding word must be the last one, since `secretStore` is a store. `anywhere` also accepts `PASSWORD_ADMIN`,
    for environment variables and labels, whose word order is free.
    """
    words = _normalize(name)
    if anywhere:
        return bool(_HAS_CREDENTIAL.search(words)) and not _DESCRIPTION.search(words)
    return _ENDS_AS_CREDENTIAL.search(words) is not None


def is_password(name: str) -> bool:
    """Whether a name is that of a secret that a person chooses, which may be an ordinary word or a number."""
    words = _normalize(name)
    return bool(_HAS_PASSWORD.search(words)) and is_secret(name)


def may_be_secret_parameter(name: str) -> bool:
    """Like `may_be_secret`, for a query parameter or a hidden form field. It also accepts `state` and `nonce`."""
    return may_be_secret(name) or is_secret_parameter(name) or bool(_POSSIBLE_PARAMETER.search(name.lower()))


def is_secret_parameter(name: str) -> bool:
    """Like `is_secret`, for a query parameter or a submitted field. It also accepts `code` and `sig`."""
    return is_secret(name) or _SECRET_PARAMETER.fullmatch(_normalize(name)) is not None


def is_login_header(name: str) -> bool:
    """Whether a request header identifies its sender, unlike a CSRF token, a cookie or a proxy's password."""
    return _LOGIN_HEADER.fullmatch(_normalize(name).replace("apikey", "api_key")) is not None and is_secret(
        name
    )
