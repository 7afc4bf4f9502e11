"""Create one suite with the examples that a running default lab can run, and their test accounts.

    python -m bench.examples FOLDER             # then, in FOLDER: clusterspec run examples
    python -m bench.examples FOLDER --remove    # removes the accounts and their credentials

`--inventory` selects another checkout's lab. Creating a suite again replaces the accounts of the same folder.
"""

import argparse
import hashlib
import secrets
import shutil
import tomllib
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import tomli_w

from clusterspec.check.drift import baseline
from clusterspec.core import suites
from clusterspec.lab.faults import target_access
from clusterspec.lab.lab import LABS_DIR
from clusterspec.lab.provider import lab_name
from clusterspec.lab.units.layer_02_services import identity_provider
from clusterspec.probes.products.matrix.api import open_temporary_admin
from clusterspec.target import credential_files
from clusterspec.target.identity.administration import Person
from clusterspec.target.inventory import load
from clusterspec.target.provider import ProviderOptions, provider_for
from clusterspec.target.resources.accounts import EMAIL_DOMAIN, Accounts
from clusterspec.target.secret import Secret

EXAMPLES = Path(__file__).parents[1] / "examples"
LAB_APPLICATIONS = ("gitea", "keycloak", "registry", "synapse", "vault")


class ExampleSuite:
    """A suite folder whose inventory is a lab's inventory plus the settings of its examples."""

    def __init__(self, lab_inventory: Path, folder: Path) -> None:
        self.folder = folder.resolve()
        self.inventory = self.folder / suites.INVENTORY
        self._lab_inventory = lab_inventory.resolve()
        self._target = provider_for(load(lab_inventory), ProviderOptions()).attach()
        self._lab = target_access.require_lab(self._target)
        self._password_file, self._token_file = self.folder / "alice.password", self.folder / "matrix.token"
        # Every run removes abandoned users that have the usual test prefix.
        self._user_prefix = f"example-{hashlib.sha256(bytes(self.folder)).hexdigest()[:6]}-"

    def create(self) -> None:
        """Create the accounts, and write the suite. Its features are in the category `examples`."""
        self.remove_accounts()
        for application in LAB_APPLICATIONS:
            shutil.copytree(
                EXAMPLES / application / "features", self.folder / "features/examples", dirs_exist_ok=True
            )
        shutil.copy(EXAMPLES / "gitea/conftest.py", self.folder)
        # Synapse never reuses the name of a removed account.
        username = self._user_prefix + secrets.token_hex(3)
        user = Person(
            username,
            f"{username}@{EMAIL_DOMAIN}",
            "Alice",
            "Example",
            Secret("alice", secrets.token_urlsafe()),
        )
        group = identity_provider.settings(self._lab).allowed_group
        identity_provider.connect_as_admin(self._lab).create_person(user, [group] if group else [])
        _write_private_file(self._password_file, user.password.reveal())
        self._write_inventory(username, self._create_matrix_room(user))

    def remove_accounts(self) -> None:
        """Remove this folder's users from the applications and the identity provider. Raises OSError."""
        keycloak = identity_provider.connect_as_admin(self._lab)
        usernames = keycloak.people(self._user_prefix)
        with ExitStack() as cleanup:
            if failures := self._open_accounts(cleanup).remove(usernames):
                raise OSError("; ".join(failures))
        for username in usernames:
            keycloak.remove_person(username)
        self._password_file.unlink(missing_ok=True)
        self._token_file.unlink(missing_ok=True)

    def _open_accounts(self, cleanup: ExitStack) -> Accounts:
        inventory = self._target.inventory
        get_file = partial(credential_files.provide_file, inventory, target_access.connect_api(self._target))
        workstation = self._target.vantages["workstation"]
        return Accounts(inventory, workstation, inventory.public_roots, lambda name: get_file(name, cleanup))

    def _create_matrix_room(self, user: Person) -> str:
        """Register the user at Synapse, store an access token, and return the ID of a new private room."""
        password = user.password.reveal()
        account_path = f"users/@{user.username}:{self._target.inventory.cluster.domain}"
        with ExitStack() as cleanup:
            synapse = self._open_accounts(cleanup).administration("matrix")
            with open_temporary_admin(synapse) as headers:
                synapse.call("PUT", f"/_synapse/admin/v2/{account_path}", {"password": password}, headers)
                # Synapse allows a burst of ten events, which five consecutive journeys use up.
                no_limit = {"messages_per_second": 0, "burst_count": 0}
                synapse.call(
                    "POST", f"/_synapse/admin/v1/{account_path}/override_ratelimit", no_limit, headers
                )
            login = {"type": "m.login.password", "user": user.username, "password": password}
            token = synapse.call("POST", "/_matrix/client/v3/login", login)[1]["access_token"]
            _write_private_file(self._token_file, token)
            # `Accounts.remove` finds the room by this alias.
            room = {"preset": "private_chat", "room_alias_name": user.username}
            _, created = synapse.call(
                "POST", "/_matrix/client/v3/createRoom", room, {"Authorization": f"Bearer {token}"}
            )
        return created["room_id"]

    def _write_inventory(self, username: str, room_id: str) -> None:
        tables = tomllib.loads(self._lab_inventory.read_text())
        for application in LAB_APPLICATIONS:
            file = EXAMPLES / application / "settings.toml"
            text = file.read_text().replace("example.org", tables["cluster"]["domain"])
            for section, entries in tomllib.loads(text).items():
                tables.setdefault(section, {}).update(entries)
        tables["users"]["alice"]["username"] = tables["extra"]["keycloak"]["username"] = username
        tables["extra"]["matrix"]["room"] = room_id
        sources = {
            "ALICE_PASSWORD": {"file": str(self._password_file)},
            "MATRIX_TOKEN": {"file": str(self._token_file)},
            # A narrower token would need a new policy, which the lab's scenarios report as a manual change.
            "VAULT_TEST_TOKEN": tables["credentials"]["vault-root"],
        }
        for credential in tables["credentials"].values():
            if credential.get("environment") in sources:
                credential.update(sources[credential.pop("environment")])
        self.inventory.write_text(tomli_w.dumps(tables))
        accepted_settings = baseline.locate_baseline(self.inventory)
        accepted_settings.unlink(missing_ok=True)
        accepted_settings.symlink_to(baseline.locate_baseline(self._lab_inventory))


def _write_private_file(file: Path, text: str) -> None:
    file.touch(mode=0o600)
    file.write_text(text)


def main() -> None:
    """Create a suite, or remove its accounts."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folder", type=Path)
    parser.add_argument("--inventory", type=Path, default=LABS_DIR / lab_name() / suites.INVENTORY)
    parser.add_argument("--remove", action="store_true")
    args = parser.parse_args()
    if not args.inventory.is_file():
        parser.error(f"{args.inventory} does not exist; start the lab with `make lab-up`")
    if any(args.folder.glob("*")) and not (args.folder / "features/examples").is_dir():
        parser.error(f"{args.folder} contains other files; choose an empty folder")
    suite = ExampleSuite(args.inventory, args.folder)
    if args.remove:
        suite.remove_accounts()
    else:
        suite.create()


if __name__ == "__main__":
    main()
