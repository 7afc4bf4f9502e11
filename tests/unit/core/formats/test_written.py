"""Inventories and pins as people write and save them."""

import os
from pathlib import Path

import pytest

from clusterspec.core import userfiles
from clusterspec.runner.collection import pins
from clusterspec.target.inventory import InventoryErrors, load
from clusterspec.target.resources import process_locks

TEXT = """\
[cluster]
name = "home"
context = "Zürich"
domain = "home.example.org"
kubernetes_version = "v1.32.1"
[[nodes]]
name = "worker0"
role = "worker"
address = "192.0.2.21"
[timeouts]
etcd = "90s"
"""


@pytest.fixture
def read(tmp_path):
    def loaded(text=TEXT, encoding="utf-8", newline="\n"):
        (tmp_path / "home.toml").write_text(text, encoding=encoding, newline=newline)
        return load(tmp_path / "home.toml")

    return loaded


def errors(read, text):
    with pytest.raises(InventoryErrors) as raised:
        read(text)
    return raised.value.errors


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("newline", ["\r\n", "\r"], ids=repr)
def test_inventory_loads_the_same_in_any_unicode_encoding_and_line_ending(read, encoding, newline):
    assert read(TEXT, encoding, newline) == read()


@pytest.mark.parametrize(
    ("written", "seconds"),
    [
        ("1m30s", 90),
        ("2h30m", 9000),
        ("3h0m0s", 10800),
        ("7d", 604800),
        ("1w1d", 691200),
        ("1m0.5s", 60.5),
        ("1s700ms", 1.7),
    ],
)
def test_duration_can_combine_several_units(read, written, seconds):
    assert read(TEXT.replace("90s", written)).timeouts["etcd"].within == seconds


@pytest.mark.parametrize("written", ["1M", "1h30", "h", "-1s", "1,5h", "32d", "0h0m"])
def test_invalid_timeout_is_reported_under_the_key_used_in_the_file(read, written):
    text = TEXT.replace("90s", written)
    assert [each.key for each in errors(read, text)] == ["timeouts.etcd.within"]
    assert [each.key for each in errors(read, text.replace("timeouts", "patience"))] == [
        "patience.etcd.within"
    ]


def test_patience_is_an_alias_for_timeouts(read):
    assert read(TEXT.replace("timeouts", "patience")) == read()
    assert read(TEXT + '[patience]\nvault = "7s"').timeouts["vault"].within == 7
    assert "in both" in errors(read, TEXT + '[patience]\netcd = "7s"')[0].found
    assert 'did you mean "timeouts"' in errors(read, TEXT.replace("timeouts", "timeout"))[0].found


def test_trailing_dot_version_suffix_and_fqdn_node_name_are_accepted(read):
    text = (
        TEXT.replace("example.org", "example.org.")
        .replace("1.32.1", "1.32.1+k3s1")
        .replace("worker0", "w.example.org")
    )
    found = read(text)
    assert (found.cluster.domain, found.cluster.kubernetes_version) == ("home.example.org", "v1.32.1+k3s1")
    assert found.nodes[0].name == "w.example.org"


def test_a_zone_may_expire_after_more_than_a_month(tmp_path):
    text = (Path(__file__).parents[4] / "inventories/example-live.toml").read_text()
    (tmp_path / "home.toml").write_text(text.replace("[dns]\n", '[dns]\nexpire = "1000h"\n'))
    assert load(tmp_path / "home.toml").dns.expire == 3_600_000


def test_a_pool_address_without_a_prefix_length_is_rejected_with_a_suggestion(read):
    (error,) = errors(read, TEXT + '[[pools]]\nname = "a"\naddresses = ["10.0.3.2"]\nauto_assign = true')
    assert error.allowed.endswith('"10.0.3.2/32"')


@pytest.mark.parametrize(
    ("line", "cause"), [('a =\u00a0"b"', "no-break space"), ("a = “b”", "typographic"), ("```", "code block")]
)
def test_characters_pasted_from_a_document_are_named_in_the_error(read, line, cause):
    assert cause in errors(read, TEXT + line)[0].found


def test_at_most_100_errors_are_listed(read):
    found = errors(read, "".join(f"key{number} = 1\n" for number in range(5000)) + TEXT)
    assert (len(found), found[-1].found) == (101, "more than these 100 errors")


def test_dots_in_strings_and_comments_do_not_count_as_nesting(tmp_path):
    dots = "a." * 50
    (tmp_path / "it").write_text(
        f"# {dots}\n'{dots}' = \"\\\"{dots}\"\nb = '''\n'{dots}'''\nc = \"\"\"\n{dots}\"\"\"\nd = {[1.5] * 50}"
    )
    assert list(userfiles.read_toml(tmp_path / "it").values()) == [f'"{dots}', f"'{dots}", dots, [1.5] * 50]


def test_whitespace_in_the_pins_file_is_ignored():
    plain = "[conformance]\na[x y]: run\nb: unsupported no VPS\n"
    assert pins.parse(
        "\ufeff# mine\n [conformance] \r\n\ta[x y] : run \nb:  unsupported  no VPS\t\n"
    ) == pins.parse(plain)


def test_temporary_folder_owned_by_another_user_is_not_used(tmp_path, monkeypatch):
    monkeypatch.setattr(process_locks.tempfile, "tempdir", str(tmp_path))
    with process_locks.create_locked_folder("trial", "abc123") as first:
        assert first.parent.stat().st_mode & 0o777 == 0o700
        # For this other user, the folder of their name belongs to somebody else.
        monkeypatch.setattr(os, "getuid", lambda: 54321)
        (process_locks.get_parent_directory("trial") / "planted-1").mkdir(parents=True)
        with process_locks.create_locked_folder("trial", "abc123") as second:
            assert second.parent == tmp_path
        assert process_locks.find_orphaned_folders("trial") == ()
