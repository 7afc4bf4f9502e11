"""Generates secrets and the forms in which pages write them, and finds them again without the redaction code."""

import html
import json
import re
import shlex
import string
import unicodedata
from collections.abc import Callable, Iterable
from random import Random
from urllib.parse import quote, quote_plus, unquote

_ALPHANUMERIC = string.ascii_letters + string.digits
_SYMBOLS = "&<>\"'\\/%+=?#;,: $`äéß€"
_BASE32 = string.ascii_uppercase + "234567"

ESCAPES: dict[str, Callable[[str], str]] = {
    "HTML": html.escape,
    "HTML, decimal": lambda text: re.sub(r"[^A-Za-z0-9]", lambda match: f"&#{ord(match[0])};", text),
    "HTML, hexadecimal": lambda text: re.sub(r"[^A-Za-z0-9 ]", lambda match: f"&#x{ord(match[0]):X};", text),
    "JSON": lambda text: json.dumps(text)[1:-1],
    "JSON of PHP": lambda text: json.dumps(text)[1:-1].replace("/", "\\/"),
    "JSON of Go": lambda text: re.sub(
        "[<>&]", lambda match: f"\\u{ord(match[0]):04x}", json.dumps(text, ensure_ascii=False)[1:-1]
    ),
    "URL": lambda text: quote(text, safe=""),
    "form": quote_plus,
    "repr": lambda text: repr(text)[1:-1],
    "repr of bytes": lambda text: repr(text.encode())[2:-1],
    "shell": shlex.quote,
    "shell, backslashes": lambda text: re.sub(r"([^\w])", r"\\\1", text),
}


def make_password(random: Random) -> str:
    """Return a password of 10 to 40 characters that has digits and symbols."""
    pieces = [
        "".join(random.choices(_ALPHANUMERIC, k=random.randint(4, 8))) for _ in range(random.randint(2, 4))
    ]
    return str(random.randrange(10)).join(
        [pieces[0], "".join(random.choice(_SYMBOLS) + piece for piece in pieces[1:])]
    )


def make_seed(random: Random) -> str:
    return "".join(random.choices(_BASE32, k=random.choice([16, 26, 32, 52])))


def group(text: str, size: int = 4, separator: str = " ") -> str:
    return separator.join(text[start : start + size] for start in range(0, len(text), size))


def list_seed_files(seed: str) -> list[str]:
    """Return the ways in which a credential file holds a seed."""
    return [
        seed,
        group(seed.lower()),
        group(seed, separator="-"),
        f"otpauth://totp/Notes:tester%40example.org?secret={seed}&issuer=Notes",
        f"otpauth://totp/Notes?issuer=Notes&secret={seed.lower()}{'%3D' * (-len(seed) % 8)}&digits=6",
    ]


def write_seed(random: Random, seed: str) -> str:
    """Return a seed as a page may show it."""
    separator = random.choice([" ", "-", "\xa0", "\n", "&nbsp;", "</span><span>"])
    return group(random.choice([seed, seed.lower()]), random.choice([3, 4, 8, 99]), separator)


def write_password(random: Random, password: str) -> str:
    """Return a password in some case, with up to three nested escapes, or with another escape for each half."""
    text = random.choice([password, password, password.upper(), password.lower()])
    escapes = random.choices(list(ESCAPES.values()), k=random.randint(1, 3))
    if random.randrange(4) == 0:
        first, second = (ESCAPES[name] for name in random.sample(["HTML", "JSON", "URL"], 2))
        return first(text[: len(text) // 2]) + second(text[len(text) // 2 :])
    for escape in escapes:
        text = escape(text)
    return text


def read_letters(text: str) -> str:
    """Return the letters and digits that remain in lower case after all escapes and markers are removed."""
    for _ in range(6):
        text = re.sub(r"\\+(?:u([0-9a-f]{4})|x([0-9a-f]{2}))", lambda m: chr(int(m[1] or m[2], 16)), text)
        text = html.unescape(unquote(re.sub(r"\\+(?=[&#;%])", "", text)))
    text = re.sub(r"\[redacted[^\]]*\]|</?span>|\\+n", "", text)
    return re.sub(r"[^a-z0-9]", "", unicodedata.normalize("NFC", text).lower())


def find_pieces(text: str, secrets: Iterable[str], length: int = 8) -> set[str]:
    """Return each run of `length` letters and digits of a secret that the text has in any form."""
    letters = read_letters(text)
    keys = [re.sub(r"[^a-z0-9]", "", secret.lower()) for secret in secrets]
    pieces = {key[start : start + length] for key in keys for start in range(len(key) - length + 1)}
    return {piece for piece in pieces if piece in letters}
