"""Generated values replace encrypted ones, and those of external stores."""

import base64
import ipaddress
import json
import re

import pytest
import yaml

from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.bootstrap.throwaway.rewrite import secret_stores, sops, working_tree
from clusterspec.bootstrap.throwaway.rewrite.placeholders import CA_NAME, generate_age_key
from tests.unit.bootstrap.throwaway.samples import (
    AGE_KEY,
    KUBECONFIG,
    SOPS,
    encrypted,
    manifest,
    to_yaml,
    workload,
)

DOTENV_METADATA = f"sops_lastmodified=2020\nsops_mac={encrypted()}\n"


def decode(secret):
    return {key: base64.b64decode(value).decode() for key, value in secret["data"].items()}


def has_bech32_checksum(text):
    """Divide by the generator polynomial of BIP 173 over GF(32), which the source does not do."""

    def multiply(left, right):
        product = 0
        for bit in range(5):
            product ^= left if right >> bit & 1 else 0
            left = left << 1 ^ (41 if left & 16 else 0)
        return product

    prefix, _, data = text.lower().rpartition("1")
    values = [1, *(ord(letter) >> 5 for letter in prefix), 0, *(ord(letter) & 31 for letter in prefix)]
    values += map("qpzry9x8gf2tvdw0s3jn54khce6mua7l".index, data)
    for index in range(len(values) - 6):
        for offset, coefficient in enumerate((29, 22, 20, 21, 29, 18), 1):
            values[index + offset] ^= multiply(values[index], coefficient)
    return values[-6:] == [0, 0, 0, 0, 0, 1]


def test_a_generated_age_key_has_a_valid_checksum():
    assert has_bech32_checksum("A12UEL5L")  # a test vector of BIP 173
    assert not has_bech32_checksum(AGE_KEY)
    key = generate_age_key()
    assert re.fullmatch(r"AGE-SECRET-KEY-1[0-9A-Z]{58}", key)
    assert has_bech32_checksum(key)


@pytest.mark.parametrize(
    ("key", "pattern"),
    [
        ("SECRET_DOMAIN", r"home\.example"),
        ("OTHER_DOMAIN", r"other-domain\.test"),
        ("adminEmail", r"\w+@[\w.]+"),
        ("db-port", r"\d+"),
        ("NAS_HOST", r".+\.invalid"),
        ("webhook_url", r"http://.+\.invalid/"),
        (".dockerconfigjson", r'\{"auths":\{\}\}'),
        ("values.yaml", r"\{\}"),
        ("age.agekey", "AGE-SECRET-KEY-1.+"),
        ("tls.crt", "-----BEGIN CERTIFICATE.+"),
        ("identity", "-----BEGIN PRIVATE KEY.+"),
        *((key, "a[0-9a-f]{31}") for key in ("password", "DOMAIN_TOKEN", "STORAGE_KEY", "storageKey", "zip")),
    ],
)
def test_a_generated_value_has_the_format_that_its_key_suggests(placeholders, key, pattern):
    assert re.fullmatch(pattern, placeholders.generate(key), re.DOTALL)


def test_each_address_is_distinct_stable_and_in_the_generated_network(placeholders):
    first, second, again = (placeholders.generate(key) for key in ("INGRESS_IP", "DNS_IP", "INGRESS_IP"))
    assert first == again != second
    assert ipaddress.ip_address(first) in ipaddress.ip_network(placeholders.generate("LAN_CIDR"))


@pytest.fixture
def replace(tmp_path, placeholders):
    def replace_in(name, text, encoding="utf-8", **others):
        files = {name: text, **{f"{stem}.yaml": other for stem, other in others.items()}}
        for file, content in files.items():
            (tmp_path / file).write_bytes(content.encode(encoding))
        sops.replace_encrypted_values(working_tree.Copy(tmp_path, list(files)), placeholders)
        return (tmp_path / name).read_bytes().decode()

    return replace_in


@pytest.mark.parametrize(
    ("encoding", "newline"), [("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n")]
)
def test_an_encrypted_secret_keeps_its_keys_and_gets_placeholder_values(
    replace, placeholders, encoding, newline
):
    secret = manifest("Secret", "given", data={"a": encrypted()}, sops=SOPS)
    secret["stringData"] = {"token": encrypted(), "plain": "kept"}
    result = yaml.safe_load(replace("a.yaml", to_yaml(secret).replace("\n", newline), encoding))
    assert decode(result) == {"a": placeholders.password}
    assert result["stringData"] == {"token": "test-token", "plain": "kept"}
    assert "sops" not in result


@pytest.mark.parametrize(
    ("name", "dump", "load"),
    [("a.yaml", to_yaml, yaml.safe_load), ("a.json", lambda body: json.dumps(body, indent="\t"), json.loads)],
)
def test_encrypted_values_keep_their_types(replace, placeholders, name, dump, load):
    values = {"count": encrypted("int"), "deep": {"debug": encrypted("bool"), "tokens": [encrypted()]}}
    expected = {"count": 1, "deep": {"debug": False, "tokens": [placeholders.password]}}
    assert load(replace(name, dump({**values, "sops": SOPS}))) == expected


def test_an_encrypted_dotenv_file_has_one_line_for_each_key(replace, placeholders):
    keys = ("TOKEN", "EMPTY", "OTHER", "TLS_CRT")
    text = f"#{encrypted('comment')}\n" + "".join(f"{key}={encrypted()}\n" for key in keys) + DOTENV_METADATA
    *lines, certificate = replace("given.env", text).splitlines()
    assert lines == ["TOKEN=test-token", "EMPTY=", f"OTHER={placeholders.password}"]
    assert certificate.startswith("TLS_CRT=-----BEGIN")


def test_an_encrypted_ini_file_keeps_its_sections(replace, placeholders):
    text = f"[db]\npassword = {encrypted()}\n[sops]\nlastmodified = 2020\nmac = {encrypted()}\n"
    assert replace("a.ini", text) == f"[db]\npassword = {placeholders.password}\n"


def test_an_encrypted_binary_file_is_replaced_by_a_placeholder_password(replace, placeholders):
    text = json.dumps({"data": encrypted(), "sops": SOPS}, indent="\t")
    assert replace("token.bin", text) == placeholders.password


def test_a_file_that_only_mentions_sops_is_unchanged(replace):
    text = "# ENC[AES256_GCM,…]\r\ncreation_rules: [{age: age1public}]\r\nkind: Secret\r\n"
    assert replace(".sops.yaml", text) == text


@pytest.mark.parametrize("value", [AGE_KEY, KUBECONFIG, "-----BEGIN PGP PRIVATE KEY BLOCK-----\nabc"])
@pytest.mark.parametrize("field", ["data", "stringData"])
def test_a_private_key_or_kubeconfig_in_a_plain_secret_is_replaced(replace, field, value):
    stored = base64.b64encode(value.encode()).decode() if field == "data" else value
    result = yaml.safe_load(replace("a.yaml", to_yaml(manifest("Secret", "a", **{field: {"k": stored}}))))
    assert result[field]["k"] != stored


def test_a_ksops_generator_becomes_resources_and_a_secret_generator(replace):
    generator = {
        "kind": "ksops",
        "files": ["a.yaml"],
        "secretFrom": [{"metadata": {"name": "b"}, "envs": ["b.env"]}],
    }
    text = replace("kustomization.yaml", "generators: [ksops.yaml, other.yaml]\n", ksops=to_yaml(generator))
    result = yaml.safe_load(text)
    assert (result["resources"], result["generators"]) == (["a.yaml"], ["other.yaml"])
    assert [(entry["name"], entry["envs"]) for entry in result["secretGenerator"]] == [("b", ["b.env"])]


@pytest.mark.parametrize(
    ("text", "what"),
    [
        (f"# created: 2020\n{AGE_KEY}\n", "an age key"),
        (KUBECONFIG, "a kubeconfig"),
        ('{"clusters": [], "current-context": "real"}', "a kubeconfig"),
        ("context: a\ncontexts:\n  a:\n    ca: Y2E=\n    key: a2V5\n", "a talosconfig"),
        ('{\n  "terraform_version": "1.9.0"\n}', "a Terraform state"),
        ("-----BEGIN OPENSSH PRIVATE KEY-----\n", "an SSH key"),
        ("apiVersion: config.gatekeeper.sh/v1alpha1\nkind: Config\n", ""),
        ("clusters:\n  - name: values of a chart\n", ""),
        ("Keys begin with AGE-SECRET-KEY-1.\n", ""),
    ],
)
def test_credential_files_are_distinguished_from_similar_files(text, what):
    assert working_tree.describe_access(text) == what


def convert(placeholders, body, *others):
    objects = [
        RenderedObject(other["apiVersion"], other["kind"], "apps", other["metadata"]["name"], other)
        for other in others
    ]
    secret_stores.Replacer(objects, placeholders).replace(body)
    return body


def test_a_sealed_secret_becomes_a_secret_with_its_template(placeholders):
    template = {"type": "kubernetes.io/basic-auth", "metadata": {"labels": {"a": "b"}}}
    spec = {"encryptedData": {"token": "AgB", "password": "AgC"}, "template": template}
    secret = convert(placeholders, manifest("SealedSecret", "given", "bitnami.com/v1alpha1", spec=spec))
    assert (secret["kind"], secret["type"], secret["metadata"]["labels"]) == (
        "Secret",
        template["type"],
        {"a": "b"},
    )
    assert decode(secret) == {"token": "test-token", "password": placeholders.password}


def test_a_one_password_item_becomes_a_secret_with_the_keys_that_pods_read(placeholders):
    pod = workload("web", env=[{"valueFrom": {"secretKeyRef": {"name": "item", "key": "token"}}}])
    assert list(convert(placeholders, manifest("OnePasswordItem", "item"), pod)["data"]) == ["token"]


def test_an_external_store_serves_every_key_that_is_requested(placeholders):
    spec = {
        "data": [
            {"secretKey": "token", "remoteRef": {"key": "whole"}},
            {"secretKey": "b", "remoteRef": {"key": "item", "property": "db.password"}},
            {"secretKey": "c", "remoteRef": {"key": "encoded", "decodingStrategy": "Base64"}},
        ],
        "dataFrom": [
            {"extract": {"key": "all"}, "rewrite": [{"regexp": {"source": "(.*)", "target": "x_$1"}}]}
        ],
        "target": {"template": {"data": {"url": "{{ .x_password | quote }} {{ .b }}"}}},
    }
    store = manifest(
        "ClusterSecretStore", "vault", spec={"provider": {"vault": {"server": "https://v.example"}}}
    )
    provider = convert(placeholders, store, manifest("ExternalSecret", "given", spec=spec))["spec"][
        "provider"
    ]
    values = {entry["key"]: entry["value"] for entry in provider.pop("fake")["data"]}
    assert provider == {}
    assert values["whole"] == "test-token"
    assert json.loads(values["item"])["db"] == {"password": placeholders.password}
    assert base64.b64decode(values["encoded"]).decode() == placeholders.password
    assert json.loads(values["all"]) == {"password": placeholders.password}


def test_an_acme_issuer_signs_with_the_test_ca(placeholders):
    issuer = manifest("ClusterIssuer", "acme", spec={"acme": {"server": "https://acme.example"}})
    assert convert(placeholders, issuer)["spec"] == {"ca": {"secretName": CA_NAME}}


@pytest.mark.parametrize(
    ("kind", "spec", "is_replaced"),
    [
        ("Issuer", {"selfSigned": {}}, False),
        ("SecretStore", {"provider": {"kubernetes": {"server": {"url": "kubernetes.default"}}}}, False),
        ("SecretStore", {"provider": {"kubernetes": {"server": {"url": "https://hub.example:6443"}}}}, True),
    ],
)
def test_only_issuers_and_stores_that_need_external_services_are_replaced(kind, spec, is_replaced):
    assert bool(secret_stores.describe_replacement(manifest(kind, "a", spec=spec))) == is_replaced
