"""Keys, kubeconfigs and Terraform states stay out of the copy, however they are saved."""

import base64
import gzip
import json

import pytest

from clusterspec.bootstrap.repository.reading import files
from clusterspec.bootstrap.throwaway.rewrite import sops
from clusterspec.bootstrap.throwaway.rewrite.placeholders import Placeholders
from clusterspec.bootstrap.throwaway.rewrite.working_tree import copy_working_tree
from tests.integration.bootstrap.throwaway.repositories import run_git, write_files
from tests.unit.bootstrap.throwaway.samples import AGE_KEY, KUBECONFIG

BODY = "bm90IGEga2V5"


def format_key(label, headers=""):
    return f"-----BEGIN {label}-----\n{headers}{BODY}\n-----END {label}-----\n"


KEY = format_key("RSA PRIVATE KEY")
ACCESS_FILES = {
    "rsa": KEY,
    "encrypted": format_key("EC PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\n\n"),
    "bundle": format_key("CERTIFICATE") + format_key("PRIVATE KEY"),
    "openssh": "# Büro\n" + format_key("OPENSSH PRIVATE KEY"),
    "putty": "PuTTY-User-Key-File-3: ssh-ed25519\n",
    "pgp": format_key("PGP PRIVATE KEY BLOCK"),
    "age": f"# Büro\n{AGE_KEY}\n",
    "service-account": json.dumps({"type": "service_account", "private_key": KEY}),
    "kubeconfig": f"# Büro\n{KUBECONFIG}",
    "json-kubeconfig": '{"kind":"Config","clusters":[],"users":[]}',
    "talosconfig": "context: a\ncontexts:\n    a:\n        key: a2V5\n",
    "state": '{"version":4,"terraform_version":"1.9.0","resources":[]}',
    "indented-state": json.dumps({"version": 4, "terraform_version": "1.9.0"}, indent=4),
}
ORDINARY_FILES = {
    "certificate": format_key("CERTIFICATE"),
    "public": format_key("PUBLIC KEY"),
    "values": "# Büro\ntls:\n  key: |\n    " + KEY.replace("\n", "\n    "),
    "workflow": "with:\n  terraform_version: 1.9.0\n",
    "word": "text",
    "empty": "",
}
ENCODINGS = {
    **{
        name: lambda text, name=name: text.encode(name)
        for name in ("utf-8", "utf-8-sig", "cp1252", "utf-16", "utf-16-be", "utf-32")
    },
    "crlf": lambda text: text.replace("\n", "\r\n").encode(),
    "base64": lambda text: base64.encodebytes(text.encode()),
    "gzip": lambda text: gzip.compress(text.encode()),
}


@pytest.fixture
def copy_files(tmp_path):
    def copy(contents):
        run_git(write_files(tmp_path / "checkout", contents), "init")
        return copy_working_tree(tmp_path / "checkout", tmp_path / "copy")

    return copy


@pytest.mark.parametrize("encoding", ENCODINGS)
def test_access_files_are_omitted_and_similar_files_are_copied(copy_files, encoding):
    contents = {name: ENCODINGS[encoding](text) for name, text in (ACCESS_FILES | ORDINARY_FILES).items()}
    copy = copy_files(contents)
    assert copy.omitted.keys() == ACCESS_FILES.keys()
    assert {path.name: path.read_bytes() for path in copy.root.iterdir()} == {
        name: contents[name] for name in ORDINARY_FILES
    }


def test_large_state_and_age_key_in_an_unreadable_text_are_omitted(copy_files):
    large = ACCESS_FILES["state"] + " " * files.MAX_FILE_BYTES
    copy = copy_files({"state": large, ".envrc": f"# Büro\nexport KEY={AGE_KEY}\n".encode("cp1252")})
    assert copy.omitted == {"state": "it is a Terraform state", ".envrc": "it is an age key"}


def test_key_that_kustomize_needs_is_replaced_unless_it_belongs_to_a_certificate(copy_files):
    generator = "secretGenerator: [{name: a, files: [keys/jwt.pem, tls.key=./server.key]}]\n"
    keys = dict.fromkeys(("app/keys/jwt.pem", "app/server.key", "app/unused.pem"), KEY)
    copy = copy_files({"app/kustomization.yaml": generator, **keys})
    assert copy.omitted.keys() == {"app/keys/jwt.pem", "app/unused.pem"}
    assert "PRIVATE KEY" in copy.read("app/keys/jwt.pem")
    assert BODY not in copy.read("app/keys/jwt.pem")
    assert (copy.read("app/server.key"), copy.read("app/unused.pem")) == (KEY, "")


def test_key_in_a_plain_secret_is_replaced_unless_it_belongs_to_a_certificate(copy_files, tmp_path):
    def format_secret(values):
        return json.dumps(
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a"}, "stringData": values}
        )

    pair = format_secret({"key.pem": KEY, "cert.pem": format_key("CERTIFICATE")})
    copy = copy_files({"app.json": format_secret({"github": KEY}), "pair.json": pair})
    assert sops.replace_encrypted_values(copy, Placeholders(tmp_path, {})).keys() == {"app.json"}
    assert BODY not in copy.read("app.json")
