"""Recognizes failure keywords in any spelling, such as JobFailed, HEALTH_ERR or "failed to sync"."""

import re

# TFExecPlanFailed -> TF, Exec, Plan, Failed
_WORD = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|\d+")
_FAILURE = re.compile(r"\w*(?:fail(?:s|ed|ing|ures?)?|error(?:s|ed)?)|invalid|rejected|unrecoverable")
_UNHEALTHY_STATE = re.compile(r"err|degraded|faulted|unavailable|unhealthy|broken|corrupt(?:ed)?|crashed")
_NEGATIONS = frozenset({"no", "not", "non", "without", "0"})


def split_words(text: object) -> list[str]:
    """Return the words of a name or a sentence, in lower case."""
    return [word.lower() for word in _WORD.findall(str(text or ""))]


def camel_case(text: object) -> str:
    """Return "AppReady" for "app-ready" and "HealthErr" for "HEALTH_ERR"; a name in CamelCase stays."""
    name = str(text or "")
    return name[:1].upper() + name[1:] if name.isalnum() else "".join(map(str.title, split_words(name)))


def has_failure_keyword(text: object) -> bool:
    """Whether a reason or state contains a failure keyword. Merely being "not ready" does not count."""
    return _has_word(split_words(text), _FAILURE)


def indicates_unhealthy_state(text: object) -> bool:
    """Whether a state indicates a failure or poor health, such as "degraded" or Elasticsearch's "red"."""
    tokens = split_words(text)
    return tokens == ["red"] or _has_word(tokens, _FAILURE) or _has_word(tokens, _UNHEALTHY_STATE)


def _has_word(tokens: list[str], pattern: re.Pattern[str]) -> bool:
    if tokens[:1] == ["no"]:  # NoPodsFailing
        return False
    return any(
        # "Failing over" is what a healthy database does.
        pattern.fullmatch(word) and before not in _NEGATIONS and after != "over"
        for before, word, after in zip(["", *tokens], tokens, [*tokens[1:], ""], strict=False)
    )
