"""Image definitions, what is put into an image, and how a node gets its copy of all of them."""

from pathlib import Path

import pytest

from clusterspec.lab.images import definitions, layout, preload_images, staging
from clusterspec.lab.images.staging import ImageSources
from clusterspec.target.inventory.problem import UserError

VERSIONS = {"busybox-static": "1.35.0", "etcd": "v3.7.3"}


def define(folder: Path, name: str, text: str) -> None:
    (folder / f"{name}.toml").write_text(f'description = "{name}"\nversion_of = "etcd"\n{text}')


@pytest.fixture
def binaries(tmp_path: Path) -> Path:
    """A folder of programs as the cache lays it out: links into folders named by content."""
    program = tmp_path / "etcd-0123456789ab" / "etcd"
    program.parent.mkdir()
    program.write_bytes(b"program")
    program.chmod(0o755)
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "etcd").symlink_to("../etcd-0123456789ab/etcd")
    return tmp_path / "bin"


def test_image_definitions_include_the_images_that_the_lab_needs() -> None:
    images = {image.name for image in definitions.load()}
    assert {
        "pause",
        "busybox",
        "coredns",
        "metallb-controller",
        "metallb-speaker",
        "metrics-server",
    } <= images
    assert {"powerdns", "mariadb", "traefik", "external-dns", "local-path-provisioner"} <= images
    assert {"etcd", "external-secrets", "openbao", "registry", "sealed-secrets-controller"} <= images
    assert {"gitea", "keycloak", "synapse"} <= images
    assert {f"cert-manager-{part}" for part in ("controller", "webhook", "cainjector")} <= images


def test_base_image_is_ordered_before_the_images_built_on_it(tmp_path: Path) -> None:
    define(tmp_path, "a", 'base = "z"')
    define(tmp_path, "z", "")
    assert [image.name for image in definitions.load(tmp_path)] == ["z", "a"]


@pytest.mark.parametrize(
    ("text", "complaint"),
    [
        ('entrypiont = ["/x"]', "unknown key 'entrypiont'"),
        ('base = "nothing"', "a.toml: nothing"),
        ('base = "a"', "form a cycle"),
        ('[[files]]\nto = "/x"', "exactly one of program, host, text, base64"),
        ('[[files]]\nto = "/x"\nhost = "/y"\ntext = "z"', "exactly one of program, host, text, base64"),
        ('[[files]]\nto = "/x"\ntext = "z"\nowner = "me"', "unknown key 'owner'"),
        ('[[trees]]\nto = "/x"', "exactly one of artifact, host"),
        ('[[trees]]\nto = "/x"\nhost = "/y"\nmode = "0755"', "unknown key 'mode'"),
        ('[directories]\n"/x" = "0999"', "ValueError"),
        ("files = 1", "TypeError"),
    ],
)
def test_invalid_image_definition_is_rejected_with_the_reason(
    tmp_path: Path, text: str, complaint: str
) -> None:
    define(tmp_path, "a", text)
    with pytest.raises(UserError, match=complaint):
        definitions.load(tmp_path)


def test_image_reference_is_tagged_with_the_program_version(tmp_path: Path) -> None:
    define(tmp_path, "a", "")
    assert definitions.load(tmp_path)[0].reference(VERSIONS) == "clusterspec.lab/a:v3.7.3"


@pytest.fixture
def tree(tmp_path: Path) -> Path:
    """A folder as the cache lays it out, with a link to a file that lies outside."""
    made = tmp_path / "product-0123456789ab"
    for folder in ("bin", "legal/deep"):
        (made / folder).mkdir(parents=True)
    (made / "bin" / "run").write_text("run")
    (made / "bin" / "run").chmod(0o755)
    (made / "legal" / "deep" / "text").touch()
    (made / "manifest.json").touch()
    (tmp_path / "outside").write_text("outside")
    (made / "linked").symlink_to(tmp_path / "outside")
    return made


def test_image_tree_copies_all_files_except_excluded_ones(tmp_path: Path, binaries: Path, tree: Path) -> None:
    (tmp_path / "images").mkdir()
    layers: list[list[tuple[str, str, int]]] = []
    for source in ('artifact = "product"', f'host = "{tree}"'):
        define(tmp_path / "images", "a", f'[[trees]]\nto = "/opt"\nwithout = ["legal"]\n{source}')
        images = definitions.load(tmp_path / "images")
        plan = staging.plan_copies(images, ImageSources(binaries, {"product": tree}))["a"]
        layer = tmp_path / f"layer{len(layers)}"
        layer.mkdir()
        staging.stage_image(images[0], plan, layer)
        files = (path for path in sorted(layer.rglob("*")) if path.is_file())
        layers.append(
            [(str(path.relative_to(layer)), path.read_text(), path.stat().st_mode & 0o777) for path in files]
        )
    assert layers[0] == [("opt/bin/run", "run", 0o755), ("opt/linked", "outside", 0o644)]
    assert layers[1] == layers[0]


def test_tree_with_unknown_artifact_or_broken_symlink_is_rejected(
    tmp_path: Path, binaries: Path, tree: Path
) -> None:
    (tmp_path / "images").mkdir()
    define(tmp_path / "images", "a", '[[trees]]\nto = "/opt"\nartifact = "product"')
    images = definitions.load(tmp_path / "images")
    with pytest.raises(UserError, match="no artifact creates the folder 'product'"):
        staging.plan_copies(images, ImageSources(binaries, {}))
    (tree / "lost").symlink_to("nowhere")
    with pytest.raises(UserError, match="lost does not lead to a file"):
        staging.plan_copies(images, ImageSources(binaries, {"product": tree}))


def test_key_of_the_images_changes_with_definition_content_and_version(
    tmp_path: Path, binaries: Path, tree: Path
) -> None:
    (tmp_path / "images").mkdir()
    trees = {"product": tree}
    host = tmp_path / "host-program"
    host.write_bytes(b"1")
    files = f'files = [{{ program = "etcd", to = "/etcd" }}, {{ host = "{host}", to = "/host" }}]'
    define(tmp_path / "images", "a", files)

    def key(**versions: str) -> str:
        return layout.cache_key(
            definitions.load(tmp_path / "images"), ImageSources(binaries, trees), VERSIONS | versions
        )

    keys = [key(), key(etcd="v3.7.4"), key(etcd="v3.7.5")]
    host.write_bytes(b"2")
    keys.append(key())
    define(tmp_path / "images", "a", 'command = ["/etcd"]\n' + files)
    keys.append(key())
    (binaries.parent / "etcd-0123456789ab").rename(binaries.parent / "etcd-ba9876543210")
    (binaries / "etcd").unlink()
    (binaries / "etcd").symlink_to("../etcd-ba9876543210/etcd")
    keys.append(key())
    define(tmp_path / "images", "a", files + '\n[[trees]]\nto = "/"\nartifact = "product"')
    keys.append(key())
    tree.rename(tree.with_name("product-ba9876543210"))
    trees["product"] = tree.with_name("product-ba9876543210")
    keys.append(key())
    assert len(set(keys)) == 8


@pytest.fixture
def seed(tmp_path: Path) -> Path:
    root = tmp_path / "seed"
    (root / "content" / "blobs").mkdir(parents=True)
    (root / "content" / "blobs" / "layer").write_bytes(b"layer")
    (root / "snapshots" / "tmp").mkdir(parents=True)
    (root / "snapshots" / "tmp").chmod(0o1777)
    (root / "snapshots" / "sh").symlink_to("busybox")
    (root / "meta.db").write_bytes(b"database")
    (root / "meta.db").chmod(0o600)
    return root


def test_preloading_images_does_not_overwrite_an_existing_root(seed: Path, tmp_path: Path) -> None:
    (tmp_path / "node").mkdir()
    (tmp_path / "node" / "meta.db").touch()
    with pytest.raises(FileExistsError):
        preload_images(seed, tmp_path / "node")
    assert (tmp_path / "node" / "meta.db").read_bytes() == b""


def test_image_key_needs_no_built_programs_and_changes_with_the_system_manifest(tmp_path: Path) -> None:
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/etcd").symlink_to("../etcd-0123456789ab/etcd")
    define(tmp_path, "a", 'files = [{ program = "etcd", to = "/etcd" }]')
    made, manifest = ImageSources(tmp_path / "bin", {}, tmp_path / "root"), tmp_path / "manifest.json"
    keys = set()
    for system in ("as installed", "with an update"):
        manifest.write_text(system)
        keys.add(layout.cache_key(definitions.load(tmp_path), made, VERSIONS))
    assert len(keys) == 2
