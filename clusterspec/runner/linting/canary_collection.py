"""Validates the `@canary` scenarios and their command-line options before anything runs.

A canary is test data whose survival later runs check. Its scenario has creating steps (between `CREATE_STEP` and
`CHECK_STEP`), which later runs skip, followed by checking steps, which therefore must not depend on them.
"""

from collections.abc import Iterator, Sequence

import pytest
from pytest_bdd.parser import Step

from clusterspec.core import suites
from clusterspec.journeys.steps.canaries import CHECK_STEP, CREATE_STEP
from clusterspec.journeys.steps.http_client import is_secret_name
from clusterspec.journeys.steps.placeholders import list_names
from clusterspec.runner import options
from clusterspec.runner.collection import scenarios
from clusterspec.runner.linting import library_steps

TAG = "canary"


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare ``--create-canaries`` and ``--reset-canary``."""
    group = parser.getgroup("clusterspec")
    group.addoption(
        "--create-canaries", action="store_true", help="create the selected canaries that have no record yet"
    )
    group.addoption(
        "--reset-canary",
        action="append",
        default=[],
        metavar="NAME",
        help="replace the canary of this scenario, feature or category with a new one (repeatable)",
    )


def may_create(config: pytest.Config) -> bool:
    """Return whether this run may create a canary that has no record."""
    return (
        bool(config.getoption("create_canaries"))
        or options.get_inventory(config).cluster.canaries == "automatic"
    )


def is_reset_requested(item: pytest.Item) -> bool:
    """Return whether the user asked for this scenario's canary to be replaced."""
    selectors: list[str] = item.config.getoption("reset_canary") or []
    return any(suites.matches_selector(selector, scenarios.get_name(item)) for selector in selectors)


def filter_canaries(items: Sequence[pytest.Item]) -> list[pytest.Item]:
    """Return the scenarios that are canaries."""
    return [*filter(_is_canary, scenarios.filter_scenarios(items))]


def _is_canary(item: pytest.Item) -> bool:
    if not item.get_closest_marker(TAG) or not (template := scenarios.template(item)):
        return False
    # A suite may register a marker of the same name for another purpose, such as canary deployments.
    markers: list[str] = item.config.getini("markers")
    has_own_marker = len({line for line in markers if line.partition(":")[0].strip() == TAG}) > 1
    return not has_own_marker or any(step.name in {CREATE_STEP, CHECK_STEP} for step in template.steps)


def find_creating_steps(steps: Sequence[Step]) -> slice[int, int, None]:
    """Return the range of the steps between the two canary steps."""
    texts = [step.name for step in steps]
    return slice(texts.index(CREATE_STEP) + 1, texts.index(CHECK_STEP))


def list_stored_names(steps: Sequence[Step]) -> list[str]:
    """Return the names of the values that a creating step saves and a checking step uses."""
    creating_steps = find_creating_steps(steps)
    candidates, stored_names = _list_saved_names(steps[creating_steps]), set[str]()
    for step in steps[creating_steps.stop :]:
        stored_names |= candidates & _list_used_names(step)
        candidates -= _list_saved_names([step])
    return sorted(stored_names)


def _list_saved_names(steps: Sequence[Step]) -> set[str]:
    return {name for call in library_steps.find_calls(steps) if (name := call.arguments.get("save_as"))}


def _list_used_names(step: Step) -> set[str]:
    cells = [str(cell) for row in step.datatable.raw() for cell in row] if step.datatable else []
    return {name for text in (step.name, step.docstring or "", *cells) for name in list_names(text)}


def _reads_earlier_response(steps: Sequence[Step]) -> bool:
    """Whether a step reads an HTTP response before any of these steps has sent a request."""
    for call in library_steps.find_calls(steps):
        # The pattern of a request step has the group "body_format"; that of a response step has "response_part".
        if not call.is_deferred and call.arguments.keys() & {"body_format", "response_part"}:
            return "response_part" in call.arguments
    return False


def _list_check_settings(steps: Sequence[Step]) -> Iterator[tuple[str | None, str, dict[str, str]]]:
    """Yield the user (None if anonymous), base URL and credentials with which each checking step would run.

    Nothing is executed: the named groups of each step's pattern show whether the step sets a header, switches the user
    or logs in. The user "" is the default user, who is also "a visitor". `afterwards` steps are ignored.
    """
    user, base_url, is_checking = "", "", False
    credentials: dict[str, dict[str, str]] = {"": {}}  # by user; those of "" apply to every user
    for call in library_steps.find_calls(steps):
        arguments, text = call.arguments, call.step.name
        is_checking |= text == CHECK_STEP
        if call.is_deferred:
            continue
        if header := arguments.get("header"):
            if is_secret_name(header):
                credentials.setdefault(arguments["user"], {})[header.lower()] = arguments["value"]
            continue
        user = "" if arguments.get("visitor") else arguments.get("user") or user
        own_credentials = credentials.setdefault(user, {})
        if text.startswith("the base URL is"):
            base_url = arguments["url"]
        elif "fresh" in arguments:  # Only the pattern of the browser login step has this group.
            base_url = own_credentials["browser session"] = arguments["url"]
        elif text.endswith("uses basic authentication"):
            own_credentials["basic authentication"] = user
        elif text.endswith(("also sends cookies", "also send cookies")):
            own_credentials["cookies"] = "sent"
        elif is_checking and "user" in arguments:
            used_base = base_url if arguments.get("url", "").startswith("/") else ""
            sent_credentials = {
                name: value for name, value in (credentials[""] | own_credentials).items() if value
            }
            yield (None, used_base, {}) if arguments.get("anonymous") else (user, used_base, sent_credentials)


def relies_on_skipped_setup(steps: Sequence[Step]) -> bool:
    """Return whether the checking steps would act differently in later runs, and so falsely report data loss."""
    later_steps = list(steps)
    del later_steps[find_creating_steps(steps)]
    return list(_list_check_settings(steps)) != list(_list_check_settings(later_steps))


def _find_mistake(item: pytest.Item, steps: Sequence[Step]) -> str:
    canary_steps = [step.name for step in steps if step.name in {CREATE_STEP, CHECK_STEP}]
    if not _is_canary(item):
        return f"needs the tag @{TAG}" if canary_steps else ""
    if canary_steps != [CREATE_STEP, CHECK_STEP]:
        return f"needs the step “Given {CREATE_STEP}” and, after the creating steps, “When {CHECK_STEP}”"
    if scenarios.get_phase(item) in {"bootstrap", "decision"}:
        return "must be @conformance or @disruptive; `-m bootstrap` also runs @conformance canaries"
    return next(_list_step_mistakes(steps), "")


def _list_step_mistakes(steps: Sequence[Step]) -> Iterator[str]:
    creating = find_creating_steps(steps)
    checking_steps = steps[creating.stop + 1 :]
    if not steps[creating]:
        yield f"has no creating step after “{CREATE_STEP}”"
    if not any(step.type == "then" and not step.name.startswith("afterwards") for step in checking_steps):
        yield f"has no Then after “{CHECK_STEP}”, so later runs would check nothing"
    if _reads_earlier_response(steps[creating.stop :]):
        yield f"checks the response to a creating step; send a request after “{CHECK_STEP}”"
    if relies_on_skipped_setup(steps):
        yield (
            "relies on a user, login or base URL from its creating steps, which later runs skip; "
            f"set it before “{CREATE_STEP}” or again after “{CHECK_STEP}”"
        )
    if any("unique" in _list_used_names(step) for step in steps[: creating.start]):
        yield f"uses {{unique}} before “{CREATE_STEP}”, where it changes in every run"
    secret_names = {
        call.arguments.get("save_as", "")
        for call in library_steps.find_calls(steps[creating])
        if any(call.arguments.get(group) for group in ("secret", "host"))
        or any(is_secret_name(call.arguments.get(group, "")) for group in ("save_as", "selector"))
    }
    if stored_secrets := ", ".join(sorted(secret_names.intersection(list_stored_names(steps)))):
        yield (
            f"needs the secret {stored_secrets} in later runs, but secrets are not stored; "
            f"save it before “{CREATE_STEP}”"
        )


def pytest_itemcollected(item: pytest.Item) -> None:
    """Report a malformed canary scenario as a collection error."""
    if (template := scenarios.template(item)) and (mistake := _find_mistake(item, template.steps)):
        location = f"{scenarios.get_feature_path(item)}:{template.line_number}"
        report = pytest.CollectReport(location, "failed", f"“{template.name}” {mistake}", [])
        item.config.hook.pytest_collectreport(report=report)


@pytest.hookimpl(tryfirst=True)
def pytest_collection_finish(session: pytest.Session) -> None:
    """Reject a reset that would have no effect."""
    if session.testsfailed:
        return
    selectors: list[str] = session.config.getoption("reset_canary") or []
    for selector in selectors:
        names = [scenarios.get_name(item) for item in filter_canaries(session.items)]
        if not any(suites.matches_selector(selector, name) for name in names):
            raise pytest.UsageError(
                f"--reset-canary: {selector} is not among this run's @{TAG} scenarios "
                f"({', '.join(map(str, names)) or 'there are none'})"
            )
