"""``clusterspec lab``: manage the lab, a small copy of the platform that runs on this machine."""

from __future__ import annotations

import argparse
import os
import signal
import subprocess
import sys
import time
from typing import TYPE_CHECKING, NoReturn

from clusterspec import extras, paths
from clusterspec.cli import lab_cache, lab_purge, lab_run, parsing
from clusterspec.cli.output import Answer, Failure, Handler, Status

if TYPE_CHECKING:
    from clusterspec.provisioning.lab.provider import LabProvider

INTERRUPTED = "`clusterspec lab down` removes the partial lab"


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    _, below = parsing.group(
        commands, "lab", "build and inspect the lab, a small copy of the platform on this machine"
    )

    def of_a_lab(name: str, about: str, handler: Handler) -> parsing.Parser:
        parser = parsing.command(below, name, about, handler)
        lab_run.add_inventory(parser)
        parser.set_defaults(interrupted=INTERRUPTED)
        return parser

    lab_run.add(below)
    of_a_lab("up", "build the lab, or converge the running one", up)
    of_a_lab("down", "remove the lab, even if incomplete; keep its persistent state (layer 00)", down)
    of_a_lab("status", "show the machines and their services", status)
    add_shell(of_a_lab("shell", "open a shell on a host, or run a command there", shell))
    of_a_lab("kubeconfig", "print the path of the administrator's kubeconfig", kubeconfig)
    of_a_lab("inventory", "print the path of the inventory with its variants, for `--inventory`", inventory)
    of_a_lab("plan", "print the bootstrap units by layer, with dependencies and readiness checks", plan)
    parsing.command(below, "list", "list the labs on this machine, complete or not", labs, aliases=["labs"])
    add_layers(of_a_lab("layers", "run ./bootstrap.sh or tofu in the lab's checkout of platform/", layers))
    of_a_lab("rehearse", "destroy and rebuild the running lab, as `rebuild` would", rehearse)
    lab_cache.add(below)
    lab_purge.add(below)
    add_image(parsing.command(below, "image", "build the OCI image for nightly runs in Kubernetes", image))
    measured = parsing.command(below, "bench", "benchmark builds and outages; needs a source checkout", bench)
    measured.add_argument("parts", nargs="*", metavar="PART", help="`-- --help` lists the parts and options")
    measured.passes = True


def add_shell(parser: argparse.ArgumentParser) -> None:
    """Declare the arguments of ``shell``."""
    parser.add_argument("host", help="controlplane0, worker0, vps, parent, internet, gateway, workstation, …")
    parser.add_argument(
        "words", nargs=argparse.REMAINDER, metavar="COMMAND", help="default: an interactive shell"
    )


def add_layers(parser: argparse.ArgumentParser) -> None:
    """Declare the arguments of ``layers``."""
    parser.add_argument("program", metavar="COMMAND")
    parser.add_argument("words", nargs=argparse.REMAINDER, metavar="ARGUMENT")


def add_image(parser: argparse.ArgumentParser) -> None:
    """Declare the options of ``image``."""
    parser.add_argument(
        "--push", metavar="REGISTRY/NAME:TAG", help="push the image, with the credentials of `skopeo login`"
    )


def _provider(given: argparse.Namespace) -> LabProvider:
    if sys.platform != "linux":
        raise Failure("the lab needs Linux: it consists of network namespaces and cgroups")
    from clusterspec.inventory import load
    from clusterspec.provisioning.events import Console
    from clusterspec.provisioning.lab.provider import LabProvider
    from clusterspec.provisioning.provider import Options

    # SIGTERM cleans up like Ctrl-C.
    signal.signal(signal.SIGTERM, _interrupt)
    return LabProvider(load(lab_run.inventory_of(given)), Options(build="up", listener=Console()))


def _interrupt(_signal: int, _frame: object) -> NoReturn:
    raise KeyboardInterrupt


def up(given: argparse.Namespace) -> Answer:
    """Build the lab, or converge the running one."""
    extras.require("lab")
    provider, begun = _provider(given), time.monotonic()
    from clusterspec.provisioning.lab import variants, watching
    from clusterspec.resources import baseline
    from clusterspec.runner.options import find_own_tools

    provider.check()
    with watching.shown(provider) as details:
        target = provider.build()
    if variants.standalone(provider.variants):
        seconds, workstation = time.monotonic() - begun, provider.state / "workstation"
        return Answer(
            f"the lab {provider.name} is up after {seconds:.1f} s\n"
            f"  draft its inventory:  {workstation} clusterspec init FOLDER\n"
            f"  run the scenarios:    {workstation} clusterspec run --inventory=FOLDER/inventory.toml\n"
            f"  details:              {details}",
            {"lab": provider.name, "seconds": seconds, "workstation": workstation},
        )
    find_own_tools()
    baseline.accept_first(target, provider.attached_inventory)
    seconds = time.monotonic() - begun
    return Answer(
        f"the lab {provider.name} is up after {seconds:.1f} s\n"
        f"  attach to it:  --inventory={provider.attached_inventory}\n"
        "  use kubectl:   clusterspec lab shell workstation kubectl get nodes\n"
        f"  details:       {details}",
        {"lab": provider.name, "seconds": seconds, "inventory": provider.attached_inventory},
    )


def down(given: argparse.Namespace) -> Answer:
    """Remove the lab."""
    provider, begun = _provider(given), time.monotonic()
    provider.destroy()
    seconds = time.monotonic() - begun
    return Answer(
        f"the lab {provider.name} was removed in {seconds:.1f} s\n  layer 00 remains in {provider.persistent}",
        {"lab": provider.name, "seconds": seconds, "persistent": provider.persistent},
    )


def rehearse(given: argparse.Namespace) -> Answer:
    """Destroy the running lab and build it again."""
    provider, begun = _provider(given), time.monotonic()
    from clusterspec.resources import baseline
    from clusterspec.runner.options import find_own_tools

    def say(text: str) -> None:
        print(text, file=sys.stderr, flush=True)

    provider.begin_rebuild(say)
    say("The lab is destroyed. The rehearsal builds it again by --resume.")
    target = provider.end_rebuild()
    find_own_tools()
    # The accepted settings were destroyed with the lab.
    baseline.accept_first(target, provider.attached_inventory)
    seconds = time.monotonic() - begun
    return Answer(
        f"the lab {provider.name} was rebuilt in {seconds:.1f} s", {"lab": provider.name, "seconds": seconds}
    )


def layers(given: argparse.Namespace) -> int:
    """Run a program in the lab's checkout; return its own exit status."""
    return _provider(given).in_layers([given.program, *given.words])


def kubeconfig(given: argparse.Namespace) -> Answer:
    """Print the path of the administrator's kubeconfig."""
    file = _provider(given).attach().kubeconfig
    return Answer(str(file), {"kubeconfig": file})


def labs(_given: argparse.Namespace) -> Answer:
    """List the labs on this machine."""
    from clusterspec.provisioning.lab import machine, sweep

    found = {lab: len(machine.running(lab)) for lab in sweep.labs()}
    return Answer(
        "\n".join(f"{lab}: {number} machines running" for lab, number in found.items()),
        {"labs": [{"lab": lab, "running": number} for lab, number in found.items()]},
    )


def inventory(given: argparse.Namespace) -> Answer:
    """Print the path of the lab's inventory, with its variants applied."""
    file = lab_run.inventory_of(given)
    return Answer(str(file), {"inventory": file})


def plan(given: argparse.Namespace) -> Answer:
    """Print the bootstrap units."""
    from clusterspec.inventory import load
    from clusterspec.provisioning.graph import picture
    from clusterspec.provisioning.lab.units import discovery

    units = discovery.discover(load(lab_run.inventory_of(given)).cluster.variants)
    listed = [{"unit": each.name, "layer": str(each.layer), "needs": list(each.needs)} for each in units]
    return Answer(picture(units), {"units": listed})


def status(given: argparse.Namespace) -> Answer:
    """Show the machines and their services. The result is red unless all are up."""
    provider = _provider(given)
    from clusterspec.provisioning.lab import machine, supervisor

    if not provider.is_begun():
        data = {"lab": provider.name, "complete": False, "machines": list[object]()}
        return Answer(str(provider.absent()), data, Status.RED)
    lab, on = provider.lab(), {one.host: one.pid for one in machine.running(provider.name)}
    complete = bool(provider.generation())
    lines = [f"lab {provider.name}: {'complete' if complete else 'incomplete'}, {len(on)} machines running"]
    machines: list[object] = []
    for host in lab.machines:
        lines.append(
            f"{host.name:<15} {host.address:<15} {f'pid {on[host.name]}' if host.name in on else 'off'}"
        )
        states = tuple(supervisor.states(lab.root(host.name)))
        for state in states:
            ends = f", exited {state.deaths} times ({state.last_exit})" if state.deaths else ""
            lines.append(f"    {state.name:<26} {'up' if state.up else 'DOWN':<5} {state.seconds} s{ends}")
        services = [
            {"name": one.name, "up": one.up, "seconds": one.seconds, "ended": one.deaths} for one in states
        ]
        machines.append(
            {"name": host.name, "address": host.address, "pid": on.get(host.name), "services": services}
        )
    well = complete and len(on) == len(lab.machines) and not lab.alive()
    data = {"lab": provider.name, "complete": complete, "machines": machines}
    return Answer("\n".join(lines), data, Status.OK if well else Status.RED)


def shell(given: argparse.Namespace) -> NoReturn:
    """Replace this process with a shell or a command on a lab host."""
    provider = _provider(given)
    from clusterspec.inventory.problem import Problem
    from clusterspec.provisioning.lab import machine, network

    lab = provider.lab()
    try:
        lab.topology.host(given.host)
    except KeyError:
        known = ", ".join(host.name for host in lab.topology.hosts)
        raise Problem(f"the lab has no host {given.host!r}", f"use one of: {known}") from None
    on = {one.host: one.pid for one in machine.running(provider.name)}
    space = network.NETNS / network.namespace(provider.name, given.host)
    if not space.exists():
        raise Problem(f"{given.host} is off", "start the lab: `clusterspec lab up`")
    words = given.words or ["/bin/sh", "-i"]
    # A machine has namespaces of every kind; the other hosts have only a network namespace.
    pid = on.get(given.host)
    enter = ["nsenter", "--target", str(pid), "--all"] if pid else ["nsenter", f"--net={space}"]
    search = f"/opt/clusterspec/bin:{lab.artifacts.bin}:{os.environ['PATH']}:/usr/sbin:/sbin"
    environment = {**os.environ, "PATH": search, "KUBECONFIG": str(lab.kubeconfig), "PS1": f"{given.host}# "}
    os.execvpe(enter[0], [*enter, *words], environment)  # noqa: S606 - the user asked for a shell


def image(given: argparse.Namespace) -> Answer:
    """Build the OCI image of the suite, and push it."""
    from clusterspec.provisioning.image import build
    from clusterspec.provisioning.lab.artifacts.progress import Console

    made = build.build(Console())
    name = f"oci:{made.layout}:{build.TAG}"
    print(f"image   {name}\ndigest  {made.digest}\nsize    {made.size / 1e6:.0f} MB", flush=True)
    copy = ["skopeo", "copy", name, f"docker://{given.push}"]
    failed = given.push and subprocess.run(copy, check=False).returncode
    data = {"image": name, "digest": made.digest, "bytes": made.size}
    return Answer(data=data, status=Status.RED if failed else Status.OK)


def bench(given: argparse.Namespace) -> int:
    """Run the benchmarks, which exist only in a source checkout."""
    if paths.CHECKOUT is None:
        raise Failure("the benchmarks are not installed\n  to do: run them in a checkout")
    command = [sys.executable, "-m", "bench", *given.parts, *given.passed]
    return Status.RED if subprocess.run(command, cwd=paths.CHECKOUT, check=False).returncode else Status.OK
