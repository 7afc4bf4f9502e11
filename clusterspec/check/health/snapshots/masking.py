"""Redacts known secrets without revealing them through the position of the redaction marker.

If a namespace is called `plum-shop`, then `db.[redacted: PASSWORD]-shop.svc` reveals that the password is `plum`. A
secret that is an ordinary word is therefore left inside names that are public anyway. Any other word that contains it
is redacted completely, with a marker that names no variable.
"""

import re
from base64 import b64encode
from collections.abc import Collection, Mapping

from clusterspec.check.health.snapshots.free_text import REDACTED, is_token, redact_assignments
from clusterspec.core.redaction.names import SECRET_PATTERN
from clusterspec.core.redaction.redactor import MIN_DISTINCTIVE_LENGTH, Redactor

_WORD = re.compile(r"\w(?:[\w.-]*\w)?")
_MARKER_OR_WORD = re.compile(rf"\[redacted[^\]\n]{{0,300}}\]|{_WORD.pattern}")
_COMMON_LOG_WORD = re.compile(rf"(?i){SECRET_PATTERN}")
_LONGEST_WORD = 15


class SecretMasker:
    """Redacts a set of known secret values in text.

    A secret of at least `MIN_DISTINCTIVE_LENGTH` characters also matches inside longer words and in base64 form.

    Args:
        secrets: Maps each secret value to the name of the variable or key that holds it.
        names: The names of objects, hosts and images, which are public.
        kept: The other values that remain visible in the snapshot.

    """

    def __init__(self, secrets: Mapping[str, str], names: Collection[str], kept: Collection[str]) -> None:
        # Secrets that could be ordinary words are left to `_redact_word`. `_redactor` replaces all others anywhere.
        joined_names = "\n".join(names)
        wordlike_secrets = {
            value
            for value in secrets
            if _WORD.fullmatch(value)
            and (value in joined_names or (len(value) <= _LONGEST_WORD and not is_token(value)))
        }
        self._redactor = Redactor(
            (name, value) for value, name in secrets.items() if value not in wordlike_secrets
        )
        # Redacting a word in "password authentication failed" would reveal that it is the password.
        wordlike_secrets = {word for word in wordlike_secrets if not _COMMON_LOG_WORD.fullmatch(word)}
        encoded = (
            b64encode(word.encode()).decode()
            for word in wordlike_secrets
            if len(word) >= MIN_DISTINCTIVE_LENGTH
        )
        self._encoded = _compile_alternatives([rf"{re.escape(form.rstrip('='))}=*" for form in encoded])
        self._secret = _compile_alternatives(
            [
                re.escape(word) if len(word) >= MIN_DISTINCTIVE_LENGTH else rf"\b{re.escape(word)}\b"
                for word in wordlike_secrets
            ]
        )
        public_words = (
            set(_WORD.findall("\n".join((joined_names, *kept)))) if wordlike_secrets else set[str]()
        )
        self._public = _compile_alternatives(
            [rf"(?<![^\W_]){re.escape(word)}(?![^\W_])" for word in public_words if self._secret.search(word)]
        )

    def text(self, text: str) -> str:
        """Return the text with secrets redacted."""
        text = self._encoded.sub(REDACTED, self._redactor.text(text))
        if self._secret.search(text):
            text = _MARKER_OR_WORD.sub(self._redact_word, text)
        return redact_assignments(text)

    def _redact_word(self, match: re.Match[str]) -> str:
        """Redact a whole word if it contains a secret outside of any public name. Existing markers are kept."""
        word = match[0]
        if word.startswith("[") or not self._secret.search(word):
            return word
        return REDACTED if self._secret.search(self._public.sub(" ", word)) else word


def _compile_alternatives(patterns: Collection[str]) -> re.Pattern[str]:
    return re.compile("|".join(sorted(patterns, key=len, reverse=True)) or "(?!)")
