"""pins.toml and the go.mod folders agree, and any difference is an error before the build."""

import re
import shutil
import tomllib
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.core.paths import LAB_INVENTORY
from clusterspec.lab import fixed_settings, variants
from clusterspec.lab.artifacts import gobuild, pins
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.inventory import load as load_inventory
from clusterspec.target.inventory.problem import UserError

GO = Go(Path("/go/bin/go"), "go1.27.3", "amd64")
CHECKOUT = Path(__file__).parents[4]


@pytest.fixture
def scratch(tmp_path: Path) -> Path:
    """A copy of pins.toml and of the folders, to be spoilt."""
    shutil.copy(pins.PINS, tmp_path)
    shutil.copytree(pins.MODULES, tmp_path / "modules")
    return tmp_path


def load(folder: Path) -> pins.Pins:
    return pins.load(folder / "pins.toml", folder / "modules")


def rewrite(path: Path, old: str, new: str) -> None:
    text = path.read_text()
    assert old in text
    path.write_text(text.replace(old, new, 1))


def test_pinned_modules_match_the_module_folders() -> None:
    loaded = pins.load()
    assert {module.folder for module in loaded.modules} == set(pins.MODULES.iterdir())


def test_modules_require_client_go_once_and_no_cloud_sdk():
    required = [(folder / "go.mod").read_text() for folder in pins.MODULES.iterdir()]
    assert sum("\tk8s.io/client-go v" in text for text in required) == 1
    clouds = r"(?m)^\t(?:github\.com/aws/|github\.com/Azure/azure-|cloud\.google\.com/|google\.golang\.org/api )\S*"
    assert [found for text in required for found in re.findall(clouds, text)] == []


def test_kubernetes_version_selects_the_matching_conda_pins():
    loaded = pins.load()
    assert loaded.conda("kubernetes").version == load_inventory(LAB_INVENTORY).cluster.kubernetes_version
    versions = {one.name: one.version for one in loaded.conda_pins("v1.30.3")}
    assert (versions["kubernetes"], versions["gitea"]) == ("v1.30.3", loaded.conda("gitea").version)
    assert loaded.conda("kubectl").files.items() <= loaded.conda("kubernetes").files.items()


def test_unsupported_kubernetes_version_is_rejected_with_the_supported_ones():
    lab = load_inventory(LAB_INVENTORY)
    with pytest.raises(
        UserError,
        match=r"does not support Kubernetes v1\.36\.3\n.*cluster\.kubernetes_version.*v1\.34\.3.*v1\.30\.3",
    ):
        fixed_settings.check(replace(lab, cluster=replace(lab.cluster, kubernetes_version="v1.36.3")))


def test_gcflags_that_disable_inlining_repeat_the_common_flags() -> None:
    """Of several -gcflags that match a package, Go uses only the last."""
    flags = [flag for flag in pins.load().module("etcd").settings.flags if flag.startswith("-gcflags=")]
    common, *others = (flag.split("=", 2)[2] for flag in flags)
    assert set(others) == {f"{common} -l"}


def test_everything_that_the_lab_starts_is_pinned() -> None:
    binaries = {binary for module in pins.load().modules for binary in module.binaries}
    binaries |= {program for one in pins.load().conda_pins() for program in one.programs}
    control_plane = {"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"}
    node = {"kubelet", "kube-proxy", "flanneld", "coredns"}
    tools = {"kubeadm", "kubectl", "etcdctl"}
    services = {"metallb-controller", "metallb-speaker", "metrics-server"}
    certificates = {"cert-manager-controller", "cert-manager-webhook", "cert-manager-cainjector"}
    others = {"external-dns", "local-path-provisioner", "helm-controller-stand-in"}
    secrets = {"sealed-secrets-controller", "kubeseal", "external-secrets"}
    assert control_plane | node | tools | services | certificates | others | secrets <= binaries
    assert {"etcdutl", "gitea", "tofu", "traefik"} <= binaries
    assert {program for wheel in pins.load().wheels for program in wheel.programs} == {"bao"}
    assert {tree.name for tree in pins.load().pythons} == {"synapse"}
    assert {tree.name for tree in pins.load().mavens} == {"keycloak"}


def test_lock_files_have_hashes_and_no_urls() -> None:
    """Which index serves a wheel is the machine's business; what is in it is not."""
    every = (pins.load(variants=[name]) for name in variants.list_names())
    assert {tree.lock for one in every for tree in one.pythons} == set(pins.LOCKS.glob("*.lock"))
    for lock in pins.LOCKS.glob("*.lock"):
        text = lock.read_text()
        assert "://" not in text
        pinned = re.findall(r"^\S+==\S+ \\\n    --hash=sha256:[0-9a-f]{64}", text, re.MULTILINE)
        assert len(pinned) == text.count("==")


def test_every_debian_package_is_listed() -> None:
    listed = (CHECKOUT / "debian-packages.txt").read_text().splitlines()
    assert {package.package for package in pins.load().packages} <= set(listed)


def test_toolchain_and_wheels_are_the_locked_python_packages() -> None:
    locked = (CHECKOUT / "requirements.lock").read_text()
    for wanted in (pins.load().toolchain, *pins.load().wheels):
        line = rf"^{re.escape(wanted.package)}=={re.escape(wanted.version)}(?![\w.])"
        assert re.search(line, locked, re.MULTILINE), wanted


def test_no_go_module_disables_checksum_verification() -> None:
    for module in pins.load().modules:
        assert module.settings.environment["GOFLAGS"] == "-mod=readonly"
        assert not {"GONOSUMDB", "GONOSUMCHECK", "GOSUMDB", "GOINSECURE"} & module.settings.environment.keys()


@pytest.mark.parametrize(
    ("file", "old", "new", "complaint"),
    [
        ("modules/controllers/go.sum", "h1:", "h2:", "go 'etcd': go_sum is"),
        ("modules/controllers/go.mod", "server/v3 v3.7.3", "server/v3 v3.7.2", "does not require"),
        (
            "modules/controllers/go.mod",
            "\tgo.etcd.io/etcd/etcdctl/v3\n",
            "",
            "no tool go.etcd.io/etcd/etcdctl/v3",
        ),
        ("pins.toml", 'version = "v3.7.3"', 'version = "v3.7.4"', "does not require"),
        ("pins.toml", 'name = "etcd"', 'name = "coredns"', "artifact 'coredns' is pinned twice"),
        ("pins.toml", 'name = "victoria-logs"', 'name = "logs"', "logs/go.mod cannot be read"),
        ("pins.toml", "etcdctl =", "kubectl =", "binary 'kubectl' is pinned twice"),
        ("pins.toml", "ldflags = [\n", "ldflag = [\n", "go 'metrics-server': unknown key 'ldflag'"),
        ("pins.toml", '["etcd", "--version"]', '["etc", "--version"]', "check runs 'etc'"),
        ("modules/controllers/go.sum", "h1:", "h2:", "go 'external-secrets': go_sum is"),
        (
            "pins.toml",
            '"instead/external_secrets_providers.go"',
            '"instead/none.go"',
            "instead/none.go, to be used instead of",
        ),
        (
            "modules/controllers/go.mod",
            "cert-manager => ./changed/cert-manager",
            "cert-manager => ./other",
            "the product is changed, and go.mod does not replace it",
        ),
        ("pins.toml", 'version = "1.163.2"', 'version = "1.163.3"', "does not pin matrix-synapse==1.163.3"),
        ("pins.toml", 'package = "matrix-synapse"', 'package = "matrix"', "does not pin matrix==1.163.2"),
        ("pins.toml", 'name = "synapse"', 'name = "dendrite"', "dendrite.lock is missing"),
        ("pins.toml", "prepare = [", "prepared = [", "maven 'keycloak': unknown key 'prepared'"),
        ("pins.toml", 'package = "runc"', 'package = "s6"', "package 's6' is pinned twice"),
        ("pins.toml", 'name = "etcd"', 'name = "traefik"', "artifact 'traefik' is pinned twice"),
        ("pins.toml", "etcdctl =", "traefik =", "binary 'traefik' is pinned twice"),
        ("pins.toml", "schema = 1", "schema = ", "cannot be read"),
        ("pins.toml", 'module = "go.universe.tf/metallb"\n', "", "cannot be read: KeyError: 'module'"),
    ],
)
def test_mismatch_between_pins_and_module_files_is_rejected(
    scratch: Path, file: str, old: str, new: str, complaint: str
) -> None:
    load(scratch)
    rewrite(scratch / file, old, new)
    with pytest.raises(UserError, match=re.escape(complaint)):
        load(scratch)


def test_all_pin_mismatches_are_reported_in_one_error(scratch: Path) -> None:
    rewrite(scratch / "modules/controllers/go.sum", "h1:", "h2:")
    rewrite(scratch / "modules/controllers/go.mod", "coredns v1.14.7", "coredns v1.14.6")
    with pytest.raises(UserError) as raised:
        load(scratch)
    assert "go 'etcd'" in raised.value.says
    assert "go 'coredns'" in raised.value.says


def test_unknown_artifact_error_lists_the_known_artifacts() -> None:
    with pytest.raises(UserError, match=r"no artifact is called 'nothing'.*\n.*kubernetes, .*etcd"):
        pins.load().module("nothing")


def change(text: str) -> Callable[[Path], None]:
    def do(path: Path) -> None:
        path.write_text(path.read_text() + text)

    return do


@pytest.mark.parametrize(
    ("name", "file"),
    [
        ("flannel", "go.mod"),
        ("flannel", "go.sum"),
        ("flannel", "coredns/main.go"),
        ("external-secrets", "instead/external_secrets_providers.go"),
    ],
)
def test_key_changes_with_every_file_of_the_folder(scratch: Path, name: str, file: str) -> None:
    module = load(scratch).module(name)
    before = gobuild.key(module, GO)
    change("\n")(module.folder / file)
    assert gobuild.key(module, GO) != before


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("base/version.gitVersion=", "base/version.gitCommit="),
        ("provider/zone_type_filter.go", "provider/zone_id_filter.go"),
        ('ldflags = ["-s", "-w"]', 'ldflags = ["-s"]'),
        ('"-trimpath", ', ""),
        ('CGO_ENABLED = "0"', 'CGO_ENABLED = "1"'),
        ('prints = "v0.9.0"', 'prints = "v0.9"'),
    ],
)
def test_key_changes_with_every_setting(scratch: Path, old: str, new: str) -> None:
    before = gobuild.key(load(scratch).module("metrics-server"), GO)
    rewrite(scratch / "pins.toml", old, new)
    assert gobuild.key(load(scratch).module("metrics-server"), GO) != before


def test_key_changes_with_the_toolchain() -> None:
    module = pins.load().module("etcd")
    others = [replace(GO, version="go1.27.4"), replace(GO, architecture="arm64")]
    assert len({gobuild.key(module, go) for go in (GO, *others)}) == 3


def test_key_does_not_depend_on_file_locations(scratch: Path) -> None:
    here, there = pins.load().module("etcd"), load(scratch).module("etcd")
    assert gobuild.key(here, GO) == gobuild.key(there, replace(GO, program=Path("/elsewhere/go")))


def test_version_checks_expect_the_pinned_version() -> None:
    silent = {"external-secrets"}  # prints its version nowhere: that it runs with all its commands must do
    data = tomllib.loads(pins.PINS.read_text())
    versions = {module.name: module.version for module in pins.load().modules}
    for entry in data["go"]:
        if "check" in entry and entry["name"] not in silent:
            assert versions[entry["name"]].removeprefix("v") in entry["check"]["prints"]
