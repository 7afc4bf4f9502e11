"""The cache in one file."""

import gzip
import io
import tarfile

import pytest

from clusterspec.inventory.problem import UserError
from clusterspec.provisioning.lab.artifacts import cache, saving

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


def test_a_restored_cache_is_whole_also_the_second_time(saved, there):
    for _ in range(2):
        assert saving.restore(saved[0], there, saved[1].upper()) == ["etcd", "gitea"]
        assert held(there) == ["etcd", "gitea"]


def test_a_file_with_another_hash_changes_nothing(saved, there):
    with pytest.raises(UserError, match=f"has sha256 {saved[1]}, not 00"):
        saving.restore(saved[0], there, "00")
    assert not there.root.exists()


def test_a_changed_program_is_not_restored(saved, there):
    file, _ = saved
    file.write_bytes(
        gzip.compress(gzip.decompress(file.read_bytes()).replace(b"compiled gitea", b"tampered gitea"))
    )
    with pytest.raises(UserError, match=r"in gitea, .* has changed"):
        saving.restore(file, there)
    assert held(there) == ["etcd"]


@pytest.mark.parametrize(("share", "added"), [(0.5, b""), (0, b""), (0, b"text")])
def test_a_damaged_file_is_one_clear_error(saved, there, share, added):
    file, _ = saved
    file.write_bytes(file.read_bytes()[: int(file.stat().st_size * share)] + added)
    with pytest.raises(UserError, match="is damaged, or is not a saved cache"):
        saving.restore(file, there)
    assert "gitea" not in held(there)


@pytest.mark.parametrize("name", ["../../../escaped", "out/escaped"])
def test_nothing_is_written_outside_the_artifact(saved, there, tmp_path, name):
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


def test_files_that_cannot_be_used_are_named(there, tmp_path):
    with pytest.raises(UserError, match=r"none\.tar\.gz cannot be restored: .*No such file"):
        saving.restore(tmp_path / "none.tar.gz", there)
    with pytest.raises(UserError, match="cannot be written: No such file"):
        saving.save([], tmp_path / "no/folder.tar.gz")
