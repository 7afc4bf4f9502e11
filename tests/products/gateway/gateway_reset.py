"""`task reset` of the variant `gateway`: every machine is off and has no disk, and the cluster's authorities are gone.

`clusterspec lab down` would also remove the workstation, on which the rebuild runs. The lab still counts as running, so
`clusterspec lab up` builds it on the networks that are there.
"""

import shutil

from clusterspec.lab import machine, variants
from clusterspec.lab.provider import LabProvider
from clusterspec.target.inventory import load
from clusterspec.target.provider import ProviderOptions


def reset():
    (variant,) = variants.load(["gateway"])
    lab = LabProvider(load(variant.folder / "inventory.toml"), ProviderOptions()).lab()
    for host in lab.machines:
        machine.power_off(lab.name, host)
    for folder in (*(lab.root(host.name).parent for host in lab.machines), lab.pki):
        shutil.rmtree(folder)


if __name__ == "__main__":
    reset()
