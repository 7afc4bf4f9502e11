"""Store the initial password of the example database in Vault."""

from clusterspec.lab.units import outputs
from clusterspec.lab.variants.backlog.vault_secrets import values
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab

NAME, PATH = "ledger_password", "ledger/database"


def try_store_password(lab: Lab) -> str:
    """Store a new password unless one exists. Return Vault's error message, or "" on success."""
    if error := values.try_store_secrets(lab, {PATH: {"password": values.generate_password}}):
        return error
    outputs.publish(lab, NAME, {"ledger_secret": PATH})
    return ""


UNIT: Unit[Lab] = Unit(
    name=NAME,
    layer=Layer.SERVICES,
    needs=("vault_configuration",),
    gate=Gate(try_store_password, expected="Vault has the password of the database", timeouts="secrets"),
)
