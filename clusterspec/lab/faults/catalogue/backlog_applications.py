"""Faults in the applications of the `backlog` lab variant, including applications that are only simulated.

The variant runs features that are only planned for the reference platform.
"""

from collections.abc import Mapping
from typing import Any

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.kubernetes import ObjectChanged
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, Also, TextReplaced
from clusterspec.lab.faults.kinds.together import Together

_VARIANT = "backlog"
_SIMULATED_APPLICATIONS = {
    "Jellyfin": "media streaming",
    "Radarr": "films",
    "Sonarr": "series",
    "Prowlarr": "indexers",
    "Bazarr": "subtitles",
    "Overseerr": "requests for media",
    "InvenTree": "inventory",
    "Guacamole": "remote desktops",
    "Paperless-ngx": "documents",
}
_WITHOUT_VOLUME = {"volumes": Also(({"name": "data", "emptyDir": {}},))}


def _get_deployment_path(namespace: str, name: str) -> str:
    return f"/apis/apps/v1/namespaces/{namespace}/deployments/{name}"


def _patch_pod_spec(namespace: str, name: str, spec: Mapping[str, Any]) -> ObjectChanged:
    return ObjectChanged(
        _get_deployment_path(namespace, name), {"spec": {"template": {"spec": spec}}}, settles=True
    )


def _change_arguments(namespace: str, name: str, arguments: Also | TextReplaced) -> ObjectChanged:
    return _patch_pod_spec(namespace, name, {"containers": {EACH_ELEMENT: {"args": arguments}}})


def _remove_login(namespace: str, name: str) -> ObjectChanged:
    annotations = dict.fromkeys(f"nginx.ingress.kubernetes.io/auth-{key}" for key in ("url", "signin"))
    path = f"/apis/networking.k8s.io/v1/namespaces/{namespace}/ingresses/{name}"
    return ObjectChanged(path, {"metadata": {"annotations": annotations}})


def _reconfigure_qbittorrent(changes: Mapping[str, tuple[tuple[str, str], ...]]) -> ObjectChanged:
    return ObjectChanged(
        "/api/v1/namespaces/media/configmaps/qbittorrent",
        {"data": {file: TextReplaced(pairs) for file, pairs in changes.items()}},
        rolls=_get_deployment_path("media", "qbittorrent"),
    )


def _bypass_tunnel(network: str) -> tuple[str, str]:
    return "^for outside in ", f"iptables -A OUTPUT -d {network} -j ACCEPT\nfor outside in {network} "


def _edit_drive_backup(pattern: str, replacement: str) -> ObjectChanged:
    pod = {"containers": {EACH_ELEMENT: {"command": TextReplaced(((pattern, replacement),))}}}
    path = "/apis/batch/v1/namespaces/drive-backup/cronjobs/drive-backup"
    return ObjectChanged(path, {"spec": {"jobTemplate": {"spec": {"template": {"spec": pod}}}}})


_ROLLOUT_FINISHED = symptoms.detect_rollout(
    _get_deployment_path("media", "qbittorrent"), "clusterspec/restarted-for"
)
SYNCTHING_VOLUME_REMOVED = Fault(
    slug="syncthing_volume_removed",
    kind=_patch_pod_spec("syncthing", "syncthing", _WITHOUT_VOLUME),
    says="Syncthing keeps its files in an emptyDir",
    cause="FileLost",
    object="Application syncthing/Syncthing",
    must_fail=("planned-syncthing",),
    variant=_VARIANT,
)
TUNNEL_NAMES_LEAKED = Fault(
    slug="tunnel_names_leaked",
    kind=Together(
        (
            _patch_pod_spec("media", "qbittorrent", {"dnsPolicy": "ClusterFirst", "dnsConfig": None}),
            _reconfigure_qbittorrent({"tunnel.sh": (_bypass_tunnel("{cluster.service_network}"),)}),
        )
    ),
    says="qBittorrent queries the cluster DNS, bypassing the VPN tunnel",
    cause="TunnelBypassed",
    object="Pod media/qbittorrent-*",
    must_fail=("planned-torrents-by-vpn",),
    shows=_ROLLOUT_FINISHED,
    variant=_VARIANT,
)
TUNNEL_BYPASSED = Fault(
    slug="tunnel_bypassed",
    kind=_reconfigure_qbittorrent(
        {"tunnel.sh": (_bypass_tunnel("{vantages.vps.address}"),), "qBittorrent.conf": (("=wg0$", "=eth0"),)}
    ),
    says="qBittorrent's VPN tunnel is up, but downloads bypass it",
    cause="TunnelBypassed",
    object="Pod media/qbittorrent-*",
    must_fail=("planned-torrents-by-vpn",),
    shows=_ROLLOUT_FINISHED,
    variant=_VARIANT,
)
ACTIVITYWATCH_LOGIN_REMOVED = Fault(
    slug="activitywatch_login_removed",
    kind=_remove_login("activitywatch", "activitywatch"),
    says="the ActivityWatch Ingress does not require a login",
    cause="DataOpenToStrangers",
    object="Host activitywatch.*",
    must_fail=("planned-activitywatch",),
    shows=symptoms.detect_unprotected_path("{services.activitywatch.host}", "/"),
    variant=_VARIANT,
)
DRIVE_DELETIONS_FOLLOWED = Fault(
    slug="drive_deletions_followed",
    kind=_edit_drive_backup(" --backup-dir=.*", ""),
    says="files deleted from the Drive are also deleted from the backup",
    cause="FileLost",
    object="CronJob drive-backup/drive-backup",
    must_fail=("planned-drive-backup",),
    variant=_VARIANT,
)
BAZEL_CACHE_OPENED = Fault(
    slug="bazel_cache_opened",
    kind=_change_arguments("bazel-remote", "bazel-remote", TextReplaced((("(--htpasswd_file=).*", r"\1"),))),
    says="the Bazel cache does not require a password",
    cause="DataOpenToStrangers",
    object="Host bazel-remote-cache.*",
    must_fail=("planned-bazel-cache-strangers",),
    shows=symptoms.detect_unprotected_path("{services.bazel-remote-cache.host}", "/status"),
    variant=_VARIANT,
)
BAZEL_CACHE_LIMITED = Fault(
    slug="bazel_cache_limited",
    kind=_change_arguments("bazel-remote", "bazel-remote", Also(("--max_blob_size=16",))),
    says="the Bazel cache rejects files larger than 16 bytes",
    cause="DataNotStored",
    object="Host bazel-remote-cache.*",
    must_fail=("planned-bazel-cache",),
    variant=_VARIANT,
)
APPLICATION_LOGINS_REMOVED = Fault(
    slug="application_logins_removed",
    kind=Together(
        (
            _remove_login("media", "stand-ins"),
            _remove_login("media", "qbittorrent"),
            _remove_login("syncthing", "syncthing"),
        )
    ),
    says="the Ingresses of Syncthing, qBittorrent and the simulated applications do not require a login",
    cause="LoginNotStarted",
    object="Host *",
    must_fail=tuple(
        f"planned-service-login[{name}]" for name in (*_SIMULATED_APPLICATIONS, "qBittorrent", "Syncthing")
    ),
    shows=symptoms.detect_unprotected_path("{services.syncthing.host}", "/"),
    variant=_VARIANT,
)
APPLICATION_ANSWERS_REMOVED = Fault(
    slug="application_answers_removed",
    kind=Together(
        tuple(
            _change_arguments("media", name.lower(), Also(("-h", "/bin"))) for name in _SIMULATED_APPLICATIONS
        )
    ),
    says="the simulated applications are Ready but do not serve their expected responses",
    cause="ApplicationUnhealthy",
    object="Pod media/*",
    must_fail=tuple(
        f"planned-service[{name}, {purpose}]" for name, purpose in _SIMULATED_APPLICATIONS.items()
    ),
    variant=_VARIANT,
)
MEDIA_VOLUMES_REMOVED = Fault(
    slug="media_volumes_removed",
    kind=Together(
        tuple(
            _patch_pod_spec("media", name, _WITHOUT_VOLUME)
            for name in ("radarr", "sonarr", "prowlarr", "bazarr")
        )
    ),
    says="the simulated *arr applications store their files in an emptyDir",
    cause="NotYetBuilt",
    object="Pod media/*",
    must_fail=(
        *(f"planned-shared-media[qBittorrent, {name}]" for name in ("Radarr", "Sonarr")),
        *(f"planned-shared-media[{name}, Jellyfin]" for name in ("Radarr", "Sonarr")),
        *(f"planned-keeps-settings[{name}]" for name in ("Prowlarr", "Bazarr")),
    ),
    variant=_VARIANT,
)
