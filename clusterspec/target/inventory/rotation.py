"""The inventory table for the password rotation test."""

from dataclasses import dataclass

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table


@dataclass(frozen=True, slots=True)
class Rotation(Table):
    """A database's password that a disruptive scenario changes in Vault, and then changes back."""

    secret: kinds.NamespacedName
    """the ExternalSecret that syncs the password from Vault. The database pod must read it as `MARIADB_PASSWORD`,
    `MYSQL_PASSWORD` or `POSTGRES_PASSWORD`"""
    application: kinds.NamespacedName
    """the Service of an application that uses this database; its first port serves HTTP"""
    path: kinds.UrlPath = "/"
    """a URL path that returns HTTP 200 only if the application can log in to the database"""
