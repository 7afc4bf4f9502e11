"""Locates CloudNativePG backups, in a built-in `barmanObjectStore` or the Barman Cloud plugin's ObjectStore.

Source: cloudnative-pg/plugin-barman-cloud v0.15.0, internal/cnpgi/operator/{config/config,lifecycle}.go.

In all functions, `source` is the manifest of the production Cluster, `plan` is the manifest of its Backup or
ScheduledBackup, and `ref` identifies that backup object in messages.
"""

import copy
from urllib.parse import urlsplit

from clusterspec.check.health.backups.objects import uid_of
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.journeys.restores import pods, rules
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.journeys.restores.site import RestoreNamespace

BUILT_IN_METHOD, PLUGIN_NAME = "barmanObjectStore", "barman-cloud.cloudnative-pg.io"
SIDECAR_CONTAINER = "plugin-barman-cloud"
"""The container in which the plugin runs barman-cloud."""
_API_VERSION = "barmancloud.cnpg.io/v1"
_WORKLOAD_IDENTITY_KEYS = (
    "inheritFromIAMRole",
    "inheritFromAzureAD",
    "useDefaultAzureCredentials",
    "gkeEnvironment",
)


def get_plugin_store(site: RestoreNamespace, source: JsonObject, plan: JsonObject, ref: Ref) -> JsonObject:
    """Return the spec of the ObjectStore of a Backup or ScheduledBackup; empty if it does not use the plugin.

    The plugin reads the ObjectStore name from the Cluster and ignores the Backup's parameters.

    Raises:
        Found: the ObjectStore does not exist.
        CannotDrill: the Cluster names no ObjectStore.

    """
    if _get_backup_method(plan) != PLUGIN_NAME:
        return {}
    if not (name := _get_plugin_parameters(source).get("barmanObjectName")):
        raise CannotDrill(
            f"{ref} has no backup destination: its Cluster names no ObjectStore in spec.plugins"
        )
    store = Ref("ObjectStore", ref.namespace, name)
    if not (manifest := site.get(store, _API_VERSION)):
        raise rules.build_failure(store, NOT_FOUND, "the restore needs this object, but it does not exist")
    return manifest["spec"]


def _get_backup_method(plan: JsonObject) -> str:
    method = get_mapping(plan, "spec").get("method") or BUILT_IN_METHOD
    return (
        get_mapping(plan, "spec", "pluginConfiguration").get("name", method) if method == "plugin" else method
    )


def _get_plugin_parameters(source: JsonObject) -> JsonObject:
    entries = (entry for entry in get_list(source, "spec", "plugins") if entry["name"] == PLUGIN_NAME)
    return get_mapping(next(entries, {}), "parameters")


def get_object_store(
    source: JsonObject, plan: JsonObject, ref: Ref, plugin: JsonObject | None = None
) -> JsonObject:
    """Return the object store configuration that a Backup or ScheduledBackup writes to.

    `plugin` is the ObjectStore spec from `get_plugin_store`, if the plugin is used. Raises CannotDrill if a restore
    test cannot read that store.
    """
    if plugin:
        store, server = get_mapping(plugin, "configuration"), _get_plugin_parameters(source).get("serverName")
    elif _get_backup_method(plan) != BUILT_IN_METHOD:
        raise CannotDrill(
            f"{ref} has the method {_get_backup_method(plan)}, but restore tests only support barman-cloud"
        )
    elif store := get_mapping(source, "spec", "backup", BUILT_IN_METHOD):
        server = store.get("serverName")
    else:
        raise CannotDrill(f"{ref} has no backup destination: its Cluster lacks spec.backup.{BUILT_IN_METHOD}")
    identities = [
        key for table in _list_credentials(store) for key in _WORKLOAD_IDENTITY_KEYS if table.get(key)
    ]
    if identities:
        raise CannotDrill(
            f"{ref} authenticates to its object store with {identities[0]}, which a restored Cluster cannot use"
        )
    return {**copy.deepcopy(store), "serverName": server or source["metadata"]["name"]}


def _list_credentials(store: JsonObject) -> list[JsonObject]:
    return [get_mapping(store, key) for key in store if key.endswith("Credentials")]


def qualify_endpoint(site: RestoreNamespace, namespace: str, store: JsonObject) -> JsonObject:
    """Expand a short Service name in the endpoint URL so that it resolves from another namespace."""
    url = urlsplit(store.get("endpointURL", ""))
    if not url.hostname or "." in url.hostname or not site.get(Ref("Service", namespace, url.hostname)):
        return store
    netloc = f"{url.hostname}.{namespace}.svc" + (f":{url.port}" if url.port else "")
    return {**store, "endpointURL": url._replace(netloc=netloc).geturl()}


def find_latest_backup(
    backups: list[JsonObject], source: JsonObject, store: JsonObject, *, by_plugin: bool = False
) -> JsonObject:
    """Return the status of the latest completed Backup in this object store; empty if there is none."""

    def is_in_store(status: JsonObject) -> bool:
        if by_plugin:
            # A plugin Backup records no location, but the plugin deletes Backups that are not in its current store.
            plugin = get_mapping(status, "pluginMetadata")
            return plugin.get("pluginName") == PLUGIN_NAME and plugin.get("clusterUID") == uid_of(source)
        return all(
            status.get(key) == store.get(key) for key in ("destinationPath", "serverName", "endpointURL")
        )

    statuses = (
        get_mapping(backup, "status")
        for backup in backups
        if get_mapping(backup, "spec", "cluster").get("name") == source["metadata"]["name"]
    )
    completed_statuses = [
        status
        for status in statuses
        if status.get("phase") == "completed" and status.get("backupId") and is_in_store(status)
    ]
    return max(completed_statuses, key=lambda status: status.get("stoppedAt", ""), default={})


def copy_access(site: RestoreNamespace, namespace: str, external: JsonObject, plugin: JsonObject) -> None:
    """Copy the object store credentials from the production `namespace`, and make `external` refer to the copies.

    `external` is the `externalClusters` entry of the recovery Cluster. `plugin` is the spec from `get_plugin_store`;
    unless it is empty, an ObjectStore is created too. This cannot alter the backups, because the plugin archives WAL
    and applies retention only for Clusters that list it in `spec.plugins`.
    """
    store = external[BUILT_IN_METHOD]
    selectors = [
        get_mapping(store, "endpointCA"),
        *(get_mapping(table, key) for table in _list_credentials(store) for key in table),
    ]
    for selector in filter(None, selectors):
        selector["name"] = site.copy_object("Secret", namespace, selector["name"], {selector["key"]})
    if not plugin:
        return
    sidecar_config = get_mapping(plugin, "instanceSidecarConfiguration")
    sidecar = {
        "env": get_list(sidecar_config, "env"),
        "resources": pods.sanitize_container(sidecar_config)["resources"],
    }
    (sidecar,) = pods.copy_referenced_config(site, namespace, {"containers": [sidecar]})["containers"]
    name = site.new_name("store")
    external["plugin"] = {
        "name": PLUGIN_NAME,
        "parameters": {"barmanObjectName": name, "serverName": store.pop("serverName")},
    }
    spec = {"configuration": external.pop(BUILT_IN_METHOD), "instanceSidecarConfiguration": sidecar}
    site.create({"apiVersion": _API_VERSION, "kind": "ObjectStore", "metadata": {"name": name}, "spec": spec})
