"""The conclusions from records that Chromium has made, replayed without a browser, and from edited copies of them."""

import base64
import gzip
from dataclasses import replace

import pytest

from clusterspec.probes.browser import data_verdicts, refused_writes
from clusterspec.probes.browser.data_record import DataRecord, WritePattern
from clusterspec.probes.browser.data_verdicts import Fate, Target
from tests.unit.probes.browser import data_records

# The final fate of the typed text, and a part of the refusal.
EXPECTED = {
    "stored": (Fate.REMOVED, ""),
    "hidden-action": (Fate.REMOVED, ""),
    "standing-banner": (Fate.REMOVED, ""),
    "optimistic": (Fate.REMOVED, ""),
    "service-worker": (Fate.REMOVED, ""),
    "deleted-early": (Fate.REMOVED, ""),
    "fails-after-saving": (Fate.REMOVED, ""),
    "search": (Fate.QUERIED, ""),
    "preview": (Fate.QUERIED, ""),
    "one-time": (Fate.ACCEPTED, ""),
    "lost": (Fate.ACCEPTED, ""),
    "expected-error": (Fate.REFUSED, ""),
    "error-echo": (Fate.REFUSED, "the alert “The table is full” after HTTP 200 for POST /error-echo"),
    "opaque": (Fate.REFUSED, "HTTP 413 for POST /opaque/large “Too large”"),
    "json-error": (Fate.REFUSED, "“Database is locked”"),
    "sent-to-login": (Fate.REFUSED, "a redirect to a login page"),
    "shared-worker": (Fate.REFUSED, "HTTP 507"),
    "service-worker-refused": (Fate.REFUSED, "“Disk is full”"),
    "never-sent": (Fate.NOT_SENT, ""),
    "fails-before-saving": (Fate.NOT_SENT, ""),
    "unnamed-deletion": (Fate.NOT_SENT, ""),
    "deletion-refused": (Fate.READ_BACK, ""),
    "wrong-cleanup": (Fate.READ_BACK, ""),
}


def load(name):
    return data_records.load(data_records.FOLDER / f"{name}.json")


@pytest.mark.parametrize("name", EXPECTED)
def test_a_recorded_journey_gets_the_conclusions_of_its_setup(name):
    record, (fate, message) = load(name), EXPECTED[name]
    refusals = [str(refusal) for refusal in refused_writes.list_refusals(record)]
    lost = [each for each in data_verdicts.list_unconfirmed(record) if data_verdicts.is_lost(record, each)]
    assert data_verdicts.get_fate(record, record.typed[0]) is fate
    assert [message in refusal for refusal in refusals] == [True] * bool(message), refusals
    assert bool(lost) is (name == "lost")
    assert bool(data_verdicts.list_unsent_texts(record)) is (fate is Fate.NOT_SENT)
    assert data_verdicts.may_have_leftovers(record, is_named=True) is fate.may_be_stored
    assert bool(refused_writes.list_refused_deletions(record)) is (name == "deletion-refused")


def test_an_alert_is_an_answer_unless_a_fresh_load_has_it_too():
    record = load("standing-banner")
    record.loads = [replace(each, text=each.text.replace("Cron has failed", "")) for each in record.loads]
    assert "Cron has failed" in str(*refused_writes.list_refusals(record))


def test_an_error_counts_unless_the_scenario_expects_or_allows_it():
    record = load("expected-error")
    record.sightings.clear()
    assert refused_writes.list_refusals(record)
    record.allowed.append(WritePattern("/expected-*"))
    assert not refused_writes.list_refusals(record)


@pytest.mark.parametrize(
    ("text", "is_error"),
    [
        ("Copy it now, you cannot see it again", False),
        ("Saved with 0 errors", False),
        ("Cannot save it", True),
    ],
)
def test_a_message_without_an_error_style_is_decided_by_its_words(text, is_error):
    record = load("error-echo")
    record.alerts = [replace(alert, text=text, is_red=False) for alert in record.alerts]
    assert bool(refused_writes.list_refusals(record)) is is_error


def test_an_absent_item_is_not_lost_without_the_rest_of_its_list():
    record = load("lost")
    record.loads = [replace(each, text="Please sign in") for each in record.loads]
    (sighting,) = data_verdicts.list_unconfirmed(record)
    assert not data_verdicts.is_lost(record, sighting)


def test_an_unanswered_write_may_have_left_data():
    record = load("opaque")
    record.writes[0].status, record.writes[0].failure = 0, "connection"
    assert data_verdicts.may_have_leftovers(record, is_named=True)


def test_a_deletion_that_may_lack_its_confirmation_has_removed_nothing():
    assert data_verdicts.may_have_leftovers(load("stored"), is_named=True, deletions_before=0)


@pytest.mark.parametrize(
    ("name", "target", "expected"),
    [
        ("wrong-cleanup", Target(), False),
        ("wrong-cleanup", Target(is_on_own_page=True), True),
        ("error-echo", Target(is_on_own_page=True), False),
        ("wrong-cleanup", Target(follows_own_step=True), True),
        ("wrong-cleanup", Target(is_on_own_page=True, follows_own_step=True, is_in_other_item=True), False),
        ("wrong-cleanup", Target(is_on_own_page=True, is_in_other_item=True, explains_deletion=True), True),
        ("error-echo", Target(is_in_own_item=True), True),
        ("wrong-cleanup", Target(follows_own_step=True, is_beside_other_text=True), True),
        ("wrong-cleanup", Target(is_on_own_page=True, is_beside_other_text=True), False),
    ],
)
def test_a_deletion_needs_evidence_of_ownership(name, target, expected):
    assert data_verdicts.may_delete(load(name), target) is expected


@pytest.mark.parametrize("encode", [base64.b64encode, gzip.compress])
def test_a_text_is_found_in_an_encoded_body(encode):
    record = DataRecord()
    record.add_text("Jar u1")
    assert record.add_write("PUT", "http://app.test/", encode(b"Jar u1"), action=1, is_own=True).texts == {
        "Jar u1"
    }


def test_a_shortened_error_is_marked():
    record = load("error-echo")
    record.alerts = [replace(alert, text="The table is full. " * 20) for alert in record.alerts]
    assert " …” after HTTP 200" in str(*refused_writes.list_refusals(record))
