"""Boot the nodes, the VPS, the internet host and the parent DNS host, each running only its supervisor."""

import contextlib
import queue
import threading

from clusterspec.lab import machine
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
lazy from clusterspec.lab.lab import Lab
lazy from clusterspec.lab.topology import Host

_PARALLEL_BOOTS = 4


def start(lab: Lab) -> None:
    """Power on the machines that are off."""
    running_hosts = {running_machine.host for running_machine in machine.list_running(lab.name)}
    hosts = "\n".join(f"{host.address} {host.name}" for host in lab.topology.hosts)
    for host in lab.machines:
        lab.write(host.name, "/etc/hosts", f"127.0.0.1 localhost\n{hosts}\n")
        # Nodes use the public resolver, as the owner's do; pods use the cluster DNS.
        lab.write(host.name, "/etc/resolv.conf", f"nameserver {lab.inventory.lab.resolver}\n")
    _power_on(lab, [host for host in lab.machines if host.name not in running_hosts])


def _power_on(lab: Lab, hosts: list[Host]) -> None:
    """Boot the hosts a few at a time. A ThreadPoolExecutor would keep booting them after an interrupt."""
    pending: queue.SimpleQueue[Host] = queue.SimpleQueue()
    failures: list[Exception] = []
    for host in hosts:
        pending.put(host)

    def boot_pending_hosts() -> None:
        with contextlib.suppress(queue.Empty):
            while not failures:
                try:
                    lab.power_on(pending.get_nowait())
                except OSError as error:
                    failures.append(error)

    threads = [threading.Thread(target=boot_pending_hosts, daemon=True) for _ in range(_PARALLEL_BOOTS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failures:
        raise failures[0]


UNIT: Unit[Lab] = Unit(
    name="machines",
    layer=Layer.INFRASTRUCTURE,
    needs=("network_segments",),
    start=start,
    gate=Gate(
        observe=lambda lab: (
            {running_machine.host for running_machine in machine.list_running(lab.name)}
            ^ {host.name for host in lab.machines}
        ),
        expected="every lab machine is powered on",
        timeouts="machine",
    ),
)
