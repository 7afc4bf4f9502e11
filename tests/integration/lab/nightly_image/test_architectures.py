"""One image reference serves both architectures, and a missing emulator is reported."""

import json
import subprocess

import pytest

from clusterspec.lab.nightly_image import architectures, build
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import silent
from tests.integration.lab.nightly_image.test_layers import layer

HANDLER = "enabled\ninterpreter /usr/libexec/qemu-binfmt/aarch64-binfmt-P\nflags: POF\noffset 0\n"


def test_skopeo_copies_the_index_and_selects_each_architecture(tmp_path):
    cache = CacheLayout(tmp_path / "cache")
    images = {
        name: build.stack_layers(
            [layer("shared", "text"), layer("program", name)], [f"--architecture={name}"], cache, silent
        )
        for name in architectures.MACHINES
    }
    combined = build.combine_images(images, cache, silent)
    assert combined.size == sum(image.size for image in images.values())
    copy = f"oci:{tmp_path / 'copy'}:1"
    subprocess.run(["skopeo", "copy", "--all", f"oci:{combined.layout}:{build.TAG}", copy], check=True)
    assert build.BuiltImage(tmp_path / "copy").digest == combined.digest
    for name in images:
        description = subprocess.check_output(["skopeo", f"--override-arch={name}", "inspect", copy])
        assert json.loads(description)["Architecture"] == name


@pytest.mark.parametrize(
    "handler", [None, HANDLER.replace("enabled", "disabled"), HANDLER.replace("POF", "PO")]
)
def test_only_arm64_needs_an_emulator_that_works_in_a_chroot(tmp_path, handler):
    if handler:
        (tmp_path / "qemu-aarch64").write_text(handler)
    architectures.require_emulator("amd64", tmp_path)
    with pytest.raises(UserError, match="the arm64 image needs QEMU"):
        architectures.require_emulator("arm64", tmp_path)
    (tmp_path / "qemu-aarch64").write_text(HANDLER)
    architectures.require_emulator("arm64", tmp_path)
