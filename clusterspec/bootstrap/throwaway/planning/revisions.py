"""Plan an upgrade: the same slice of the repository at an earlier revision and in the working tree.

A "part" is an application, or an object that belongs to none. Both copies get the same generated values. Each slice
also gets what the other needs, so that the upgrade creates and prunes only what it would in production.
"""

import copy
import filecmp
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from pathlib import Path, PurePosixPath

from clusterspec.bootstrap.repository.against import comparing, revision
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.throwaway.planning.applications import Layout, list_changed, name_member
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment
from clusterspec.bootstrap.throwaway.planning.plan import Plan, build_plan, export_revision
from clusterspec.bootstrap.throwaway.planning.selection import NothingSelected, Request
from clusterspec.bootstrap.throwaway.rewrite import editing, git_filters, overrides, working_tree
from clusterspec.bootstrap.throwaway.rewrite.placeholders import DEFAULT_DOMAIN, Placeholders
from clusterspec.bootstrap.throwaway.rewrite.rewriting import Rewriter
from clusterspec.bootstrap.throwaway.verdicts import omissions
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway

KEEPS_DATA = "data-is-kept"
_ROLLING_UPDATE = "rwo-means-recreate"
_INVISIBLE = "it differs only in what a throwaway cluster leaves out or replaces"
_ENCRYPTED = "only an encrypted value changed, and a throwaway cluster gets a generated one"


@dataclass(frozen=True, slots=True)
class Revisions:
    """An earlier revision and the working tree.

    Attributes:
        name: The earlier revision, for messages.
        tree: The files of the earlier revision.
        old, new: What each revision deploys in production; `old` is None if it cannot be rendered.
        files: The files that differ.
        changed, added, removed: The names of the parts that the run is about.
        untested: Why some of these parts are not deployed.
        findings: What the repository rules say about the change.
        obstacle: Why the earlier revision cannot be deployed, or "".
        earlier, later: The slices. Without `later` nothing is deployed, and without `earlier` nothing is upgraded.

    """

    name: str
    tree: Path
    old: Layout | None
    new: Layout
    files: tuple[str, ...] = ()
    changed: tuple[str, ...] = ()
    added: tuple[str, ...] = ()
    removed: tuple[str, ...] = ()
    untested: Mapping[str, str] = field(default_factory=dict[str, str])
    findings: tuple[Finding, ...] = ()
    obstacle: str = ""
    earlier: Plan | None = None
    later: Plan | None = None


@dataclass(frozen=True, slots=True)
class Planner:
    """Writes the copies below the private `folder`, for a cluster that fetches them from `url`."""

    checkout: Path
    folder: Path
    settings: Throwaway
    url: str
    domain: str | None = None

    def plan_upgrade(self, reference: str, request: Request) -> Revisions:
        """Compare the working tree with the merge base of `reference`, and plan both slices. Raises UserError."""
        tree = export_revision(self.checkout, reference, self.folder / "revision")
        name = str(revision.find(self.checkout, reference))
        placeholders = Placeholders(self.folder, self.settings.secrets, self.domain or DEFAULT_DOMAIN)
        new = self._read_working_tree("later", placeholders)
        try:
            old = self._read_earlier(tree, new)
        except UserError as error:
            return Revisions(name, tree, None, new.layout, obstacle=error.says)
        files = _list_changed_files(tree, self.checkout, {*old.copy.names, *new.copy.names})
        commit = revision.find(self.checkout, reference).commit
        unchanged = git_filters.list_unchanged(self.checkout, commit, old.copy.filtered.keys() & files)
        files = tuple(file for file in files if file not in unchanged)
        revisions = Revisions(name, tree, old.layout, new.layout, files)
        # The objects of a broken folder are missing, which must not be taken for their removal.
        if errors := tuple(_list_render_errors(old.original, new.original, files)):
            return replace(revisions, findings=errors)
        in_new, in_old = list_changed(old.layout, new.layout), list_changed(new.layout, old.layout)
        encrypted = _list_owners(new.layout, {*files} & {*old.replaced_files, *new.replaced_files})
        hidden = {} if request.names else {part: _ENCRYPTED for part in encrypted if part not in in_new}
        revisions = replace(
            revisions,
            changed=(*(part for part in in_new if part in in_old), *hidden),
            added=tuple(part for part in in_new if part not in in_old),
            removed=tuple(part for part in in_old if part not in in_new),
            findings=tuple(_check_change(self.checkout, old.original, new.original)),
        )
        if not request.names:
            request = replace(request, names=tuple(in_new), is_derived=True)
        try:
            later = _build_slice(new, request)
        except NothingSelected as error:
            reasons = {part: obstacle.what for part, obstacle in error.refused.items()}
            return replace(
                revisions, untested=hidden | {part: reasons.get(part, _INVISIBLE) for part in in_new}
            )
        if not request.is_derived:
            chosen, added = later.selection.requested, revisions.added
            changed = tuple(part for part in chosen if part not in added)
            revisions = replace(
                revisions, changed=changed, added=tuple(part for part in chosen if part in added), removed=()
            )
        left_out = (
            part for part in (*revisions.changed, *revisions.added) if part not in later.selection.requested
        )
        untested = dict.fromkeys(left_out, _INVISIBLE) | hidden
        untested |= {part: obstacle.what for part, obstacle in later.selection.refused.items()}
        return self._add_earlier(replace(revisions, later=later, untested=untested), later, old, request)

    def _add_earlier(self, revisions: Revisions, later: Plan, old: Rewriter, request: Request) -> Revisions:
        changed = [part for part in revisions.changed if part in later.selection.requested]
        removed = [app.name for app in old.layout.applications if app.name in revisions.removed]
        if not (changed or removed):
            return revisions
        needed = _list_members(later, revisions.new)
        try:
            earlier = _build_slice(
                old, replace(request, names=(*changed, *removed, *sorted(needed)), is_derived=True)
            )
        except NothingSelected:
            return revisions
        except UserError as error:
            return replace(revisions, later=None, obstacle=error.says)
        available = {*map(name_member, later.viability.layout.members)}
        if kept := (_list_members(earlier, old.layout) & available) - needed:
            names = (*later.selection.requested, *sorted(kept))
            wider = _build_slice(
                self._read_working_tree("wider", later.placeholders),
                replace(request, names=names, is_derived=True),
            )
            later = replace(wider, selection=replace(wider.selection, requested=later.selection.requested))
        before, after = Layout(earlier.deployment, old.layout), Layout(later.deployment, revisions.new)
        visible = list_changed(before, after)
        untested = {**revisions.untested}
        if request.is_derived:
            untested |= {part: _INVISIBLE for part in changed if part not in visible}
        requested = tuple(part for part in later.selection.requested if part not in untested)
        if not requested:
            return replace(revisions, untested=untested, later=None)
        # What the run supplies exists from the start, as it does in production.
        secrets = {str(secret["metadata"]): secret for secret in (*earlier.secrets, *later.secrets)}
        earlier = replace(
            earlier,
            secrets=tuple(secrets.values()),
            storage_classes=earlier.storage_classes | later.storage_classes,
            node_labels={**earlier.node_labels, **later.node_labels},
        )
        later = replace(later, selection=replace(later.selection, requested=requested))
        return replace(revisions, untested=untested, earlier=earlier, later=later)

    def _read_working_tree(self, name: str, placeholders: Placeholders) -> Rewriter:
        files = working_tree.copy_working_tree(self.checkout, self.folder / name / "copy")
        return Rewriter(files, self.settings, placeholders, self.url)

    def _read_earlier(self, tree: Path, new: Rewriter) -> Rewriter:
        """The settings are those of the working tree, so they may name what the earlier revision lacks."""
        files = working_tree.copy_working_tree(tree, self.folder / "earlier/copy", new.copy)
        placeholders = copy.copy(new.placeholders)
        new_files = {*new.copy.names} - {*files.names}
        placeholders.given = {
            name: keys for name, keys in placeholders.given.items() if name not in new_files
        }
        old = Rewriter(files, replace(self.settings, root=new.original.root), placeholders, self.url)
        old.settings = _drop_unmatched(old.settings, old.original)
        return old


def _drop_unmatched(settings: Throwaway, original: Deployment) -> Throwaway:
    def is_known(entry: Throwaway) -> bool:
        try:
            overrides.check_names(entry, original)
        except UserError:
            return False
        return True

    def has_field(pattern: str, pointer: str) -> bool:
        objects = (obj for obj in original.objects if fnmatchcase(str(obj), pattern))
        return any(editing.remove_field(to_builtin_types(obj.body), pointer) for obj in objects)

    return replace(
        settings,
        skip=tuple(name for name in settings.skip if is_known(Throwaway(skip=(name,)))),
        accept=tuple(name for name in settings.accept if is_known(Throwaway(accept=(name,)))),
        patches=tuple(
            replace(patch, remove=tuple(path for path in patch.remove if has_field(patch.object, path)))
            for patch in settings.patches
            if is_known(Throwaway(patches=(patch,)))
        ),
    )


def _build_slice(rewriter: Rewriter, request: Request) -> Plan:
    plan = build_plan(rewriter, request)
    plan.check_defects()
    return plan


def _list_members(plan: Plan, original: Layout) -> set[str]:
    return {*map(name_member, Layout(plan.deployment, original).members)}


def _list_owners(layout: Layout, files: Collection[str]) -> list[str]:
    """Return the parts that these files define, or whose generators and charts are in a folder above them."""
    folders = {parent for file in files for parent in PurePosixPath(file).parents}
    owners: dict[str, None] = {}
    for member in layout.members:
        obj, application = member.object, layout.get_application(member)
        reads_files = obj.source is None or bool(member.releases)
        if obj.file in files or (reads_files and PurePosixPath(obj.file).parent in folders):
            owners[application.name if application else name_member(member)] = None
    return [*owners]


def _list_changed_files(tree: Path, checkout: Path, names: Iterable[str]) -> tuple[str, ...]:
    _, differing, one_sided = filecmp.cmpfiles(tree, checkout, [*names], shallow=False)
    return tuple(sorted((*differing, *one_sided)))


def _list_render_errors(old: Deployment, new: Deployment, files: Collection[str]) -> Iterator[Finding]:
    """Prefer the error in an edited file to that of the object which applies it."""
    errors = [*new.list_new_errors(old)]
    edited = [unread for unread in new.repository.unread if errors and unread.place.file in files]
    for unread in edited or errors:
        yield Finding(
            Ref("File", "", unread.place.file), "BuildFailed", unread.why, f"Correct {unread.place}."
        )


def _check_change(checkout: Path, old: Deployment, new: Deployment) -> Iterator[Finding]:
    """Yield what `clusterspec decisions --against` finds, and as warnings the older rolling updates on RWO volumes."""
    config = omissions.load_rules(checkout, [_ROLLING_UPDATE])
    introduced = comparing.audit_change(config, new.repository, old.repository).judgements
    deployed: Collection[str] = {*map(str, (*old.objects, *new.objects, *new.releases))}
    for slug, result in {**introduced, **config.run_audit(new.repository).judgements}.items():
        for violation in result.findings:
            if slug == KEEPS_DATA or violation.object in deployed:
                is_problem = violation in introduced[slug].findings and slug != KEEPS_DATA
                yield omissions.convert_violation(violation, slug, "problem" if is_problem else "warning")
