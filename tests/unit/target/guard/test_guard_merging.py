"""Merging a command's changes to its private kubeconfig into the user's files."""

import stat
from dataclasses import replace

import pytest

from clusterspec.target.guard import contexts, merging
from tests.unit.target.guard.files import CA, HOME, WORK, cluster, document, entries, load, read, user, write

REBUILT = entries("home", cluster_entry=cluster("home", **{CA: "bmV3"}), user_entry=user("rebuilt"))
NEW = entries("new")
DEFAULTS = {"cluster_name": "default", "user_name": "default"}


def oidc(token, issuer="https://sso.invalid", client="kubernetes"):
    config = {"idp-issuer-url": issuer, "client-id": client, "id-token": f"guard-id-token-{token}"}
    return {"auth-provider": {"name": "oidc", "config": config}}


def with_sso(name, entry, user_name="sso"):
    return entries(name, user_name=user_name, user_entry=entry)


def merge(tmp_path, files, written, current="", *, allowed=("home",)):
    """Merge a private kubeconfig that began with the allowed contexts, and now has the written ones."""
    digests = {name: merging.hash_context(contexts.read_context(files, name)) for name in allowed}
    private = tmp_path / "private" / "config"
    if isinstance(written, str):
        private.parent.mkdir()
        private.write_text(written)
    else:
        write(private, *written, current=current)
    merging.merge_changes(private, files, digests, next(iter(allowed), ""))


# The user's entries before, the private kubeconfig afterwards, and the user's entries afterwards.
MERGES = {
    "a rebuilt cluster replaces its context": (
        ([HOME, WORK], "home"),
        ([REBUILT], "home"),
        ([REBUILT, WORK], "home"),
    ),
    "the confirmed context may move to another server": (
        ([HOME], "home"),
        ([entries("home", cluster_entry=cluster("moved"))], "home"),
        ([entries("home", cluster_entry=cluster("moved"))], "home"),
    ),
    "a new context becomes current": (([HOME], "home"), ([HOME, NEW], "new"), ([HOME, NEW], "new")),
    "a new context that is not selected": (([HOME], "home"), ([HOME, NEW], "home"), ([HOME, NEW], "home")),
    "no current context": (([HOME], ""), ([HOME, NEW], "new"), ([HOME, NEW], "new")),
    "the user's context switch stays": (([HOME, WORK], "work"), ([NEW], "new"), ([HOME, WORK, NEW], "work")),
    "a replaced file deletes nothing": (([HOME], "home"), ([NEW], "new"), ([HOME, NEW], "new")),
    "another cluster's context is not overwritten": (
        ([HOME, WORK], "home"),
        ([{**NEW, "context": {"work": NEW["context"]["new"]}}], "work"),
        ([HOME, WORK, {**NEW, "context": {"work-1": NEW["context"]["new"]}}], "work-1"),
    ),
    "a context of the same name and server is overwritten": (
        ([HOME, WORK], "home"),
        ([entries("work", user_entry=user("renewed"))], ""),
        ([HOME, entries("work", user_entry=user("renewed"))], "home"),
    ),
    "another cluster's entries are not overwritten": (
        ([HOME, entries("work", **DEFAULTS), entries("lab", cluster_name="default-1")], "home"),
        ([entries("new", **DEFAULTS)], ""),
        (
            [
                HOME,
                entries("work", **DEFAULTS),
                entries("lab", cluster_name="default-1"),
                entries("new", cluster_name="default-2", user_name="default-1"),
            ],
            "home",
        ),
    ),
    "an equal entry stays shared": (
        ([HOME, WORK], "home"),
        ([entries("new", user_name="work-user", user_entry=user("work"))], ""),
        ([HOME, WORK, entries("new", user_name="work-user", user_entry=user("work"))], "home"),
    ),
    "a context without a user": (
        ([HOME], "home"),
        ([entries("new", user_name="")], ""),
        ([HOME, entries("new", user_name="")], "home"),
    ),
    "a refreshed OIDC token reaches every context of its user": (
        ([with_sso("home", oidc(1)), with_sso("work", oidc(1))], "home"),
        ([with_sso("home", oidc(2))], "home"),
        ([with_sso("home", oidc(2)), with_sso("work", oidc(2))], "home"),
    ),
    **{
        f"another OIDC {key} gets its own user": (
            ([with_sso("home", oidc(1)), with_sso("work", oidc(1))], "home"),
            ([with_sso("home", oidc(2, **{key: "other"}))], "home"),
            (
                [
                    {"user": {"sso": oidc(1)}},
                    with_sso("home", oidc(2, **{key: "other"}), "sso-1"),
                    with_sso("work", oidc(1)),
                ],
                "home",
            ),
        )
        for key in ("issuer", "client")
    },
    "a deleted context is no longer current": (([HOME, WORK], "home"), ([], ""), ([WORK], "")),
    "a deletion keeps another current context": (([HOME, WORK], "work"), ([], ""), ([WORK], "work")),
    "a deletion keeps the entries that the command kept": (
        ([HOME, WORK], "work"),
        ([{"cluster": HOME["cluster"]}], ""),
        ([{"cluster": HOME["cluster"]}, WORK], "work"),
    ),
    "a deletion keeps the entries of other contexts": (
        ([HOME, entries("work", cluster_name="home-cluster")], "work"),
        ([], ""),
        ([entries("work", cluster_name="home-cluster")], "work"),
    ),
}


@pytest.mark.parametrize(("before", "written", "after"), MERGES.values(), ids=MERGES)
def test_changes_are_merged_without_harming_other_contexts(before, written, after, tmp_path):
    file = write(tmp_path / "config", *before[0], current=before[1])
    merge(tmp_path, [file], *written)
    assert read(file) == document(*after[0], current=after[1])


@pytest.mark.parametrize("written", [[HOME], "", "[", "kind: Config"], ids=str)
def test_an_unchanged_or_damaged_private_kubeconfig_leaves_the_file_as_it_is(written, tmp_path):
    file = write(tmp_path / "config", HOME, WORK, current="home")
    file.write_text(content := f"# a comment\n{file.read_text()}")
    merge(tmp_path, [file], written, "home")
    assert file.read_text() == content


def test_deleting_one_allowed_context_keeps_the_other(tmp_path):
    file = write(tmp_path / "config", HOME, WORK, current="home")
    merge(tmp_path, [file], [HOME], "home", allowed=("home", "work"))
    assert read(file) == document(HOME, current="home")


def test_deleting_a_context_that_the_user_has_already_deleted_changes_nothing(tmp_path):
    file = write(tmp_path / "config", WORK, current="work")
    merging.merge_changes(write(tmp_path / "private"), [file], {"home": "digest"}, "home")
    assert read(file) == document(WORK, current="work")


def test_entries_shared_only_by_allowed_contexts_are_updated_in_place(tmp_path):
    alias = {"context": {"alias": HOME["context"]["home"]}}
    file = write(tmp_path / "config", HOME, alias, current="home")
    merge(tmp_path, [file], [REBUILT], "home", allowed=("home", "alias"))
    assert read(file) == document(REBUILT, alias, current="home")


def test_an_entry_stays_in_its_file_and_a_new_one_goes_to_the_first_existing_file(tmp_path):
    first, second = write(tmp_path / "a", WORK), write(tmp_path / "b", HOME, current="home")
    (third := tmp_path / "c").write_text("# a comment\n")
    merge(tmp_path, [tmp_path / "missing", first, second, third], [REBUILT, NEW], "new")
    assert (read(first), read(second)) == (document(WORK, NEW), document(REBUILT, current="new"))
    assert third.read_text() == "# a comment\n"
    assert not (tmp_path / "missing").exists()


def test_a_name_conflict_is_evaluated_against_the_first_file_that_defines_the_entry(tmp_path):
    first = write(tmp_path / "a", HOME, WORK)
    second = write(tmp_path / "b", {"user": {"work-user": user("new")}})
    merge(tmp_path, [first, second], [entries("new", user_name="work-user")])
    assert read(first) == document(HOME, WORK, entries("new", user_name="work-user-1"))


def test_a_deletion_adds_no_section_to_another_file(tmp_path):
    (second := tmp_path / "b").write_text("# a comment\n")
    merge(tmp_path, [write(tmp_path / "a", HOME), second], [])
    assert second.read_text() == "# a comment\n"


def test_without_an_existing_file_the_first_is_created_for_its_owner_only(tmp_path):
    merge(tmp_path, [tmp_path / "a", tmp_path / "b"], [NEW], "new", allowed=())
    assert read(tmp_path / "a") == document(NEW, current="new")
    assert stat.S_IMODE((tmp_path / "a").stat().st_mode) == 0o600
    assert not (tmp_path / "b").exists()


def test_nothing_is_written_if_the_list_of_kubeconfig_files_is_empty(tmp_path):
    merge(tmp_path, [], [NEW], "new", allowed=())
    assert [path.name for path in tmp_path.iterdir()] == ["private"]


def test_merging_keeps_a_symlink_to_the_kubeconfig_and_updates_its_target(tmp_path):
    (link := tmp_path / "link").symlink_to(write(tmp_path / "config", HOME, current="home"))
    merge(tmp_path, [link], [REBUILT], "home")
    assert link.is_symlink()
    assert read(tmp_path / "config") == document(REBUILT, current="home")


@pytest.mark.parametrize(
    ("key", "embedded"),
    [
        ("client-certificate", {"client-certificate-data": "Z3VhcmQtZmlsZQo="}),
        ("client-key", {"client-key-data": "Z3VhcmQtZmlsZQo="}),
        ("tokenFile", {"token": "guard-file"}),
    ],
)
@pytest.mark.parametrize("path", ["private/credential", "private/../credential", "credential"])
def test_only_credential_files_in_the_private_directory_are_embedded(key, embedded, path, tmp_path):
    file = write(tmp_path / "config", HOME)
    (tmp_path / "private").mkdir()
    (tmp_path / path).write_text("guard-file\n")
    merge(tmp_path, [file], [entries("home", user_entry={key: str(tmp_path / path)})])
    expected = embedded if path == "private/credential" else {key: str(tmp_path / "credential")}
    assert read(file) == document(entries("home", user_entry=expected))


def test_the_hash_changes_with_every_part_of_a_context_but_not_with_the_order_of_keys(tmp_path):
    [context] = load(tmp_path / "config", REBUILT)
    changes = [{}, {"names": {}}, {"cluster": {}}, {"user": {}}, {"user": {"expiry": b"not JSON"}}]
    assert len({merging.hash_context(replace(context, **change)) for change in changes}) == len(changes)
    reordered = replace(context, cluster=dict(reversed(context.cluster.items())))
    assert merging.hash_context(reordered) == merging.hash_context(context)
