"""Images in a registry's folder have the registry's own format."""

import gzip
import hashlib
import json
from pathlib import Path

from clusterspec.lab.images import published


def data(folder: Path, digest: str) -> bytes:
    number = digest.removeprefix("sha256:")
    return (folder / "docker/registry/v2/blobs/sha256" / number[:2] / number / "data").read_bytes()


def linked(folder: Path, place: str) -> str:
    return (folder / "docker/registry/v2/repositories" / place / "link").read_text()


def test_published_image_has_a_tag_and_all_its_blobs(tmp_path: Path) -> None:
    assert published.publish_image(tmp_path, "some/image", "1", b"busybox")
    digest = linked(tmp_path, "some/image/_manifests/tags/1/current")
    manifest = json.loads(data(tmp_path, digest))
    for each in (manifest["config"], *manifest["layers"]):
        blob = data(tmp_path, each["digest"])
        assert (len(blob), hashlib.sha256(blob).hexdigest()) == (each["size"], each["digest"][7:])
        assert linked(tmp_path, f"some/image/_layers/sha256/{each['digest'][7:]}") == each["digest"]
    assert linked(tmp_path, f"some/image/_manifests/revisions/sha256/{digest[7:]}") == digest
    config = json.loads(data(tmp_path, manifest["config"]["digest"]))
    plain = [gzip.decompress(data(tmp_path, each["digest"])) for each in manifest["layers"]]
    assert config["rootfs"]["diff_ids"] == [f"sha256:{hashlib.sha256(each).hexdigest()}" for each in plain]
    assert b"bin/busybox" in plain[0]


def test_published_images_are_distinct_but_share_the_busybox_layer(tmp_path: Path) -> None:
    for name in ("one", "two"):
        published.publish_image(tmp_path, name, "1", b"busybox")
    assert not published.publish_image(tmp_path, "one", "1", b"busybox")
    first, second = (
        json.loads(data(tmp_path, linked(tmp_path, f"{name}/_manifests/tags/1/current")))
        for name in ("one", "two")
    )
    assert first["config"] != second["config"]
    assert first["layers"][0] == second["layers"][0]
    assert first["layers"][1] != second["layers"][1]


def test_oci_layout_is_copied_with_all_its_blobs(tmp_path: Path) -> None:
    blobs = tmp_path / "layout/blobs/sha256"
    blobs.mkdir(parents=True)

    def blob(content: bytes) -> dict[str, str]:
        number = hashlib.sha256(content).hexdigest()
        (blobs / number).write_bytes(content)
        return {"digest": f"sha256:{number}"}

    image = {"config": blob(b"{}"), "layers": [blob(b"one"), blob(b"two")]}
    named = blob(json.dumps(image).encode())
    (tmp_path / "layout/index.json").write_text(json.dumps({"manifests": [named]}))
    published.copy(tmp_path, "some/image", "1", tmp_path / "layout")
    digest = linked(tmp_path, "some/image/_manifests/tags/1/current")
    assert digest == named["digest"]
    assert json.loads(data(tmp_path, digest)) == image
    assert [data(tmp_path, each["digest"]) for each in image["layers"]] == [b"one", b"two"]
    assert linked(tmp_path, f"some/image/_layers/sha256/{image['config']['digest'][7:]}")
