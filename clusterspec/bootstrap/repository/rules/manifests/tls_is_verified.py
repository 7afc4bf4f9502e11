"""Repository rule: TLS verification is never disabled."""

import re
from collections.abc import Iterator
from typing import Any

from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.reading.hcl import all_blocks
from clusterspec.bootstrap.repository.reading.paths import NOT_APPLIED_PATH
from clusterspec.bootstrap.repository.reading.shell import Script
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import Document, get
from clusterspec.core.jsonobjects import walk_values

SKIP_VERIFY_KEYS = re.compile(
    r"^(?:(?:tls[_-]?)?(?:insecure[_-]?)?(?:skip[_-]?(?:tls[_-]?|ssl[_-]?|cert(?:ificate)?[_-]?)?verif(?:y|ication))|"
    r"insecure[_-]?skip[_-]?(?:tls[_-]?)?verify|(?:tls|ssl)[_-]?skip[_-]?verify|disable[_-]?(?:tls|ssl)[_-]?verif\w*)$",
    re.IGNORECASE,
)
"""Settings that disable TLS verification when true."""
VERIFY_KEYS = re.compile(r"^(?:(?:ssl|tls)[_-]?verify|verify[_-]?(?:ssl|tls|certs?))$", re.IGNORECASE)
"""Settings that disable TLS verification when false."""
VARIABLE = re.compile(
    r"(?:VAULT_SKIP_VERIFY|NODE_TLS_REJECT_UNAUTHORIZED|GIT_SSL_NO_VERIFY|(?:\w+_)?(?:SKIP_TLS_VERIFY|TLS_SKIP_VERIFY|"
    r"INSECURE_SKIP_VERIFY|SKIP_SSL_VERIFY))"
)
FLAGS = re.compile(
    r"--(?:kubelet-insecure-tls|tls-skip-verify|insecure-skip-tls-verify|skip-tls-verify|no-check-certificate|"
    r"insecure-skip-verify)(?:=true)?(?![\w=-])"
)
CURL = re.compile(r"\bcurl\b[^|;&\n]{0,1000}?\s(?:-[a-zA-Z]*k[a-zA-Z]*|--insecure)(?=\s|$)")
_DESCRIPTIVE_KINDS = ("CustomResourceDefinition", "GrafanaDashboard")
SATISFIES = "TLS verification enabled, with the issuing CA trusted by the client"
_KUBELET_FIX = "serverTLSBootstrap on each kubelet and a CSR approver, after which this flag can be removed"


def check(repo: Repository) -> Iterator[Violation]:
    """Report every setting, variable, flag and command that skips TLS verification."""
    applied = {obj.file for obj in repo.objects}
    yield from _check_charts(repo)
    for document in repo.documents:
        if not _only_describes_settings(document) and _is_in_scope(document.file, applied):
            for path, value in walk_values(document.body):
                if setting := _find_insecure_setting(path, value):
                    expected = _KUBELET_FIX if "kubelet-insecure-tls" in setting else SATISFIES
                    yield Violation(document.at(*path), _display_name(document), setting, expected)
    for block in all_blocks(repo.blocks):
        for path, value in walk_values(block.body):
            is_insecure = block.kind == "provider" and path == ("insecure",) and value is True
            if setting := _find_insecure_setting(path, value) or ("insecure = true" if is_insecure else ""):
                yield Violation(block.at(*path), str(block), setting, SATISFIES)
    for script in repo.scripts:
        if _is_in_scope(script.place.file, applied):
            yield from _check_commands(script)


def _check_charts(repo: Repository) -> Iterator[Violation]:
    for obj in (obj for obj in repo.manifests if obj.template):
        for path, value in walk_values(obj.body) if obj.kind not in _DESCRIPTIVE_KINDS else ():
            # A setting that comes from the chart's values is reported in the values file.
            if (setting := _find_insecure_setting(path, value)) and setting.partition("=")[0] in obj.template:
                yield Violation(obj.at(*path), str(obj), setting, SATISFIES)


def _is_in_scope(file: str, applied: set[str]) -> bool:
    return file in applied or not NOT_APPLIED_PATH.search(file)


def _extract_flag(match: re.Match[str] | None) -> str:
    """Return only the program and flag, because the rest of a command may contain a password."""
    words = match[0].split() if match else []
    return " ".join(dict.fromkeys(words[:1] + words[-1:]))


def _check_commands(script: Script) -> Iterator[Violation]:
    for command in script.commands:
        # Skip arguments that contain spaces: the commands of an inline script (`bash -c "…"`) are listed separately.
        text = " ".join(word for word in command.words if " " not in word)
        # An unconfigured Talos machine has no trusted certificate yet.
        if command.name != "talosctl" and (match := FLAGS.search(text) or CURL.search(text)):
            yield Violation(
                command.place, f"{command.name} in {script.place.file}", _extract_flag(match), SATISFIES
            )


def _only_describes_settings(document: Document) -> bool:
    """Whether a document is a CRD or dashboard, which mentions such settings without applying them."""
    return get(document.body, "kind") in _DESCRIPTIVE_KINDS


def _find_insecure_setting(path: tuple[str | int, ...], value: Any) -> str:
    """Return the setting that skips TLS verification, or "" if there is none."""
    key = str(path[-1]) if path else ""
    if isinstance(value, str) and len(value) > len("false") and "curl" not in value and "--" not in value:
        return ""  # Fast path for most values.
    is_true = value is True or (isinstance(value, str) and value.lower() == "true")
    is_false = value is False or (isinstance(value, str) and value.lower() == "false")
    if (SKIP_VERIFY_KEYS.match(key) and is_true) or (VERIFY_KEYS.match(key) and is_false):
        return f"{key}: {str(value).lower()}"
    if isinstance(value, dict) and VARIABLE.fullmatch(str(value.get("name", ""))):
        name, env_value = value["name"], str(value.get("value", "")).lower()
        return f"{name}={env_value}" if _disables_verification(name, env_value) else ""
    if VARIABLE.fullmatch(key) and isinstance(value, str | int) and _disables_verification(key, str(value)):
        return f"{key}: {value}"
    if isinstance(value, str):
        return _extract_flag(CURL.search(_strip_comments(value)) or FLAGS.search(_strip_comments(value)))
    return ""


def _disables_verification(variable: str, value: str) -> bool:
    return value.lower() in ({"0"} if variable == "NODE_TLS_REJECT_UNAUTHORIZED" else {"true", "1"})


def _strip_comments(text: str) -> str:
    return "\n".join(line for line in text.splitlines() if not line.lstrip().startswith("#"))


def _display_name(document: Document) -> str:
    kind, name = get(document.body, "kind"), get(document.body, "metadata", "name")
    namespace = get(document.body, "metadata", "namespace")
    return f"{kind} {f'{namespace}/' if namespace else ''}{name}" if kind and name else document.file


DECISION = Decision(
    slug="tls-is-verified",
    signs=r"(?i)verif|insecure|no-check-cert|reject_unauth|\bcurl\b.{0,300} -\w*k",
    incident="vault-http-client",
    reads=("yaml", "hcl", "shell"),
    check=check,
    optional=True,
)
