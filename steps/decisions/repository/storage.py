"""Repository checks that storage uses Proxmox CSI, with ReadWriteOnce volumes only."""

from pytest_bdd import scenarios

scenarios("decisions/repository/storage.feature")
