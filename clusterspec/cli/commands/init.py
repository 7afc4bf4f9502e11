"""``clusterspec init``: generate an inventory from the running cluster, and scaffold a scenario suite.

If an incomplete inventory already exists, the discovered values are added to it.
"""

import argparse
import re
import shlex
import sys
from dataclasses import replace
from pathlib import Path
lazy import tomllib

from clusterspec.cli import parsing
from clusterspec.cli.output import CommandResult, Failure, Status
from clusterspec.cli.workflows import throwaway_draft
from clusterspec.core import paths, suites, userfiles
from clusterspec.core.state import atomic
lazy from clusterspec.cli.discovery import completion
lazy from clusterspec.cli.discovery.cluster import Cluster
lazy from clusterspec.cli.discovery.draft import DiscoverySources, Draft, build_draft
lazy from clusterspec.cli.discovery.feature_drafts import FeatureDrafts, draft_features
lazy from clusterspec.cli.discovery.known import DiscoveredCluster
lazy from clusterspec.cli.discovery.published_apps import KINDS, AppVisitor, list_apps
lazy from clusterspec.cli.workflows import application_suite, reference_platform
lazy from clusterspec.core import text
lazy from clusterspec.nightly.preflight import additions
lazy from clusterspec.probes.cluster.kubeapi import Api
lazy from clusterspec.probes.cluster.labs import OutsideTheLab
lazy from clusterspec.probes.outcomes import CannotObserve
lazy from clusterspec.probes.vantage import LocalVantage
lazy from clusterspec.target import kubeconfig, vantages
lazy from clusterspec.target.credentials import apply_kubeconfig_overrides, load_kube_context
lazy from clusterspec.target.inventory import InventoryErrors, ParsedInventory, VantageSpec, load
lazy from clusterspec.target.inventory.load import validate_document
lazy from clusterspec.target.inventory.problem import Refusal, UserError
lazy from clusterspec.target.inventory.write import flatten_inventory
lazy from clusterspec.target.private_ca import trust_ca

TEMPLATES = paths.PACKAGE / "cli" / "templates"
_GITIGNORE = ".gitignore"
_RUNS = "reports/out/"
_CLUSTER_OPTIONS = ("kubeconfig", "context", "repository", "talosconfig", "ssh", "reference_platform")
_HOST_AND_PORT = re.compile(r"[\w.-]+:\d+(/.*)?")
_OTHER_FOLDER = "choose another folder: clusterspec init FOLDER"
_EMPTY_INVENTORY = "# Once the cluster responds, `clusterspec init` completes this file.\nschema = 1\n"
SCAFFOLD_FILES = {
    "conftest.py": "conftest.py.txt",
    "features/example.feature": "example.feature.txt",
    "steps/example.py": "example.py.txt",
    _GITIGNORE: "gitignore.txt",
}
"""The initial files of a suite, each with its template."""


def add(commands: parsing.Commands) -> None:
    """Declare the command."""
    parser = parsing.add_command(
        commands,
        "init",
        "generate an inventory and first features from the running cluster, or for one application's URL",
        _run_init,
        *("--kubeconfig", "--context"),
        more="Changes nothing in the cluster, reads no Secret values, and overwrites no file.\n"
        "If the inventory already exists, missing keys are added; its values and comments are kept.\n"
        "Without a cluster, the inventory stays empty; run the command again once the cluster responds.\n"
        "With --repository, it also drafts [throwaway], for which no cluster is needed.\n"
        "With a URL, it needs no kubeconfig: clusterspec init https://wiki.example.org",
    )
    parser.add_argument(
        "url",
        nargs="?",
        default="",
        metavar="URL",
        help="create a suite for this application, without a cluster",
    )
    parser.add_argument(
        "folder",
        nargs="?",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="the output folder (default: .)",
    )
    parsing.add_shared_option(
        parser, "--inventory", help=f"the inventory to write (default: FOLDER/{suites.INVENTORY})"
    )
    parser.add_argument("--print", action="store_true", help="only print the inventory")
    parser.add_argument("--user", metavar="NAME", help="with a URL: the login name of a test account")
    parser.add_argument(
        "--ca-file",
        type=parsing.parse_path,
        metavar="FILE",
        help="with a URL: the certificate of a private CA",
    )
    add_sources(parser)
    parser.add_argument(
        "--reference-platform",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="write the reference platform's inventory for this checkout of its repository, without a cluster",
    )


def add_sources(parser: argparse.ArgumentParser) -> None:
    """Add the options that give discovery additional sources."""
    parser.add_argument(
        "--repository",
        type=parsing.parse_path,
        metavar="FOLDER",
        help="the Git checkout of the cluster's manifests",
    )
    parser.add_argument(
        "--talosconfig",
        type=parsing.parse_path,
        metavar="FILE",
        help="also discover settings through the Talos API",
    )
    parser.add_argument(
        "--ssh",
        default="",
        metavar="USER@HOST",
        help="the SSH login of the VPS that forwards public traffic to the cluster",
    )


def _run_init(args: argparse.Namespace) -> CommandResult:
    _separate_url_and_folder(args)
    folder: Path = args.folder
    file: Path = args.inventory or folder / suites.INVENTORY
    if args.url:
        return _init_application(args, file)
    if args.reference_platform:
        return _init_reference_platform(args, file)
    if suites.lacks_cluster(file) and not args.print:
        raise Failure(f"{file} describes an application without a cluster\n  to do: {_OTHER_FOLDER}")
    return _print_inventory(args, file) if args.print else _write_suite(args, folder, file)


def draft_inventory(args: argparse.Namespace, file: Path, kubeconfig_path: Path | None = None) -> Draft:
    """Draft the inventory that will be written to ``file``. Raises ``UserError`` and ``CannotObserve``."""
    repository, talosconfig, ssh = (
        getattr(args, name, None) for name in ("repository", "talosconfig", "ssh")
    )
    if repository and not repository.is_dir():
        raise UserError(f"{repository} is not a folder", "pass the checkout with --repository")
    if talosconfig and not talosconfig.is_file():
        raise UserError(
            f"the talosconfig {talosconfig} does not exist", "pass an existing file with --talosconfig"
        )
    user, _, host = (ssh or "").rpartition("@")
    vps = (
        vantages.open_vantage("vps", VantageSpec(kind="ssh", host=host, user=user or None)) if host else None
    )
    sources = DiscoverySources(
        kubeconfig=kubeconfig_path or kubeconfig.find(args.kubeconfig, args.context).path,
        workstation=LocalVantage(vantages.DISPLAY_NAMES["workstation"]),
        path=file,
        repository=repository,
        talosconfig=talosconfig,
        ssh=ssh or "",
        vps=vps,
    )
    return build_draft(sources)


def list_draft_notes(draft: Draft) -> list[str]:
    """List the parts of a draft that the user must review or complete."""
    notes = [f"{draft.found} keys found, of which {draft.guessed} are guesses or ties: look for “check this”"]
    if draft.out_of_reach:
        unreachable = ", ".join(draft.out_of_reach)
        notes.append(f"unreachable from this machine, so their scenarios are unsupported: {unreachable}")
    notes += (
        f"commented out in the inventory because some of its keys could not be discovered: [{section}]"
        for section in draft.incomplete
    )
    notes += (f"detected in the cluster, but not supported: {product}" for product in draft.unsupported)
    notes += (f"did not respond: {note}" for note in draft.notes)
    notes += (f"missing: {key}" for key in draft.missing)
    return notes


def _suggest_addition(draft: Draft, file: Path) -> list[str]:
    """Return a note about the inventory addition that would enable the most scenarios, if there is one."""
    if draft.missing:
        return []
    addition = additions.find_best_addition(
        validate_document(tomllib.loads(draft.text), file, destroyed=True)
    )
    if addition is None:
        return []
    reason, number = addition
    return [f"the most useful addition would enable up to {text.pluralize(number, 'scenario')}: {reason}"]


def _separate_url_and_folder(args: argparse.Namespace) -> None:
    """Treat a single argument without a scheme as the folder, and reject options of the other form."""
    if args.url and "://" not in args.url:
        if args.folder or (_HOST_AND_PORT.fullmatch(args.url) and not Path(args.url).is_dir()):
            raise Failure("the URL must begin with http:// or https://")
        try:
            args.url, args.folder = "", parsing.parse_path(args.url)
        except argparse.ArgumentTypeError as error:
            raise Failure(str(error)) from None
    args.folder = args.folder or Path()
    for name in _CLUSTER_OPTIONS if args.url else ("user", "ca_file"):
        if getattr(args, name):
            raise Failure(
                f"--{name.replace('_', '-')} {'cannot be used with' if args.url else 'needs'} a URL"
            )


def _init_application(args: argparse.Namespace, file: Path) -> CommandResult:
    folder: Path = args.folder
    contents = {} if args.print else _load_suite_templates(folder)
    feature = folder / application_suite.FEATURE
    if not args.print and (existing := next(filter(_exists, (file, feature)), None)):
        raise Failure(
            f"{existing} already exists\n  to do: choose another folder: clusterspec init URL FOLDER"
        )
    draft = application_suite.draft_application(args.url, file, args.user, args.ca_file)
    if args.print:
        print("\n".join(draft.notes), file=sys.stderr)
        return CommandResult(draft.inventory, {"inventory": draft.inventory, "missing": ()})
    scaffold = {path: text for path, text in contents.items() if path.stem != "example"}
    contents = {file: draft.inventory, feature: draft.feature, **scaffold}
    return _create_suite(folder, contents, draft.notes, ["run", *_list_run_options(folder, file)])


def _init_reference_platform(args: argparse.Namespace, file: Path) -> CommandResult:
    if _names_cluster(args) or args.repository:
        raise Failure("--reference-platform discovers nothing, so it cannot be combined with another source")
    checkout: Path = args.reference_platform
    contents = reference_platform.build_files(checkout, file)
    if args.print:
        return CommandResult(contents[file], {"inventory": contents[file], "missing": ()})
    if _exists(file):
        raise Failure(f"{file} already exists\n  to do: remove it, or {_OTHER_FOLDER}")
    contents |= _load_suite_templates(args.folder)
    command = ["decisions", str(checkout), f"--inventory={file}"]
    return _create_suite(args.folder, contents, reference_platform.list_notes(checkout), command)


def _create_suite(
    folder: Path, contents: dict[Path, str], notes: list[str], command: list[str]
) -> CommandResult:
    """Write the files that do not exist, and suggest the next clusterspec command."""
    written = [path for path, text in contents.items() if _create_file(path, text)]
    lines = [f"{'wrote' if path in written else 'kept '}  {path}" for path in contents] + notes
    if not suites.is_own(folder):
        lines.append(f'to do: add pytest_plugins = ["{suites.PLUGIN}"] to {folder / "conftest.py"}')
    lines.append(f"next: {shlex.join(['clusterspec', *command])}")
    kept = [path for path in contents if path not in written]
    return CommandResult("\n".join(lines), {"written": written, "kept": kept, "feature_notes": notes})


def _list_run_options(folder: Path, file: Path) -> list[str]:
    return [
        *([] if file == Path(suites.INVENTORY) else [f"--inventory={file}"]),
        *([] if suites.find_inventory_suite(file) == folder.absolute() else [f"--suite={folder}"]),
    ]


def _print_inventory(args: argparse.Namespace, file: Path) -> CommandResult:
    draft, text, notes = _draft_new_inventory(args, file)
    if draft:
        notes += [*list_draft_notes(draft), *_suggest_addition(draft, file)]
    print("\n".join(notes), file=sys.stderr)
    data = {"inventory": text, "missing": draft.missing if draft else ()}
    return CommandResult(text, data, _get_exit_status(draft))


def _write_suite(args: argparse.Namespace, folder: Path, file: Path) -> CommandResult:
    """Write the inventory, then the suite's missing files, then a feature for each discovered application.

    A valid inventory is completed in place, a missing one is drafted, and an invalid one is left alone and reported.
    """
    contents = _load_suite_templates(folder)
    existing, errors = _load_existing(file)
    draft, text, notes, updated = None, "", list[str](), list[Path]()
    # A throwaway run needs no cluster, so its user is not asked for one.
    is_repository_only = bool(args.repository) and not _names_cluster(args)
    if existing:
        draft, notes = _complete_if_reachable(args, existing, file)
        is_repository_only &= not existing.names_cluster
        notes = [] if is_repository_only and draft is None else notes
        throwaway_notes = throwaway_draft.add_to_file(args.repository, existing, file)
        notes += throwaway_notes
        updated = [file] if draft or throwaway_notes else []
    if not _exists(file):
        try:
            draft, text, notes = _draft_new_inventory(args, file)
        except (UserError, CannotObserve) as error:
            if args.repository or _names_cluster(args) or isinstance(error, Refusal | OutsideTheLab):
                raise
            return _write_empty_suite(args, file, contents, error)
    has_no_cluster = is_repository_only and draft is None
    command = throwaway_draft.take_command(notes) if has_no_cluster else []
    contents = {file: text, **contents}
    written = [path for path, text in contents.items() if _create_file(path, text)]
    features = _draft_features(args, file)
    feature_notes = [] if has_no_cluster else features.notes
    contents |= features.files
    written += [path for path, text in features.files.items() if _create_file(path, text)]
    ignored = [
        *(_list_credential_files(existing, folder) if existing else ()),
        *([_RUNS] if args.repository else ()),
    ]
    if _extend_gitignore(folder, ignored) and folder / _GITIGNORE not in written:
        updated.append(folder / _GITIGNORE)
    unchanged_paths = [path for path in contents if path not in {*written, *updated}]
    verbs = dict.fromkeys(written, "wrote") | dict.fromkeys(updated, "completed")
    lines = [f"{verbs.get(path, 'kept ')}  {path}" for path in contents]
    lines += [*notes, *feature_notes]
    lines += [*list_draft_notes(draft), *_suggest_addition(draft, file)] if draft else []
    run_options = _list_run_options(folder, file)
    if not suites.is_own(folder):
        lines.append(f'to do: add pytest_plugins = ["{suites.PLUGIN}"] to {folder / "conftest.py"}')
    if errors:
        lines.append(f"{errors}\nto do: fix {file} and run this command again")
    elif has_no_cluster:
        # pytest knows --target only once it has found the suite's conftest.py.
        inventory = [] if file == folder / suites.INVENTORY else [f"--inventory={file.absolute()}"]
        cd = "" if folder == Path() else f"cd {shlex.quote(str(folder))} && "
        lines.append(f"next: {cd}{shlex.join([*command, *inventory])}")
    else:
        lines.append(f"next: {shlex.join(['clusterspec', 'run', *run_options, '--profile', 'readonly'])}")
    data: dict[str, object] = {"written": written, "completed": updated, "kept": unchanged_paths}
    data |= {"missing": draft.missing if draft else (), "inventory_errors": errors}
    data["feature_notes"] = features.notes
    data["unsupported"] = draft.unsupported if draft else ()
    return CommandResult("\n".join(lines), data, _get_exit_status(draft))


def _write_empty_suite(
    args: argparse.Namespace, file: Path, templates: dict[Path, str], error: Exception
) -> CommandResult:
    """Write a suite whose inventory a later `init` completes. A kubeconfig that does not work makes it unknown."""
    notes = [f"nothing was discovered, so the inventory has no nodes, services or credentials: {error}"]
    again = ["init", str(args.folder), *([f"--inventory={file}"] if args.inventory else [])]
    result = _create_suite(args.folder, {file: _EMPTY_INVENTORY, **templates}, notes, again)
    try:
        kubeconfig.find_files()
    except UserError:
        return result
    return replace(result, status=Status.UNKNOWN)


def _names_cluster(args: argparse.Namespace) -> bool:
    return bool(args.kubeconfig or args.context or args.talosconfig or args.ssh)


def _draft_new_inventory(args: argparse.Namespace, file: Path) -> tuple[Draft | None, str, list[str]]:
    """Return the draft from the cluster, the whole text, and notes. A repository alone needs no cluster."""
    try:
        draft = draft_inventory(args, file)
    except (UserError, CannotObserve) as error:
        if (
            _names_cluster(args)
            or isinstance(error, Refusal)
            or not (args.repository and args.repository.is_dir())
        ):
            raise
        return None, *throwaway_draft.draft_without_cluster(args.repository, file)
    table, notes = throwaway_draft.draft_table(args.repository)
    return draft, draft.text + table, notes


def _draft_features(args: argparse.Namespace, file: Path) -> FeatureDrafts:
    """Draft the applications' features, with the access and the CAs that a run of this inventory would use."""
    inventory, _ = _load_existing(file)
    if inventory is None or inventory.cluster.provider == "lab":
        return FeatureDrafts()
    try:
        source = load_kube_context(apply_kubeconfig_overrides(inventory, args.kubeconfig, args.context))
        workstation = vantages.open_with_internet_fallback(inventory)["workstation"]
        with trust_ca(inventory.cluster.ca_file):
            cluster = Cluster.of(Api(source.path, workstation), KINDS)
            if inventory.cluster.identity not in {None, cluster.identity}:
                return FeatureDrafts(
                    notes=[
                        f"no features drafted: the context {source.context} does not match cluster.identity"
                    ]
                )
            roots = inventory.acme.chosen.roots if inventory.acme else None
            return draft_features(
                list_apps(DiscoveredCluster.of(cluster)),
                AppVisitor(workstation, roots, frozenset(cluster.published)),
                suites.Suite(args.folder, own=True),
                flatten_inventory(inventory),
            )
    except (UserError, CannotObserve, OSError) as error:
        return FeatureDrafts(notes=[f"no features drafted: {error}"])


def _load_existing(file: Path) -> tuple[ParsedInventory | None, str]:
    """Return the inventory if the file exists and is valid, and otherwise its errors, if any."""
    try:
        # `destroyed=True` permits missing files: the user may not have created the credential files yet.
        return load(file, destroyed=True) if _exists(file) else None, ""
    except InventoryErrors as errors:
        return None, str(errors)


def _complete_if_reachable(
    args: argparse.Namespace, existing: ParsedInventory, file: Path
) -> tuple[Draft | None, list[str]]:
    """Complete an inventory, and return the result with notes for the user.

    An unreachable cluster results only in a note, because the suite's other files can still be written.
    """
    try:
        draft, conflicts = _complete_inventory(args, existing, file)
    except Refusal:
        raise
    except (UserError, CannotObserve) as error:
        return None, [f"could not add the missing keys to {file}: {error}"]
    return draft, [f"key not added, because it conflicts with your settings: {key}" for key in conflicts]


def _complete_inventory(
    args: argparse.Namespace, existing: ParsedInventory, file: Path
) -> tuple[Draft | None, list[str]]:
    """Complete a small inventory in place. Return the result, if it changed, and the conflicting keys."""
    if not completion.is_incomplete(existing):
        return None, []
    cluster = existing.cluster
    source = load_kube_context(apply_kubeconfig_overrides(existing, args.kubeconfig, args.context))
    is_other_cluster = cluster.context not in {None, source.context}
    if not is_other_cluster and args.kubeconfig and cluster.kubeconfig:
        configured = load_kube_context(apply_kubeconfig_overrides(existing, context=source.context))
        is_other_cluster = configured.destination != source.destination
    if is_other_cluster:
        raise Failure(
            f"{file} describes a different cluster than the one selected by --kubeconfig or --context",
            Status.REFUSED,
        )
    with trust_ca(cluster.ca_file):
        draft = draft_inventory(args, file, source.path)
    if cluster.identity not in {None, tomllib.loads(draft.text)["cluster"].get("identity")}:
        raise Failure(
            f"the context {source.context} does not match cluster.identity in {file}", Status.REFUSED
        )
    original = userfiles.read_text(file)
    completed, conflicts = completion.complete_inventory(original, draft.text, file)
    if tomllib.loads(completed) == tomllib.loads(original):
        return None, conflicts
    completion.rewrite_file(file, completed)
    return replace(draft, text=completed), conflicts


def _list_credential_files(inventory: ParsedInventory, folder: Path) -> list[str]:
    root = folder.resolve()
    files = {credential.file.resolve() for credential in inventory.credentials.values() if credential.file}
    return sorted(file.relative_to(root).as_posix() for file in files if file.is_relative_to(root))


def _extend_gitignore(folder: Path, names: list[str]) -> bool:
    """Append these paths to the folder's .gitignore. Return whether any was missing."""
    gitignore = folder / _GITIGNORE
    content = gitignore.read_bytes() if names else b""
    patterns = (re.sub(r"[][*?\\]", r"\\\g<0>", name).encode() for name in names)
    existing_patterns = {line.lstrip(b"!/") for line in content.splitlines()}
    if missing := b"".join(b"/%s\n" % pattern for pattern in patterns if pattern not in existing_patterns):
        atomic.save(gitignore, content + (missing if content.endswith(b"\n") else b"\n" + missing))
    return bool(missing)


def _get_exit_status(draft: Draft | None) -> Status:
    return Status.RED if draft and draft.missing else Status.OK


def _load_suite_templates(folder: Path) -> dict[Path, str]:
    """Return the contents of a new suite's files by path. Raises ``Failure`` before anything is written."""
    if suites.is_checkout(folder):
        raise Failure(f"this is the checkout of clusterspec itself\n  to do: {_OTHER_FOLDER}")
    for path in (folder, folder / suites.FEATURES, folder / suites.FEATURES / "apps", folder / suites.STEPS):
        if _exists(path) and not path.is_dir():
            raise Failure(f"{path} is not a folder")
    # Do not recreate an example that the user deleted.
    has_features = any((folder / suites.FEATURES).rglob("*.feature"))
    return {
        folder / name: (TEMPLATES / template).read_text(encoding="utf-8")
        for name, template in SCAFFOLD_FILES.items()
        if not (has_features and "example" in name and not (folder / name).exists())
    }


def _exists(path: Path) -> bool:
    return path.exists() or path.is_symlink()


def _create_file(path: Path, text: str) -> bool:
    """Write a file unless it exists; return whether it was written."""
    if _exists(path):
        return False
    atomic.create(path, text.encode())
    return True
