"""Reusable steps for restore tests, which restore a backup and check the restored data.

In the steps, "the copy" is the temporary restored data and any application started on it, and "the original" is the
live application. The `questions` module checks the restored data on its own, and `comparisons` compares it with the
live data.

The docstrings of the steps are the usage examples that `clusterspec explain` prints.
"""

from collections.abc import Callable, Sequence
from datetime import timedelta
from pathlib import Path

from pytest_bdd import given, parsers, then, when

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import encode_base64
from clusterspec.journeys.restores import questions
from clusterspec.journeys.restores.comparison import questions as comparisons
from clusterspec.journeys.restores.comparison.result import Comparison, ComparisonScope
from clusterspec.journeys.restores.drill import RestoreTest
from clusterspec.journeys.shared.record import Recorder, no_findings
from clusterspec.journeys.shared.sentences import Sentence, capture_argument
from clusterspec.probes.outcomes import CannotObserve

RESTORE_STEP_PATTERN = (
    rf"the newest backup of {capture_argument('data')}(?: by {capture_argument('plan')})?"
    rf" is restored(?: from {capture_argument('path')})?"
)
"""The pattern with which every restore step begins. A scenario with such a step is a restore test.

`data` names the data that was backed up, `plan` optionally names the backup, and `path` selects files in the backup.
"""
_RESTORED = parsers.re(RESTORE_STEP_PATTERN)
_BY_COMMAND = parsers.re(
    rf"{RESTORE_STEP_PATTERN}(?: in the image {capture_argument('image')}"
    rf"(?: with the Secrets? {capture_argument('secrets')})?)? by this command:?"
)
_STARTED = parsers.re(
    rf"(?:its application|the (?P<kind>Deployment|StatefulSet|DaemonSet) {capture_argument('name')})"
    " is started on the copy"
    r"(?P<uninitialised> without its init containers)?"
)
_EXCEPT = rf"(?:,? except {capture_argument('excepted')})?"
_SCOPE = rf"(?P<strict>, also those that its backup excludes)?{_EXCEPT}"
_SIGNED_IN = (
    rf"(?:,? with the (?P<scheme>password|token) {capture_argument('secret')}"
    rf"(?: of {capture_argument('user')})?)?"
)


@given(_RESTORED)
@when(_RESTORED)
def backup_is_restored(
    drill: RestoreTest, sentence: Sentence, record: Recorder, data: str, plan: str | None, path: str | None
) -> None:
    """Given the newest backup of "wiki/data" is restored.

    Given the newest backup of "wiki/data-postgres-0" by "nightly-dump" is restored from "wiki-*.sql.gz".
    """
    restored = drill.restore(sentence.text(data), sentence.text(plan or ""), sentence.text(path or ""))
    record("what was restored", str(restored))


@given(_BY_COMMAND)
@when(_BY_COMMAND)
def backup_is_restored_by_command(
    drill: RestoreTest,
    sentence: Sentence,
    record: Recorder,
    docstring: str,
    data: str,
    plan: str | None,
    path: str | None,
    image: str | None,
    secrets: str | None,
) -> None:
    """Given the newest backup of "wiki/data" is restored by this command:.

    Given the newest backup of "wiki/data" is restored in the image "kopia" with the Secret "s3" by this command:.
    """
    arguments = [sentence.text(argument or "") for argument in (data, plan, path, image, secrets)]
    restored = drill.restore_by(docstring, *arguments[:4], secrets=arguments[4].replace(",", " ").split())
    record("what was restored", str(restored))


@given(_STARTED)
@when(_STARTED)
def application_is_started(
    drill: RestoreTest,
    sentence: Sentence,
    record: Recorder,
    kind: str | None,
    name: str | None,
    uninitialised: str | None,
) -> None:
    """When its application is started on the copy.

    When the Deployment "wiki/wiki" is started on the copy without its init containers.
    """
    workload = Ref(kind, *sentence.named(name)) if kind and name else None
    record("what was started", str(drill.start(workload, initialised=not uninitialised)))


@then(parsers.re(rf'the file {capture_argument("path")} of the copy (?:has "(?P<text>.+)"|is not empty)'))
def file_has(drill: RestoreTest, sentence: Sentence, path: str, text: str | None) -> None:
    """Then the file "/data/pages/start.txt" of the copy has "Welcome".

    Then the file "/data/secret_key" of the copy is not empty.
    """
    no_findings(questions.check_file(drill, sentence.text(path), sentence.expand_nonempty(text)))


@then(
    parsers.re(
        r'the query "(?P<statement>.+?)"'
        rf"(?: in the database {capture_argument('database')}| in the SQLite file {capture_argument('file')})?"
        r' of the copy gives "(?P<row>.+)"'
    )
)
def query_gives(
    drill: RestoreTest, sentence: Sentence, statement: str, database: str | None, file: str | None, row: str
) -> None:
    """Then the query "select name, admin from users" of the copy gives "alice | 1".

    Then the query "select count(*) > 100 from pages" in the database "wiki" of the copy gives "t".
    Then the query "select name from user" in the SQLite file "/data/wiki.db" of the copy gives "alice".
    """
    no_findings(
        questions.check_row(drill, *(sentence.text(word or "") for word in (statement, row, database, file)))
    )


@then(
    parsers.re(
        rf'the page {capture_argument("path")}(?: on port (?P<port>\d+))? of the copy has "(?P<text>.+)"'
    )
)
def page_has(drill: RestoreTest, sentence: Sentence, path: str, port: str | None, text: str) -> None:
    """Then the page "/wiki/Runbooks" of the copy has "Restoring etcd".

    Then the page "/status" on port 9000 of the copy has "ok".
    """
    no_findings(
        questions.check_page(drill, sentence.text(path), sentence.expand_nonempty(text), int(port or 0))
    )


@then(parsers.re(r"the restored backup is at most (?P<number>\d+) (?P<unit>hour|day)s? old"))
def backup_is_young(drill: RestoreTest, number: str, unit: str) -> None:
    """Then the restored backup is at most 26 hours old."""
    no_findings(questions.check_age(drill, timedelta(**{f"{unit}s": int(number)})))


def _build_scope(sentence: Sentence, exclusions: str | None, strict: str | None = None) -> ComparisonScope:
    patterns = (pattern.strip() for pattern in sentence.text(exclusions or "").split(","))
    return ComparisonScope(tuple(filter(None, patterns)), is_strict=bool(strict))


def _record_comparison(
    restore_test: RestoreTest, record: Recorder, comparison: Comparison
) -> Sequence[Finding]:
    """Record a comparison and return its findings. Raise CannotObserve if nothing was compared.

    `comparison.noun` names the kind of item, such as "files". `same` counts the matching items, `later` counts the
    items that are newer than the backup, and `losses` describes the data that the backup lacks.
    """
    record(f"the {comparison.noun} of the copy", str(comparison))
    findings = comparison.findings(restore_test)
    restore_test.compared += comparison.same
    if comparison.same or comparison.losses:
        return findings
    # A new Git server has no repository yet; its files and rows show whether it was restored.
    is_unused_git_server = comparison.noun == "repositories" and not (comparison.notes or comparison.later)
    if not (is_unused_git_server and restore_test.compared):
        advice = "Run the restore test again after the application has stored data and been backed up."
        reason = f"no {comparison.noun} were compared ({comparison}). {advice}"
        raise CannotObserve(f"the restored {comparison.noun}", "the restore test", reason)
    return findings


def _build_auth_header(
    sentence: Sentence,
    credential: Callable[[str], Path],
    scheme: str | None,
    secret: str | None,
    user: str | None,
) -> dict[str, str]:
    """Build the Authorization header from the inventory credential named `secret`.

    For a credential named "APPLICATION-admin", the user defaults to that application's administrator.
    """
    if not secret:
        return {}
    value = credential(secret).read_text(encoding="utf-8").strip()
    if scheme == "token":
        return {"Authorization": f"Bearer {value}"}
    application = secret.removesuffix("-admin")
    administrator = (
        application in sentence.inventory.relying_parties
        and sentence.inventory.relying_parties[application].administrator
    )
    user_and_password = f"{sentence.text(user or '') or administrator or secret}:{value}"
    return {"Authorization": f"Basic {encode_base64(user_and_password)}"}


@then(parsers.re(rf"the copy has the files of the original{_SCOPE}"))
def has_files(
    drill: RestoreTest, sentence: Sentence, record: Recorder, strict: str | None, excepted: str | None
) -> None:
    """Then the copy has the files of the original.

    Then the copy has the files of the original, also those that its backup excludes, except "/data/thumbnails, *.log".
    """
    comparison = comparisons.compare_files(drill, _build_scope(sentence, excepted, strict))
    no_findings(_record_comparison(drill, record, comparison))


@then(
    parsers.re(
        r"the copy has the rows of the original"
        rf"(?: in the database {capture_argument('database')}| in the SQLite file {capture_argument('file')})?{_SCOPE}"
    )
)
def has_rows(
    drill: RestoreTest,
    sentence: Sentence,
    record: Recorder,
    database: str | None,
    file: str | None,
    strict: str | None,
    excepted: str | None,
) -> None:
    """Then the copy has the rows of the original.

    Then the copy has the rows of the original in the database "wiki", except "search_*, jobs".
    Then the copy has the rows of the original in the SQLite file "/data/wiki.db".
    """
    scope = _build_scope(sentence, excepted, strict)
    comparison = comparisons.compare_rows(
        drill, scope, sentence.text(database or ""), sentence.text(file or "")
    )
    no_findings(_record_comparison(drill, record, comparison))


@then(
    parsers.re(rf"the copy serves every repository of the original with its last commit{_SIGNED_IN}{_EXCEPT}")
)
def serves_repositories(
    drill: RestoreTest,
    sentence: Sentence,
    record: Recorder,
    credential: Callable[[str], Path],
    scheme: str | None,
    secret: str | None,
    user: str | None,
    excepted: str | None,
) -> None:
    """Then the copy serves every repository of the original with its last commit.

    Then the copy serves every repository of the original with its last commit, with the password "git" of "root".
    """
    headers = _build_auth_header(sentence, credential, scheme, secret, user)
    comparison = comparisons.compare_repositories(drill, _build_scope(sentence, excepted), headers)
    no_findings(_record_comparison(drill, record, comparison))


@then(
    parsers.re(
        rf"the page {capture_argument('path')} of the copy lists every {capture_argument('name')} of the original, "
        rf"dated by {capture_argument('date')}{_SIGNED_IN}"
    )
)
def page_lists(
    drill: RestoreTest,
    sentence: Sentence,
    record: Recorder,
    credential: Callable[[str], Path],
    path: str,
    name: str,
    date: str,
    scheme: str | None,
    secret: str | None,
    user: str | None,
) -> None:
    """Then the page "/api/albums" of the copy lists every "id" of the original, dated by "createdAt".

    Then the page "/api/notes" of the copy lists every "id" of the original, dated by "added", with the token "notes".
    """
    headers = _build_auth_header(sentence, credential, scheme, secret, user)
    comparison = comparisons.compare_items(drill, sentence.text(path), name, date, headers)
    no_findings(_record_comparison(drill, record, comparison))
