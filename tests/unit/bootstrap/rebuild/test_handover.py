"""A rebuild changes the inventory's identity, and nothing else."""

import pytest

from clusterspec.bootstrap.rebuild.handover import pin_new_identity

OLD, NEW, OTHER = (f"{digit * 8}-0000-4000-8000-000000000000" for digit in "123")
TABLE = f'# Was {OLD}.\n[cluster]\nname = "café"\nidentity = "IDENTITY"  # pinned\n\n[extra]\nidentity = "{OLD}"\n'


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    "text",
    [
        TABLE,
        TABLE.replace("\n", "\r\n"),
        "cluster.identity = 'IDENTITY'\n",
        'cluster = { identity = "IDENTITY" }\n',
    ],
)
def test_only_the_identity_changes(tmp_path, text, encoding):
    file = tmp_path / "inventory.toml"
    file.write_bytes(text.replace("IDENTITY", OLD).encode(encoding))
    assert pin_new_identity(file, {OLD}, NEW) == ""
    assert file.read_bytes() == text.replace("IDENTITY", NEW).encode(encoding)


def test_the_first_identity_is_added(tmp_path):
    file = tmp_path / "inventory.toml"
    file.write_text('[cluster]\n# identity = "…"\nname = "a"\n\n[extra]', encoding="utf-8")
    assert pin_new_identity(file, {None}, NEW) == ""
    assert (
        file.read_text(encoding="utf-8")
        == f'[cluster]\n# identity = "…"\nname = "a"\nidentity = "{NEW}"\n\n[extra]\n'
    )


@pytest.mark.parametrize("text", [f'cluster.identity = "{OTHER}"\n', 'cluster.name = "home"\n', "half = [\n"])
def test_an_inventory_that_has_changed_meanwhile_is_kept(tmp_path, text):
    file = tmp_path / "inventory.toml"
    file.write_text(text)
    assert f'set identity = "{NEW}"' in pin_new_identity(file, {OLD}, NEW)
    assert file.read_text() == text


def test_a_missing_inventory_is_not_created(tmp_path):
    assert "No such file" in pin_new_identity(tmp_path / "inventory.toml", {OLD}, NEW)
    assert not list(tmp_path.iterdir())
