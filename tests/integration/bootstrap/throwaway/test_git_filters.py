"""No value of a file that a Git filter encrypts reaches the copy, whether the working tree is locked or not."""

import base64
import json

import pytest

from clusterspec.bootstrap.throwaway.rewrite import working_tree
from tests.integration.bootstrap.throwaway.repositories import (
    describe_changes,
    index_objects,
    kustomization,
    run_git,
    with_flux,
    write_files,
)
from tests.integration.bootstrap.throwaway.test_upgrade_plan import PullRequest
from tests.unit.bootstrap.throwaway.samples import workload

TOKEN = "production4f9a27c1d0"
ENCODED = base64.b64encode(TOKEN.encode()).decode()
SECRET = f"""# {TOKEN}
apiVersion: v1
kind: Secret
metadata: {{name: mail, namespace: default, annotations: {{note: {TOKEN}}}}}
stringData: {{API_TOKEN: {TOKEN}, name: {TOKEN}, PIN: 1234}}
data: {{password: {ENCODED}}}
"""
DEPLOYMENT = workload("mailer", "mailer:1")
DEPLOYMENT["spec"]["template"]["spec"]["containers"][0].update(
    env=[{"name": "UPSTREAM", "value": TOKEN}], args=[f"--login={TOKEN}"]
)
PRIVATE = {
    "secret.yaml": SECRET,
    "mailer.yaml": DEPLOYMENT,
    "settings": f"# {TOKEN}\r\nSMTP_PASSWORD={TOKEN}\r\nSMTP_PORT=25\r\n{ENCODED}\r\n",
    "token": f"{TOKEN}: {TOKEN}",
    "values.yaml": f"image: {{tag: v2}}\nauth: {{enabled: true, name: {TOKEN}, users: [{TOKEN}]}}\n",
    "account.json": json.dumps({"id": TOKEN}).encode("utf-16"),
    "keystore.p12": b"\x30\x82\xff\x00" + TOKEN.encode(),
}
LOCKED = {
    "git-crypt": b"\0GITCRYPT\0\xff\xfe" + TOKEN.encode(),
    "crypt": f"U2FsdGVkX1{TOKEN}=\n",
    "git-agecrypt": f"-----BEGIN AGE ENCRYPTED FILE-----\n{TOKEN}==\n-----END AGE ENCRYPTED FILE-----\n",
    "strongbox": f"# STRONGBOX ENCRYPTED RESOURCE ; See https://example.org\n{TOKEN}=\n",
}


def build_web(image):
    deployment = workload("web", image)
    deployment["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": "mail"}}]
    return deployment


def build_files(name, private=PRIVATE):
    files = [f"private/{file}" for file in ("token", "values.yaml", "account.json", "keystore.p12")]
    return with_flux(
        {
            "k8s/mail.yaml": kustomization("mail", "./apps/mail"),
            "apps/.gitattributes": f"mail/private/** filter={name}\n",
            "apps/mail/web.yaml": build_web("web:1"),
            "apps/mail/kustomization.yaml": {
                "namespace": "default",
                "resources": ["web.yaml", "private/secret.yaml", "private/mailer.yaml"],
                "generatorOptions": {"disableNameSuffixHash": True},
                "secretGenerator": [{"name": "more", "envs": ["private/settings"], "files": files}],
            },
            **{f"apps/mail/private/{file}": content for file, content in private.items()},
        }
    )


def list_leaks(root):
    forms = (TOKEN.encode(), ENCODED.encode(), TOKEN.encode("utf-16-le"))
    files = (path for path in root.rglob("*") if path.is_file())
    return [path.name for path in files if any(form in path.read_bytes() for form in forms)]


def read_data(plan, name):
    data = index_objects(plan.deployment)[f"Secret default/{name}"].get("data")
    return {key: base64.b64decode(value).decode() for key, value in data.items()}


@pytest.mark.parametrize("is_checkout", [True, False])
@pytest.mark.parametrize("name", ["git-crypt", "my-own"])
def test_unlocked_files_keep_their_structure_and_get_generated_values(
    plan_files, tmp_path, name, is_checkout
):
    if is_checkout:
        run_git(tmp_path, "init", "checkout")
    plan = plan_files(build_files(name), secrets={"apps/mail/private/token": {"data": "given"}})
    objects, password, more = (
        index_objects(plan.deployment),
        plan.placeholders.password,
        read_data(plan, "more"),
    )

    assert list_leaks(plan.copy.root) == []
    assert {*objects["Secret default/mail"].get("stringData").values()} == {password}
    assert read_data(plan, "mail") == {"password": password}
    assert (more["SMTP_PASSWORD"], more["SMTP_PORT"], more["token"]) == (password, "8080", "given")
    assert plan.copy.load("apps/mail/private/values.yaml") == [
        {"image": {"tag": "v2"}, "auth": {"enabled": "true", "name": password, "users": [password]}}
    ]
    (container,) = objects["Deployment default/mailer"].get("spec", "template", "spec", "containers")
    assert (container["image"], container["env"][0]["name"]) == ("mailer:1", "UPSTREAM")
    assert f"the Git filter {name} encrypts it" in describe_changes(plan, "Secret default/mail")
    assert f"the Git filter {name} encrypts it" in describe_changes(plan, "File apps/mail/private/token")


@pytest.mark.parametrize("name", LOCKED)
def test_locked_files_render_with_the_test_values(plan_files, name):
    secrets = {"default/mail": {"API_TOKEN": "given"}, "apps/mail/private/settings": {"SMTP_PORT": "26"}}
    plan = plan_files(build_files(name, dict.fromkeys(PRIVATE, LOCKED[name])), secrets=secrets)

    assert list_leaks(plan.copy.root) == []
    assert read_data(plan, "more")["SMTP_PORT"] == "26"
    assert "mail" in [secret["metadata"]["name"] for secret in plan.secrets]
    assert "it is locked" in describe_changes(plan, "File apps/mail/private/secret.yaml")


def test_files_of_git_lfs_are_copied(plan_files):
    assert "secret.yaml" in list_leaks(plan_files(build_files("lfs")).copy.root)


def test_attributes_of_a_submodule_and_of_the_git_folder_count(tmp_path):
    checkout = write_files(tmp_path / "checkout", {"local": TOKEN, "plain": "text", "sub/key": TOKEN})
    for folder, pattern in ((checkout / "sub", "key"), (checkout, "local")):
        run_git(folder, "init")
        write_files(folder, {".git/info/attributes": f"{pattern} filter=crypt\n"})
        run_git(folder, "add", "--all")
        run_git(folder, "commit", "--message=first")
    copy = working_tree.copy_working_tree(checkout, tmp_path / "copy")
    assert (sorted(copy.filtered), list_leaks(copy.root), copy.read("plain")) == (
        ["local", "sub/key"],
        [],
        "text",
    )


@pytest.mark.parametrize("is_rotated", [False, True])
def test_upgrade_compares_an_unlocked_tree_with_its_encrypted_revision(tmp_path, is_rotated):
    pull_request = PullRequest(tmp_path)
    run_git(pull_request.checkout, "config", "filter.crypt.clean", "base64")
    pull_request.commit(build_files("crypt"))
    edits = {"apps/mail/web.yaml": build_web("web:2")}
    if is_rotated:
        edits["apps/mail/private/token"] = "another"
    revisions = pull_request.plan(edits)

    assert revisions.files == tuple(sorted(edits))
    assert list_leaks(revisions.earlier.copy.root) == list_leaks(revisions.later.copy.root) == []
    assert read_data(revisions.earlier, "mail") == read_data(revisions.later, "mail")


def test_earlier_revision_is_protected_by_its_own_attributes(tmp_path):
    pull_request = PullRequest(tmp_path)
    pull_request.commit({".gitattributes": "old filter=git-crypt\n", "old": TOKEN})
    for name in (".gitattributes", "old"):
        (pull_request.checkout / name).unlink()
    assert list_leaks(pull_request.plan({}, "wiki").earlier.copy.root) == []


@pytest.mark.parametrize(
    ("text", "kind"),
    [
        ("context: h\ncontexts:\n    # Büro\n    h:\n\n        key: CCCC\n", "a talosconfig"),
        ('{"context": "h", "contexts": {"h": {"key": "CCCC"}}}', "a talosconfig"),
        ("contexts: {my home: {'key': CCCC}}", "a talosconfig"),
        ("{clusters: [], users: [{name: a, user: {token: CCCC}}]}", "a kubeconfig"),
        ("---\n  kind: Config\n  users:\n  - user: {client-key-data: CCCC}\n", "a kubeconfig"),
        (
            "version: v1alpha1\nmachine:\n  token: a.b\n  ca: {crt: BBBB, key: ''}\n",
            "a Talos machine configuration",
        ),
        ("certs:\n  os: {crt: BBBB, key: CCCC}\n", "a Talos secrets bundle"),
        ("contexts:\n  web: {path: /}\nusers: [alice]\n", ""),
        ("machine:\n  install: {disk: /dev/sda}\n", ""),
    ],
)
def test_access_files_are_recognized_by_their_structure(tmp_path, text, kind):
    copy = working_tree.copy_working_tree(
        write_files(tmp_path / "checkout", {"file": text}), tmp_path / "copy"
    )
    assert copy.omitted == ({"file": f"it is {kind}"} if kind else {})
