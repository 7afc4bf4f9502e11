"""``clusterspec rebuild``: destroy and rebuild your cluster with your own Terraform layers or commands.

The user confirms the destruction plan by its hash. The cluster is then destroyed, and built again by the user's own
command (`rebuild.procedure`). Progress is written to a journal, so that `--resume` can continue an interrupted rebuild.
Two options change nothing: `--plan` checks a Terraform plan, and `--draft` prints the `[rebuild]` settings.
"""

import argparse
import shlex
import sys
lazy from collections.abc import Sequence
lazy from pathlib import Path

from clusterspec.cli import parsing
from clusterspec.cli.commands import check
from clusterspec.cli.output import CommandResult, Failure, Status
lazy from clusterspec.bootstrap.rebuild import draft, handover, procedure, recovery_advice, start
lazy from clusterspec.bootstrap.rebuild.agreement import RebuildPlan
lazy from clusterspec.bootstrap.rebuild.run import RebuildRun
lazy from clusterspec.bootstrap.repository import obstacles
lazy from clusterspec.cli.commands import rebuild_plan
lazy from clusterspec.target.consent import Consent
lazy from clusterspec.target.events import Console
lazy from clusterspec.target.inventory import ParsedInventory, load
lazy from clusterspec.target.inventory.problem import UserError
lazy from clusterspec.target.private_ca import trust_ca

INTERRUPT_HINT = "if something was destroyed, repeat the command with --resume"
_CONFIRMATION_LENGTH = 8
_HELP_DETAILS = """\
The first run only plans. It prints what would be deleted and lost, and the command that confirms the plan.
With --plan, it only checks a Terraform or OpenTofu plan before you apply it, and needs no inventory."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    add_arguments(
        parsing.add_command(
            commands,
            "rebuild",
            "destroy and rebuild your cluster with your own Terraform layers or commands",
            rebuild,
            "--request-timeout",
            more=_HELP_DETAILS,
        )
    )


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options. For safety, the inventory in the working directory is never used implicitly."""
    parser.set_defaults(interrupted=INTERRUPT_HINT)
    parsing.add_shared_option(
        parser, "--inventory", help="the cluster's inventory file; required without --plan"
    )
    parsing.add_shared_option(
        parser, "--confirm-target", help="the cluster name, to confirm that it may be destroyed"
    )
    parser.add_argument(
        "--confirm-plan", metavar="SHA256", help="the plan hash, as printed by a run without this option"
    )
    check.add_secrets(parser)
    parser.add_argument("--resume", action="store_true", help="continue an interrupted rebuild")
    parser.add_argument(
        "--destroy-only", action="store_true", help="destroy the cluster without rebuilding it"
    )
    parser.add_argument(
        "--procedure",
        choices=("repeat", "skip"),
        help="with --resume: repeat the build procedure even if it completed, or skip it even if it did not",
    )
    parser.add_argument(
        "--draft",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="print a draft of the inventory's [rebuild] section for this Git checkout",
    )
    parser.add_argument(
        "--ephemeral",
        action="append",
        metavar="LAYER",
        help="with --draft: a Terraform layer to destroy during a rebuild",
    )
    parser.add_argument(
        "--plan",
        type=parsing.parse_path,
        metavar="FILE",
        help="only check this output of `tofu show -json`: red if it destroys a machine, a disk or a key",
    )
    parser.add_argument(
        "--allow",
        action="append",
        metavar="ADDRESS",
        help="with --plan: a resource that may be destroyed (* is a wildcard)",
    )


def rebuild(args: argparse.Namespace) -> CommandResult:
    """Print the plan, or destroy and rebuild the cluster if the plan is confirmed."""
    if getattr(args, "plan", None):
        return _check_plan(args)
    if getattr(args, "allow", None):
        raise Failure("--allow needs --plan")
    if args.inventory is None:
        raise Failure("the following arguments are required: --inventory")
    procedure_action, ephemeral, root = (
        getattr(args, name, None) for name in ("procedure", "ephemeral", "draft")
    )
    if procedure_action and (args.destroy_only or not args.resume):
        raise Failure("--procedure needs --resume and cannot be combined with --destroy-only")
    if ephemeral and not root:
        raise Failure("--ephemeral needs --draft")
    # The kubeconfig of a destroyed cluster may be gone, and a draft reads no file that the inventory names.
    inventory = load(args.inventory, destroyed=True)
    if root:
        return _draft_config(root, ephemeral or (), inventory)
    inventory = (
        inventory if args.resume or not start.has_old_cluster(inventory, None) else load(args.inventory)
    )
    secrets = getattr(args, "secrets", None) or "referenced"
    consent = Consent(
        args.confirm_target, args.confirm_plan, args.resume, procedure_action, args.inventory, secrets
    )
    with (
        trust_ca(inventory.cluster.ca_file),
        start.rebuild(inventory, consent, Console(), _confirm_plan, obstacles.find_bootstrap_blockers) as run,
    ):
        try:
            run.run_phases((*run.destruction, *(() if args.destroy_only else run.construction)))
        except UserError as problem:
            raise Failure(str(problem), Status.RED) from problem
        except KeyboardInterrupt:
            # The hint that is printed on Ctrl-C: the cluster's state, and the command that resumes the rebuild.
            args.interrupted = str(run.explained(UserError("the rebuild is not complete", "")))
            raise
        finally:
            for warning in run.journal.warnings:
                print(f"warning: {warning}", file=sys.stderr)
    return _report_destroyed(run) if args.destroy_only else _report_rebuilt(run)


def _check_plan(args: argparse.Namespace) -> CommandResult:
    for name in "confirm_target confirm_plan resume destroy_only procedure draft ephemeral".split():  # noqa: SIM905
        if getattr(args, name):
            raise Failure(
                f"--plan only checks a file, and cannot be combined with --{name.replace('_', '-')}"
            )
    rebuild_config = load(args.inventory).rebuild if args.inventory else None
    return rebuild_plan.check_plan(args.plan, args.allow or (), rebuild_config)


def _draft_config(root: Path, ephemeral: Sequence[str], inventory: ParsedInventory) -> CommandResult:
    if not root.is_dir():
        raise Failure(f"{root} is not a folder")
    text = draft.draft_rebuild_section(root, ephemeral, inventory.rebuild)
    return CommandResult(text, {"cluster": inventory.cluster.name, "draft": text})


def _report_destroyed(run: RebuildRun) -> CommandResult:
    name, resume_command = (
        run.site.name,
        recovery_advice.format_rebuild_command(run.site, run.file, run.agreement.digest, "--resume"),
    )
    data = {"cluster": name, "destroyed": True, "rebuilt": False}
    return CommandResult(f"{name} was destroyed. To build it:\n    {resume_command}", data)


def _report_rebuilt(run: RebuildRun) -> CommandResult:
    """Report a completed rebuild. The result is red if the procedure built everything but still failed."""
    name, identity = run.site.name, (run.journal.last("built") or {}).get("identity")
    attempt = procedure.find_last_attempt(run.site, run.journal)
    failed = f", but {attempt.end} ({attempt.log})" if attempt and attempt.code != 0 else ""
    test_command = shlex.join(["clusterspec", "run", f"--inventory={run.file}"])
    return CommandResult(
        f"{name} was rebuilt{failed}. Its identity is {identity}. Test it:\n    {test_command}\n"
        f"{handover.CRON_JOB_NOTE}",
        {"cluster": name, "destroyed": True, "rebuilt": True, "identity": identity},
        Status.RED if failed else Status.OK,
    )


def _confirm_plan(agreement: RebuildPlan) -> bool:
    """Ask the user to confirm the plan. Return False if there is no terminal."""
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        return False
    print(agreement)
    reply = input(
        f"The plan hash is {agreement.digest}.\nType its first {_CONFIRMATION_LENGTH} characters to agree: "
    )
    return reply.strip() == agreement.digest[:_CONFIRMATION_LENGTH]
