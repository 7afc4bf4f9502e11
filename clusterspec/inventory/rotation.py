"""A password that a scenario may change."""

from __future__ import annotations

from dataclasses import dataclass

from clusterspec.inventory import kinds
from clusterspec.inventory.cluster import Table


@dataclass(frozen=True, slots=True)
class Rotation(Table):
    """A database's password that a disruptive scenario changes in Vault, and then changes back."""

    secret: kinds.Namespaced
    """the ExternalSecret that copies it from Vault. The database's pod has it as `MARIADB_PASSWORD`, `MYSQL_PASSWORD`
    or `POSTGRES_PASSWORD`"""
    application: kinds.Namespaced
    """the Service of an application that uses this database; its first port serves HTTP"""
    path: kinds.UrlPath = "/"
    """where the application answers with status 200 only if it can log in to the database"""
