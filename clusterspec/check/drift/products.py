"""Reads the settings and credential expiry dates of a cluster's products, using administrator credentials.

The "products" are the systems listed in `SOURCES`. Their settings are compared with a baseline to detect drift.
"""

import tempfile
from collections.abc import Callable, Generator, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from clusterspec.check.websites.baseline import read_current_settings
from clusterspec.probes.capacity import credentials
from clusterspec.probes.capacity.levels import Expiry
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.nameservers import powerdns
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.secret_stores.vault_reader import VaultReader, open_reader
from clusterspec.probes.settings import platform, providers
from clusterspec.probes.settings.holdings import TRACKED_OBJECTS_KEY
from clusterspec.probes.settings.recorded import Settings, exclude_scenario_objects
from clusterspec.probes.vantage import Vantage
from clusterspec.target import credential_files, vantages
from clusterspec.target.identity.administration import make_admin_client
from clusterspec.target.identity.authentik import Authentik
from clusterspec.target.identity.keycloak import Keycloak
from clusterspec.target.inventory import Inventory
from clusterspec.target.inventory.applications import get_application
from clusterspec.target.resources import people, vault
from clusterspec.target.resources.accounts import MALFORMED_RESPONSE_ERRORS, Accounts
from clusterspec.target.secret import Secret
from clusterspec.target.target import Target

VAULT, IDENTITY, APPLICATION, ZONE, RBAC = SOURCES = (
    "Vault",
    "the identity provider",
    "the applications",
    "the zone",
    "RBAC",
)


class ProductAdminAccess:
    """Administrator access to Vault, the identity provider, the applications, the DNS zone and RBAC.

    Methods raise ``LeftOut`` if the inventory lacks the product or its credential, and ``CannotObserve`` on failure.
    """

    def __init__(self, target: Target, api: Api, stack: ExitStack) -> None:
        """`stack` closes the connections and temporary credential files that this object opens."""
        self._target, self._api, self._stack = target, api, stack
        self._inventory = Inventory.of(target.inventory)
        self._credential: Callable[[str], Path] = partial(
            credential_files.provide_file, target.inventory, api, stack=stack
        )

    def vault(self) -> VaultReader:
        """Return a Vault reader that uses the administrator's token and connects from the first worker node."""
        token, node = self._credential(vault.CREDENTIAL), self._inventory.workers[0].name
        pod = vantages.probe_pods(self._api, self._inventory.probe).get(node)
        if pod is None:
            raise CannotObserve(
                f"the node {node}", self._api.vantage.name, "no probe pod is ready on this node"
            )
        folder = Path(self._stack.enter_context(tempfile.TemporaryDirectory(prefix="clusterspec-")))
        servers = vault.servers(
            self._inventory, self._api, vantages.on_node(self._target, node, pod), token, folder
        )
        return self._stack.enter_context(open_reader(servers.client()))

    def settings(self, source: str) -> Settings:
        """Return the settings of one of `SOURCES`, or of `TRACKED_OBJECTS_KEY` (objects such as PVCs and workloads)."""
        read = {
            VAULT: lambda: platform.read_vault_settings(self.vault()),
            IDENTITY: self._read_identity_settings,
            APPLICATION: self._read_application_settings,
            ZONE: self._read_zone_settings,
            RBAC: lambda: platform.read_rbac(self._api),
            TRACKED_OBJECTS_KEY: lambda: read_current_settings(self._api),
        }[source]
        with self._translate_errors(f"the settings of {source}"):
            return exclude_scenario_objects(read())

    def ends(self, source: str) -> list[Expiry]:
        """Return the expiry dates of the credentials in Vault, the identity provider or the applications."""
        with self._translate_errors(f"the expiry dates in {source}"):
            if source == VAULT:
                return list(credentials.list_vault_expiries(self.vault()))
            if source == APPLICATION:
                readers = (
                    (get_application(self._target.inventory, name).ends, name)
                    for name in self._list_accessible_applications()
                )
                return [
                    expiry
                    for list_expiries, name in readers
                    if list_expiries
                    for expiry in list_expiries(self._accounts().administration(name))
                ]
            provider = self._connect_provider()
            if isinstance(provider, Keycloak):
                return list(providers.list_keycloak_expiries(provider.call_path, provider.realm_name))
            return list(providers.list_authentik_expiries(provider.listed))

    def enrollments(self) -> list[str]:
        """Return the slugs of authentik's enrollment flows, or an empty list without an administrator token."""
        if people.CREDENTIAL not in self._inventory.credentials:
            return []
        with self._translate_errors("the enrollment flows of the identity provider"):
            provider = self._connect_provider()
            flows = provider.listed("/flows/instances/") if isinstance(provider, Authentik) else ()
            return [flow["slug"] for flow in flows if flow["designation"] == "enrollment"]

    def password_of(self, application: str, account: str) -> str:
        """Return the inventory's password of an account; "" if it has none, or this run may not read it."""
        adapter, party_config = (
            get_application(self._target.inventory, application),
            self._target.inventory.relying_parties[application],
        )
        return (
            self._read_optional_credential(adapter.credential)
            if account == (party_config.administrator or adapter.administrator)
            else ""
        )

    def password_at_provider(self, account: str) -> str:
        """Return the inventory's password for an identity provider account, or "" if it is unavailable."""
        return (
            self._read_optional_credential(people.CREDENTIAL)
            if account == self._inventory.identity.administrator
            else ""
        )

    def _read_optional_credential(self, name: str) -> str:
        inventory = self._target.inventory
        if name not in inventory.credentials:
            return ""
        try:
            # The credential is optional, so reading it is not recorded as a permission that the scenario needs.
            file = credential_files.provide_file(inventory, self._api.unrecorded(), name, self._stack)
        except CannotObserve:
            return ""
        return file.read_text("utf-8").strip()

    @contextmanager
    def _translate_errors(self, subject: str) -> Generator[None]:
        try:
            yield
        except (OSError, *MALFORMED_RESPONSE_ERRORS) as error:
            raise CannotObserve(subject, self._api.vantage.name, f"{type(error).__name__}: {error}") from None

    @property
    def _external_vantage(self) -> Vantage:
        """The machine from which to reach public hostnames: one on the internet, or else the API client's machine."""
        return self._target.vantages.get("internet") or self._api.vantage

    def _connect_provider(self) -> Keycloak | Authentik:
        _ = self._inventory.identity
        secret = Secret(people.CREDENTIAL, self._credential(people.CREDENTIAL).read_text("utf-8").strip())
        inventory = self._target.inventory
        provider = make_admin_client(inventory, self._external_vantage, secret, inventory.public_roots)
        if not isinstance(provider, Keycloak | Authentik):
            raise TypeError("the identity provider is of an unknown kind")
        return provider

    def _read_identity_settings(self) -> Settings:
        provider = self._connect_provider()
        if isinstance(provider, Keycloak):
            return providers.read_keycloak(provider.call_path, provider.realm_name)
        return providers.read_authentik_settings(provider.listed)

    def _accounts(self) -> Accounts:
        inventory = self._target.inventory
        return Accounts(inventory, self._external_vantage, inventory.public_roots, self._credential)

    def _list_accessible_applications(self) -> Iterator[str]:
        inventory = self._target.inventory
        for name in inventory.relying_parties:
            if get_application(self._target.inventory, name).credential in {"", *inventory.credentials}:
                yield name

    def _read_application_settings(self) -> Settings:
        settings: Settings = {}
        for name in self._list_accessible_applications():
            if read_settings := get_application(self._target.inventory, name).settings:
                settings = {**settings, **read_settings(self._accounts().administration(name))}
        return settings

    def _read_zone_settings(self) -> Settings:
        inventory = self._inventory
        pod = powerdns.find_ready_pod(
            self._api, inventory.services["powerdns"].namespace, str(inventory.vips.dns)
        )
        return platform.read_zone_settings(
            vantages.in_pod(self._target, pod.namespace, pod.name), inventory.cluster.domain
        )
