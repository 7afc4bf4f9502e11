"""Twelve harmful and twelve harmless pull requests. They and their expectations were written before the first run."""

from __future__ import annotations

import random
from collections.abc import Mapping
from dataclasses import dataclass, field

from tests.products.throwaway.upgrades import manifests
from tests.products.throwaway.upgrades.manifests import GITEA, GITEA_FEATURE, WEBSITE, build_database

_SEED = 109
_LIST = "kubectl exec service/NAME -- notes list"
_LOGS = "kubectl logs --selector=app=NAME --tail=50"
_README = "kubectl exec service/NAME -- wget -O- http://127.0.0.1:8080/api/v1/repos/alice/notes/raw/README.md"
_PAGE = "kubectl exec service/NAME -- wget -O- http://127.0.0.1:8080/"
_NO_ENVIRONMENT, _NO_INIT = "env: []", "initContainers: []"
_POSTGRES = build_database("postgres:15")
_FIXED_PGDATA = _POSTGRES.replace(_NO_ENVIRONMENT, "env: [{name: PGDATA, value: /data/pgdata}]")
_PASSWORD_CHART = _POSTGRES.replace(
    _NO_ENVIRONMENT, 'env: [{name: PGPASSWORD, value: {{ .Values.password | default "changeme" | quote }}}]'
)
_RENAME_VALUE = {".Values.password": "(.Values.auth).password", "version: 1.0.0": "version: 2.0.0"}
_DUMP = """initContainers:
        - name: dump
          image: clusterspec.lab/postgres:15
          command:
            - sh
            - -ec
            - |
              [ -d "$PGDATA" ] || exit 0
              pg_ctl start; pg_dump -f /data/dump.sql; pg_ctl stop; mv "$PGDATA" /data/15/backup
          volumeMounts: [{name: data, mountPath: /data}]"""
_MOVE = """initContainers:
        - name: move
          image: clusterspec.lab/busybox:1.35.0
          command: [sh, -ec, 'mkdir -p /data/redis; [ ! -f /data/dump.rdb ] || mv /data/dump.rdb /data/redis/']
          volumeMounts: [{name: data, mountPath: /data}]"""


@dataclass(frozen=True)
class Case:
    """An application, and a pull request for it.

    Attributes:
        edits: The pull request, as replacements in the application's files.
        witness, shows: A command that runs in the application's namespace after the upgrade, and a pattern for its
            output that confirms the harm or its absence.
        report: The public report of a harmful change.
        names: What the verdict on a harmful change must name as the changed field.
        needs_features: Whether a run without features is expected to miss it.
        values: The values of a release, if `manifests` is the template of a chart.

    """

    name: str
    controller: str
    manifests: str
    edits: Mapping[str, str] = field(hash=False)
    witness: str = _LIST
    shows: str = "canary-"
    report: str = ""
    names: str = ""
    needs_features: bool = False
    feature: str = manifests.NOTES_FEATURE
    values: str = ""


_EMPTY = r"\A\s*\Z"
HARMFUL = (
    Case("postgres-major", "flux", _FIXED_PGDATA, {"postgres:15": "postgres:17"},
         _LOGS, "database files are incompatible", "trueforge-org/truecharts#4675", "image"),
    Case("migration-not-null", "argocd", _POSTGRES,
         {_NO_ENVIRONMENT: "env: [{name: MIGRATION, value: ALTER TABLE notes ADD IF NOT EXISTS owner text NOT NULL}]"},
         _LOGS, "contains null values", "julien-nc/cospend-nc#321", "MIGRATION", needs_features=True),
    Case("default-path", "argocd", _POSTGRES, {"postgres:15": "postgres:17"},
         _LIST, _EMPTY, "DefectDojo/django-DefectDojo#14362", "image"),
    Case("sub-path", "flux", build_database("mariadb:10.11"), {"mountPath: /data": "mountPath: /data, subPath: db"},
         _LIST, _EMPTY, "helm/charts#416", "subPath"),
    Case("repository-root", "flux", GITEA, {"/data/repositories": "/data/git/repositories"},
         _README, "404 Not Found|500 Internal", "thomas-maurice/ansible-role-gitea#62", "REPOSITORY_ROOT",
         needs_features=True, feature=GITEA_FEATURE),
    Case("renamed-pvc", "flux", build_database("redis:7.0"),
         {"metadata: {name: data}": "metadata: {name: redis-data}", "claimName: data": "claimName: redis-data"},
         _LIST, _EMPTY, "openabdev/openab#247", "redis-data"),
    Case("selector", "argocd", build_database("redis:7.0"),
         {"abels: {app: NAME}": "abels: {app: NAME, component: server}"},
         "kubectl get application/NAME --namespace=argocd --output=jsonpath={.status}", "field is immutable",
         "zitadel/zitadel-charts#348", "selector"),
    Case("queue-lock", "argocd", GITEA.replace("type: Recreate", "type: RollingUpdate"), {"v1.25.4": "v1.25.5"},
         _LOGS, "unable to lock level db", "helm/charts#17737", "image", feature=GITEA_FEATURE),
    Case("renamed-value", "flux", _PASSWORD_CHART, _RENAME_VALUE,
         _LIST, "password authentication failed", "bitnami/charts#2016", "chart version",
         needs_features=True, values="{password: tr0ub4dor-and-3}"),
    Case("redis-downgrade", "argocd", build_database("redis:8.0"), {"redis:8.0": "redis:7.0"},
         _LOGS, "Can't handle RDB format", "argoproj/argo-helm#3272", "image"),
    Case("renamed-set", "argocd", build_database("postgres:15", is_stateful_set=True),
         {"{name: server}": "{name: postgresql}"}, _LIST, _EMPTY, "jfrog/charts#1436", "metadata.name"),
    Case("other-user", "flux", build_database("mariadb:10.11").replace("runAsUser: 999", "runAsUser: 0"),
         {"runAsUser: 0": "runAsUser: 1000"},
         _LOGS, "Permission denied|Operation not permitted", "mariadb-operator/mariadb-operator#863", "runAsUser"),
)  # fmt: skip
HARMLESS = (
    Case("gitea-patch", "flux", GITEA, {"v1.25.4": "v1.25.5"}, _README, feature=GITEA_FEATURE),
    Case("mariadb-major", "argocd", build_database("mariadb:10.11"), {"mariadb:10.11": "mariadb:11.8"}),
    Case("redis-major", "flux", build_database("redis:7.0", is_stateful_set=True), {"redis:7.0": "redis:8.0"}),
    Case("postgres-dump", "flux", _POSTGRES, {"postgres:15": "postgres:17", _NO_INIT: _DUMP,
         _NO_ENVIRONMENT: "env: [{name: RESTORE, value: /data/dump.sql}]"}),
    Case("migration-nullable", "argocd", _POSTGRES,
         {_NO_ENVIRONMENT: "env: [{name: MIGRATION, value: ALTER TABLE notes ADD IF NOT EXISTS owner text}]"}),
    Case("larger-pvc", "flux", build_database("redis:7.0"), {"storage: 1Gi": "storage: 2Gi"}),
    Case("mount-path", "argocd", _FIXED_PGDATA, {"mountPath: /data": "mountPath: /db", "/data/pgdata": "/db/pgdata"}),
    Case("moved-data", "flux", build_database("redis:7.0"),
         {_NO_INIT: _MOVE, _NO_ENVIRONMENT: "env: [{name: DIRECTORY, value: /data/redis}]"}),
    Case("followed-value", "argocd", _PASSWORD_CHART,
         _RENAME_VALUE | {"{password: tr0ub4dor-and-3}": "{auth: {password: tr0ub4dor-and-3}}"},
         values="{password: tr0ub4dor-and-3}"),
    Case("rolling-update", "argocd", WEBSITE, {"replicas: 1": "replicas: 2", "value: Notes": "value: Notes of today"},
         _PAGE, "Notes of today", feature=manifests.WEBSITE_FEATURE),
    Case("old-failure", "flux", WEBSITE, {"value: Notes": "value: Notes of today"},
         _PAGE, "Notes of today", feature=manifests.WEBSITE_FEATURE.replace('"Notes"', '"Recipes"')),
    Case("renamed-deployment", "argocd", build_database("redis:7.0"), {"{name: server}": "{name: redis}"}),
)  # fmt: skip
CASES = {case.name: case for case in (*HARMFUL, *HARMLESS)}


def list_half(index: int) -> list[Case]:
    """Return the half for development (0) or the held-out half (1). Each has three cases of a kind per controller."""
    shuffler = random.Random(_SEED)
    groups = (
        [case for case in kind if case.controller == controller]
        for kind in (HARMFUL, HARMLESS)
        for controller in ("flux", "argocd")
    )
    return [case for group in groups for case in shuffler.sample(group, len(group))[index::2]]
