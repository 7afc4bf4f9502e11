"""Drafts one Gherkin feature for each published application that a suite does not mention yet."""

import itertools
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import quote, urlsplit

from clusterspec.cli.discovery.published_apps import AppVisitor, PublishedApp, Visit
from clusterspec.core import suites, userfiles
from clusterspec.core.text import take_start
from clusterspec.probes.oidc.walk import host_of
from clusterspec.probes.together import map_concurrently

FOLDER = "apps"
_MAX_CONCURRENCY = 16
_MAX_NAME_LENGTH = 60
_MAX_PROBLEM_LENGTH = 300
_STEP_WITH_HOST = re.compile(r'(?m)(?:(?<!login at )(?<!redirects to )"(?:https?://)?|^feature: )([\w.-]+)')
"""Captures the host that starts a quoted step argument or a feature title, except login and redirect targets."""


@dataclass(frozen=True, slots=True)
class FeatureDrafts:
    """The text of each new feature file, and notes on the parts that the user must review."""

    files: dict[Path, str] = field(default_factory=dict[Path, str])
    notes: list[str] = field(default_factory=list[str])


def draft_features(
    apps: Sequence[PublishedApp], visitor: AppVisitor, suite: suites.Suite, settings: Mapping[str, str]
) -> FeatureDrafts:
    """Visit the applications and draft their features. `settings` holds the inventory's values by dotted key."""
    existing_text = "\n".join(_read_features(suite))
    mentioned_hosts = _find_mentioned_hosts(existing_text, settings)
    new_apps = {app.hosts[0].name: app for app in apps if app.hosts[0].name not in mentioned_hosts}
    # A request could wake an application that is scaled to zero.
    active_hosts = [host for host, app in new_apps.items() if app.active_workloads or not app.workloads]
    visits = map_concurrently(
        lambda host: visitor.visit_app(new_apps[host]), active_hosts, most=_MAX_CONCURRENCY
    )
    label_counts = Counter(app.hosts[0].name.partition(".")[0] for app in apps)
    used_ids, drafts = set(suites.ID_TAG_PATTERN.findall(existing_text)), FeatureDrafts()
    for host, app in new_apps.items():
        if host not in visits:
            drafts.notes.append(f"no feature for {host}: its workloads are scaled to 0")
            continue
        problems = [*filter(None, map(_describe_problem, visits[host]))]
        drafts.notes.extend(problems)
        if not app.workloads and all(visit.outcome == "unclear" for visit in visits[host]):
            drafts.notes.append(f"no feature for {host}: no workload or web page was found for this host")
            continue
        label = host.partition(".")[0]
        # Try "wiki", "wiki-2" and so on, until both the file name and the scenario IDs are unused.
        for name in _generate_file_names(label if label_counts[label] == 1 else host):
            file = suite.features / FOLDER / f"{name}.feature"
            text = _render_feature(f"app-{name}", app, visits[host])
            ids = suites.ID_TAG_PATTERN.findall(text)
            if file not in drafts.files and not _is_taken(suite, file) and used_ids.isdisjoint(ids):
                drafts.files[file] = text
                used_ids.update(ids)
                break
    return drafts


def _find_mentioned_hosts(features: str, settings: Mapping[str, str]) -> set[str]:
    expanded = re.sub(r"\{([\w.-]+)\}", lambda match: settings.get(match[1], ""), features)
    without_comments = re.sub(r"(?m)^\s*#.*", "", expanded)
    return set(_STEP_WITH_HOST.findall(without_comments.lower()))


def _is_taken(suite: suites.Suite, file: Path) -> bool:
    return file.is_symlink() or file.exists() or suite.get_step_module(file).exists()


def _read_features(suite: suites.Suite) -> Iterator[str]:
    """Yield the text of each feature, including those that a suffix such as ".off" disables."""
    for file in suite.features.rglob("*.feature*"):
        with suppress(OSError, userfiles.Unreadable):  # A run reports such a file.
            yield userfiles.read_text(file)


def _generate_file_names(preferred: str) -> Iterator[str]:
    name = re.sub(r"[^a-z0-9]+", "-", preferred)[:_MAX_NAME_LENGTH].strip("-") or "host"
    yield name
    yield from (f"{name}-{number}" for number in itertools.count(2))


def _describe_problem(visit: Visit) -> str:
    consequence = {
        "broken": "the scenario fails until it is fixed",
        "unclear": "no scenario for this URL",
    }.get(visit.outcome)
    # A network error can quote the server, which must not add a line or a tag to the feature.
    detail = "".join(char if char.isprintable() and char != "@" else " " for char in visit.detail)
    return f"{consequence}: {visit.url} ({take_start(detail, _MAX_PROBLEM_LENGTH)})" if consequence else ""


def _render_feature(id_prefix: str, app: PublishedApp, visits: Sequence[Visit]) -> str:
    workload_steps = [
        f'the {workload.kind} "{workload.namespace}/{workload.name}" is available'
        for workload in app.active_workloads
    ]
    page_steps = [*dict.fromkeys(_format_step(visit) for visit in visits if visit.outcome != "unclear")]
    sections = (
        [
            "# Drafted by `clusterspec init`, which never changes this file again.",
            "# `clusterspec explain --steps` lists the steps that you can add.",
            "@conformance",
            f"Feature: {app.hosts[0].name} serves its users",
        ],
        _render_scenario(f"@id:{id_prefix}-runs @readonly", "The application runs", workload_steps),
        [f"  # Check this; {problem}" for problem in map(_describe_problem, visits) if problem],
        _render_scenario(
            f"@id:{id_prefix}-responds @readonly @needs:reach=websites",
            "A visitor gets a response",
            page_steps,
        ),
        _render_journey(id_prefix, visits),
    )
    return "\n\n".join("\n".join(lines) for lines in sections if lines) + "\n"


def _render_scenario(tags: str, title: str, steps: Sequence[str]) -> list[str]:
    lines = [f"    {'And' if index else 'Then'} {step}" for index, step in enumerate(steps)]
    return [f"  {tags}", f"  Scenario: {title}", *lines] if steps else []


def _format_step(visit: Visit) -> str:
    if visit.outcome == "broken":  # It is not known whether the repaired page will ask for a login.
        return f'the host "{host_of(visit.url)}" works for a visitor'
    verb, preposition = {
        "content": ("answers", "with"),
        "login": ("requires a login", "at"),
        "redirect": ("redirects", "to"),
    }[visit.outcome]
    return f'"{visit.url}" {verb}' + (f' {preposition} "{visit.detail}"' if visit.detail else "")


def _render_journey(id_prefix: str, visits: Sequence[Visit]) -> list[str]:
    """Render a signed-in scenario as a comment, because it needs an account."""
    candidates = [visit for visit in visits if visit.outcome != "redirect"]
    if (visit := max(candidates, key=lambda candidate: bool(candidate.login_host), default=None)) is None:
        return []
    login_host = quote(visit.login_host) or "HOST-OF-THE-LOGIN-FORM"
    if urlsplit(visit.url).scheme == "http" and login_host == host_of(visit.url):
        login_host = f"http://{login_host}"
    lines = (
        "To test as a signed-in user, add an existing account to the inventory:",
        "  [users.tester]",
        '  password_credential = "tester"',
        f'  hosts = ["{login_host}"]',
        "  [credentials.tester]",
        '  file = "tester.password"',
        "Then uncomment this scenario, and choose a text that only a signed-in user sees.",
        "",
        f"@id:{id_prefix}-journey @browser @needs:users.tester",
        "Scenario: A user signs in",
        f'  Given "tester" is signed in to "{visit.url}"',
        '  Then she sees "tester"',
    )
    return [f"  # {line}" if line else "" for line in lines]
