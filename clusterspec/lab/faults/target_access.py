"""Give fault-injection code access to the Kubernetes API and the machines of the target.

A lab that another process started is recognised by its unique cluster ID (`Target.identity`). Before any injection,
`target.consent` checks that the user allows the target to be broken.
"""

import os
import subprocess
import threading

from clusterspec.lab import network, supervisor, topology
from clusterspec.lab.artifacts.build import RECORD, Artifacts
from clusterspec.lab.lab import LABS_DIR, Lab
from clusterspec.lab.provider import LabPower, LabProcesses
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.inventory.errors import LeftOut
from clusterspec.target.target import PowerControl, ProcessControl, Target

NOT_A_LAB_MESSAGE = "the target is not a local lab"
_CRASH_RECORD_LOCK = threading.Lock()
"""Serializes resets of crash records: faults are reverted concurrently, and s6 fails on concurrent writes."""


def find_lab(target: Target) -> Lab | None:
    """Return the local lab that matches the target's identity and inventory, or None."""
    if not os.access(LABS_DIR, os.R_OK):
        return None
    for folder in sorted(LABS_DIR.iterdir()):
        identity = folder / "identity"
        if os.access(identity, os.R_OK) and identity.read_text() == target.identity:
            try:
                plan = topology.from_inventory(target.inventory)
            except ValueError, LeftOut:  # the inventory does not describe the lab's machines
                return None
            return Lab(folder.name, target.inventory, plan, Artifacts.read(folder / RECORD))
    return None


def require_lab(target: Target) -> Lab:
    """Return the target's lab. Raises OSError if the target is not a local lab."""
    local_lab = find_lab(target)
    if local_lab is None:
        raise OSError(f"{target.name}: {NOT_A_LAB_MESSAGE}")
    return local_lab


def find_power_controller(target: Target) -> PowerControl | None:
    """Return the power controller for the target's machines, or None."""
    if target.power is not None:
        return target.power
    local_lab = find_lab(target)
    return None if local_lab is None else LabPower(local_lab)


def find_process_controller(target: Target) -> ProcessControl | None:
    """Return the process controller for the target's machines, or None."""
    if target.processes is not None:
        return target.processes
    local_lab = find_lab(target)
    return None if local_lab is None else LabProcesses(local_lab)


def connect_api(target: Target, address: str | None = None, *, timeout: float = 10.0) -> Api:
    """Return an admin API client that connects from the workstation, by default to the API VIP."""
    return Api(target.kubeconfig, target.vantages["workstation"], address=address, timeout=timeout)


def run_in_netns(target: Target, host: str, *argv: str) -> str:
    """Run a short command in the network namespace of a lab's host. Raises OSError with its output."""
    local_lab = require_lab(target)
    return network.run_in_namespace(network.netns_name(local_lab.name, host), list(argv))


def is_on(target: Target, host: str) -> bool:
    """Return whether a lab machine is powered on."""
    return LabPower(require_lab(target)).is_on(host)


def await_restart(target: Target, host: str, program: str) -> None:
    """Wait until a service on a lab machine has been up for 2 s, so that its port is open. Raises NeverHappened."""
    timeouts = Timeouts(within=30.0, every=0.25, hold=2.0)
    eventually(
        lambda: is_service_running(target, host, program),
        bool,
        expected=f"{program} is running again on {host}",
        timeouts=timeouts,
    )


def is_service_running(target: Target, host: str, program: str) -> bool:
    """Return whether a service is running on a lab machine."""
    states = {state.name: state for state in supervisor.list_program_states(require_lab(target).root(host))}
    return program in states and states[program].up and states[program].wanted


def clear_crash_records(target: Target, *only: str) -> None:
    """Reset the supervisors' crash records on the given hosts, or on all hosts by default.

    Crashes during a fault must not count when the lab is checked later.
    """
    local_lab = find_lab(target)
    if local_lab is None:
        return
    with _CRASH_RECORD_LOCK:
        for host in only or tuple(machine.name for machine in local_lab.machines):
            for state in supervisor.list_program_states(local_lab.root(host), died=True):
                folder = local_lab.root(host) / "run/service" / state.name
                subprocess.run(["s6-svdt-clear", str(folder)], check=True, capture_output=True)
