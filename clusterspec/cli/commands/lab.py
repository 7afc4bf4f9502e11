"""``clusterspec lab``: manage the lab, a small copy of the platform that runs on this machine."""

import argparse
import os
import signal
import subprocess
import sys
import time
from typing import NoReturn

from clusterspec.cli import parsing
from clusterspec.cli.commands import lab_cache, lab_purge, lab_run
from clusterspec.cli.output import CommandHandler, CommandResult, Failure, Status
from clusterspec.core import extras, paths
lazy from clusterspec.check.drift import baseline
lazy from clusterspec.lab import machine, network, progress_display, supervisor, sweep, variants
lazy from clusterspec.lab.artifacts import tools
lazy from clusterspec.lab.nightly_image import build
lazy from clusterspec.lab.provider import NAME_VARIABLE, LabProvider
lazy from clusterspec.lab.units import discovery
lazy from clusterspec.probes.network import proxy_variables
lazy from clusterspec.target.events import Console
lazy from clusterspec.target.graph import format_plan
lazy from clusterspec.target.inventory import load
lazy from clusterspec.target.inventory.problem import UserError
lazy from clusterspec.target.programs import progress as program_progress
lazy from clusterspec.target.provider import ProviderOptions

INTERRUPT_HINT = "`clusterspec lab down` removes the partial lab"


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    _, subcommands = parsing.add_command_group(
        commands, "lab", "build and inspect the lab, a small copy of the platform on this machine"
    )

    def add_lab_command(name: str, help_text: str, handler: CommandHandler) -> parsing.Parser:
        parser = parsing.add_command(subcommands, name, help_text, handler)
        lab_run.add_inventory(parser)
        parser.set_defaults(interrupted=INTERRUPT_HINT)
        return parser

    lab_run.add(subcommands)
    add_lab_command("up", "build the lab, or bring a running lab to its desired state", up)
    add_lab_command("down", "remove the lab, even if incomplete; keep its persistent state (layer 00)", down)
    add_lab_command("status", "show the machines and their services", status)
    add_shell(add_lab_command("shell", "open a shell on a host, or run a command there", shell))
    add_lab_command("kubeconfig", "print the path of the administrator's kubeconfig", kubeconfig)
    add_lab_command(
        "inventory",
        "print the path of the lab's inventory (with variants applied) to pass to `--inventory`",
        inventory,
    )
    add_lab_command(
        "plan", "print the bootstrap units by layer, with dependencies and readiness checks", plan
    )
    parsing.add_command(
        subcommands, "list", "list the labs on this machine, complete or not", list_labs, aliases=["labs"]
    )
    add_layers(
        add_lab_command("layers", "run ./bootstrap.sh or tofu in the lab's checkout of provisioning/", layers)
    )
    add_lab_command("rehearse", "destroy and rebuild the running lab, as `rebuild` would", rehearse)
    lab_cache.add(subcommands)
    lab_purge.add(subcommands)
    add_image(
        parsing.add_command(subcommands, "image", "build the OCI image for nightly runs in Kubernetes", image)
    )
    bench_parser = parsing.add_command(
        subcommands, "bench", "benchmark builds and outages; needs a source checkout", bench
    )
    bench_parser.add_argument(
        "parts", nargs="*", metavar="PART", help="`-- --help` lists the benchmarks and their options"
    )
    bench_parser.passes = True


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
    parser.add_argument(
        "--architecture",
        action="append",
        choices=("amd64", "arm64"),
        help="the CPU architecture (default: amd64); repeat it for a multi-architecture image",
    )


def _create_provider(args: argparse.Namespace) -> LabProvider:
    if sys.platform != "linux":
        raise Failure("the lab needs Linux: it consists of network namespaces and cgroups")
    # SIGTERM cleans up like Ctrl-C.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    return LabProvider(load(lab_run.resolve_inventory(args)), ProviderOptions(build="up", listener=Console()))


def _hand_over_to_container(target: str, *arguments: str) -> None:
    """Replace this process with the container's launcher for a non-root user, whose lab must be in a container."""
    if paths.CHECKOUT is None or sys.platform != "linux" or os.geteuid() == 0:
        return
    launcher = paths.CHECKOUT / ".devcontainer/lab.sh"
    # The container has only the checkout's own lab.
    if launcher.exists() and not os.environ.get(NAME_VARIABLE):
        os.execv(launcher, [str(launcher), "", target, *arguments])  # noqa: S606 - the project's own script


def up(args: argparse.Namespace) -> CommandResult:
    """Build the lab, or converge the running one."""
    extras.require("lab")
    provider, started = _create_provider(args), time.monotonic()
    provider.check()
    with progress_display.show_lab_progress(provider) as details:
        target = provider.build()
    if variants.find_standalone(provider.variants):
        seconds, workstation = time.monotonic() - started, provider.state / "workstation"
        return CommandResult(
            f"the lab {provider.name} is up after {seconds:.1f} s\n"
            f"  draft its inventory:  {workstation} clusterspec init FOLDER\n"
            f"  run the scenarios:    {workstation} clusterspec run --inventory=FOLDER/inventory.toml\n"
            f"  details:              {details}",
            {"lab": provider.name, "seconds": seconds, "workstation": workstation},
        )
    tools.add_tools_to_path()
    baseline.accept_first(target, provider.attached_inventory)
    seconds = time.monotonic() - started
    return CommandResult(
        f"the lab {provider.name} is up after {seconds:.1f} s\n"
        f"  attach to it:  --inventory={provider.attached_inventory}\n"
        "  use kubectl:   clusterspec lab shell workstation kubectl get nodes\n"
        f"  details:       {details}",
        {"lab": provider.name, "seconds": seconds, "inventory": provider.attached_inventory},
    )


def down(args: argparse.Namespace) -> CommandResult:
    """Remove the lab."""
    _hand_over_to_container("lab-down")
    provider, started = _create_provider(args), time.monotonic()
    provider.destroy()
    seconds = time.monotonic() - started
    return CommandResult(
        (
            f"the lab {provider.name} was removed in {seconds:.1f} s\n  its persistent state (layer 00) "
            f"remains in {provider.persistent}"
        ),
        {"lab": provider.name, "seconds": seconds, "persistent": provider.persistent},
    )


def rehearse(args: argparse.Namespace) -> CommandResult:
    """Destroy the running lab and build it again."""
    provider, started = _create_provider(args), time.monotonic()

    def print_progress(text: str) -> None:
        print(text, file=sys.stderr, flush=True)

    provider.begin_rebuild(print_progress)
    print_progress("The lab is destroyed. Rebuilding it with `rebuild --resume`.")
    target = provider.end_rebuild()
    tools.add_tools_to_path()
    # The accepted settings were destroyed with the lab.
    baseline.accept_first(target, provider.attached_inventory)
    seconds = time.monotonic() - started
    return CommandResult(
        f"the lab {provider.name} was rebuilt in {seconds:.1f} s", {"lab": provider.name, "seconds": seconds}
    )


def layers(args: argparse.Namespace) -> int:
    """Run a program, such as tofu, in the lab's checkout of provisioning/, and return its exit status."""
    return _create_provider(args).in_layers([args.program, *args.words])


def kubeconfig(args: argparse.Namespace) -> CommandResult:
    """Print the path of the administrator's kubeconfig."""
    file = _create_provider(args).attach().kubeconfig
    return CommandResult(str(file), {"kubeconfig": file})


def list_labs(_args: argparse.Namespace) -> CommandResult:
    """List the labs on this machine."""
    running_by_lab = {lab: len(machine.list_running(lab)) for lab in sweep.list_labs()}
    return CommandResult(
        "\n".join(f"{lab}: {number} machines running" for lab, number in running_by_lab.items()),
        {"labs": [{"lab": lab, "running": number} for lab, number in running_by_lab.items()]},
    )


def inventory(args: argparse.Namespace) -> CommandResult:
    """Print the path of the lab's inventory, with its variants applied."""
    file = lab_run.resolve_inventory(args)
    return CommandResult(str(file), {"inventory": file})


def plan(args: argparse.Namespace) -> CommandResult:
    """Print the bootstrap units."""
    units = discovery.discover(load(lab_run.resolve_inventory(args)).cluster.variants)
    unit_data = [{"unit": unit.name, "layer": str(unit.layer), "needs": list(unit.needs)} for unit in units]
    return CommandResult(format_plan(units), {"units": unit_data})


def status(args: argparse.Namespace) -> CommandResult:
    """Show the machines and their services. The result is red unless all are up."""
    provider = _create_provider(args)
    if not provider.is_begun():
        data = {"lab": provider.name, "complete": False, "machines": list[object]()}
        return CommandResult(str(provider.not_running_error()), data, Status.RED)
    lab, pids = provider.lab(), {process.host: process.pid for process in machine.list_running(provider.name)}
    complete = bool(provider.generation())
    lines = [f"lab {provider.name}: {'complete' if complete else 'incomplete'}, {len(pids)} machines running"]
    machines: list[object] = []
    for host in lab.machines:
        lines.append(
            f"{host.name:<15} {host.address:<15} {f'pid {pids[host.name]}' if host.name in pids else 'off'}"
        )
        states = tuple(supervisor.list_program_states(lab.root(host.name)))
        for state in states:
            exits = f", exited {state.deaths} times ({state.last_exit})" if state.deaths else ""
            lines.append(f"    {state.name:<26} {'up' if state.up else 'DOWN':<5} {state.seconds} s{exits}")
        services = [
            {"name": service.name, "up": service.up, "seconds": service.seconds, "ended": service.deaths}
            for service in states
        ]
        machines.append(
            {"name": host.name, "address": host.address, "pid": pids.get(host.name), "services": services}
        )
    is_healthy = complete and len(pids) == len(lab.machines) and not lab.alive()
    data = {"lab": provider.name, "complete": complete, "machines": machines}
    return CommandResult("\n".join(lines), data, Status.OK if is_healthy else Status.RED)


def shell(args: argparse.Namespace) -> NoReturn:
    """Replace this process with a shell or a command on a lab host."""
    variants = [f"--variant={name}" for name in getattr(args, "variant", ())]
    _hand_over_to_container("lab-shell", *variants, args.host, *args.words)
    provider = _create_provider(args)
    lab = provider.lab()
    try:
        lab.topology.host(args.host)
    except KeyError:
        host_names = ", ".join(host.name for host in lab.topology.hosts)
        raise UserError(f"the lab has no host {args.host!r}", f"use one of: {host_names}") from None
    pids = {process.host: process.pid for process in machine.list_running(provider.name)}
    netns = network.NETNS / network.netns_name(provider.name, args.host)
    if not netns.exists():
        raise UserError(f"{args.host} is powered off", "start the lab: `clusterspec lab up`")
    command = args.words or ["/bin/sh", "-i"]
    # A host with a running machine process has Linux namespaces of every type; other hosts have only a network
    # namespace.
    pid = pids.get(args.host)
    nsenter = ["nsenter", "--target", str(pid), "--all"] if pid else ["nsenter", f"--net={netns}"]
    search_path = f"/opt/clusterspec/bin:{lab.artifacts.bin}:{os.environ['PATH']}:/usr/sbin:/sbin"
    environment = {
        **proxy_variables.build_direct_environment(),
        "PATH": search_path,
        "KUBECONFIG": str(lab.kubeconfig),
        "PS1": f"{args.host}# ",
    }
    os.execvpe(nsenter[0], [*nsenter, *command], environment)  # noqa: S606 - the user asked for a shell


def image(args: argparse.Namespace) -> CommandResult:
    """Build the OCI image of the suite, and push it."""
    built_image = build.build_architectures(
        getattr(args, "architecture", None) or ["amd64"], program_progress.Console()
    )
    name = f"oci:{built_image.layout}:{build.TAG}"
    print(
        f"image   {name}\ndigest  {built_image.digest}\nsize    {built_image.size / 1e6:.0f} MB", flush=True
    )
    copy = ["skopeo", "copy", "--all", name, f"docker://{args.push}"]
    failed = args.push and subprocess.run(copy, check=False).returncode
    data = {"image": name, "digest": built_image.digest, "bytes": built_image.size}
    return CommandResult(data=data, status=Status.RED if failed else Status.OK)


def bench(args: argparse.Namespace) -> int:
    """Run the benchmarks, which exist only in a source checkout."""
    if paths.CHECKOUT is None:
        raise Failure(
            "the benchmarks are not installed\n  to do: run them in a checkout of the clusterspec source"
        )
    command = [sys.executable, "-m", "bench", *args.parts, *args.passed]
    return Status.RED if subprocess.run(command, cwd=paths.CHECKOUT, check=False).returncode else Status.OK
