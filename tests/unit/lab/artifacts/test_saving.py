"""The cache in one file."""

import gzip
import io
import tarfile

import pytest

from clusterspec.lab.artifacts import saving
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache

KEYS = {"etcd": cache.key({"a": b"1"}), "gitea": cache.key({"a": b"2"})}


def fill(folder):
    (folder / "lib").mkdir()
    (folder / "lib/program").write_bytes(b"compiled " + folder.name.encode())
    (folder / "lib/program").chmod(0o755)
    (folder / "program").symlink_to("lib/program")
    (folder / "twin").hardlink_to(folder / "lib/program")


@pytest.fixture
def saved(tmp_path):
    store = cache.Store(tmp_path / "here")
    file = tmp_path / "cache.tar.gz"
    return file, saving.save([store.obtain(name, key, fill) for name, key in KEYS.items()], file)


@pytest.fixture
def there(tmp_path):
    return cache.Store(tmp_path / "there")


def held(store):
    return [name for name, key in KEYS.items() if store.damage(name, key) is None]


def test_restoring_twice_leaves_the_cache_complete(saved, there):
    for _ in range(2):
        assert saving.restore(saved[0], there, saved[1].upper()) == ["etcd", "gitea"]
        assert held(there) == ["etcd", "gitea"]


def test_archive_with_wrong_hash_is_rejected_before_anything_is_written(saved, there):
    with pytest.raises(UserError, match=f"has sha256 {saved[1]}, not 00"):
        saving.restore(saved[0], there, "00")
    assert not there.root.exists()


def test_tampered_program_is_not_restored(saved, there):
    file, _ = saved
    file.write_bytes(
        gzip.compress(gzip.decompress(file.read_bytes()).replace(b"compiled gitea", b"tampered gitea"))
    )
    with pytest.raises(UserError, match=r"in gitea, .* has changed"):
        saving.restore(file, there)
    assert held(there) == ["etcd"]


@pytest.mark.parametrize(("share", "added"), [(0.5, b""), (0, b""), (0, b"text")])
def test_damaged_archive_is_rejected_with_a_clear_error(saved, there, share, added):
    file, _ = saved
    file.write_bytes(file.read_bytes()[: int(file.stat().st_size * share)] + added)
    with pytest.raises(UserError, match="is damaged, or is not a saved cache"):
        saving.restore(file, there)
    assert "gitea" not in held(there)


@pytest.mark.parametrize("name", ["../../../escaped", "out/escaped"])
def test_archive_member_outside_its_artifact_is_rejected(saved, there, tmp_path, name):
    file = tmp_path / "forged.tar.gz"
    with tarfile.open(saved[0]) as original, tarfile.open(file, "w:gz") as forged:
        manifest = original.next()
        forged.addfile(manifest, original.extractfile(manifest))
        entry = manifest.name.partition("/")[0]
        link = tarfile.TarInfo(f"{entry}/out")
        link.type, link.linkname = tarfile.SYMTYPE, str(tmp_path)
        forged.addfile(link)
        forged.addfile(tarfile.TarInfo(f"{entry}/{name}"), io.BytesIO())
    with pytest.raises(UserError, match="is outside its artifact"):
        saving.restore(file, there)
    assert not (tmp_path / "escaped").exists()


def test_unreadable_or_unwritable_archive_path_is_reported(there, tmp_path):
    with pytest.raises(UserError, match=r"none\.tar\.gz cannot be restored: .*No such file"):
        saving.restore(tmp_path / "none.tar.gz", there)
    with pytest.raises(UserError, match="cannot be written: No such file"):
        saving.save([], tmp_path / "no/folder.tar.gz")
