"""Rewrite the copy of the repository until it is safe to deploy to a throwaway cluster, and has only what is selected.

An overlay can add to an object what its manifest lacks. The copy is therefore rendered again after each pass that
edits it, and objects that still reach external systems are left out.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from clusterspec.bootstrap.repository.reading import flux
from clusterspec.bootstrap.repository.reading.clusters import decode_data
from clusterspec.bootstrap.repository.reading.kubernetes import build_object
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.simulation.steps import Target
from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.bootstrap.throwaway.planning.applications import Layout, is_flux_component, name_member
from clusterspec.bootstrap.throwaway.planning.deployment import Deployment, read_deployment
from clusterspec.bootstrap.throwaway.planning.selection import Request, Selection, Slice
from clusterspec.bootstrap.throwaway.planning.step_sources import list_manual_folders, restrict_assumptions
from clusterspec.bootstrap.throwaway.planning.viability import Viability
from clusterspec.bootstrap.throwaway.rewrite import (
    adapting,
    dependencies,
    isolating,
    kustomize_patches,
    overrides,
    secret_stores,
    sops,
    trimming,
)
from clusterspec.bootstrap.throwaway.rewrite.changes import ChangeLog
from clusterspec.bootstrap.throwaway.rewrite.editing import Editor, merge_fields
from clusterspec.bootstrap.throwaway.rewrite.placeholders import USERNAME, Placeholders
from clusterspec.bootstrap.throwaway.rewrite.sources import Redirection
from clusterspec.bootstrap.throwaway.rewrite.variables import read_with_variables
from clusterspec.bootstrap.throwaway.rewrite.working_tree import Copy
from clusterspec.core.jsonobjects import walk_values
from clusterspec.core.text import join_with_and
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.inventory.throwaway import Throwaway

_MAX_PASSES = 4
_LOCAL_PROVISIONERS = ("rancher.io/local-path", "kubernetes.io/no-provisioner")


class Rewriter:
    """Makes a copy deployable.

    Attributes:
        replaced_files: What was replaced in each file that had encrypted values or keys.
        original: The deployment before any object was changed.
        layout: The applications of the original.
        settings: The user's settings, after `complete_settings`.
        storage_classes: The StorageClasses that the cluster must provide in place of the repository's.
        node_labels: The labels that the deployed workloads select.

    """

    def __init__(
        self,
        copy: Copy,
        settings: Throwaway,
        placeholders: Placeholders,
        url: str,
        complete_settings: Callable[[Deployment], Throwaway] | None = None,
    ) -> None:
        self.copy, self.placeholders, self._url = copy, placeholders, url
        self.replaced_files = sops.replace_encrypted_values(copy, placeholders)
        self.original = original = read_with_variables(copy, settings.root, placeholders)
        original.check_root()
        self.layout = Layout(original)
        self.settings = settings = complete_settings(original) if complete_settings else settings
        self._is_draft = complete_settings is not None
        self.redirection = Redirection(original, url)
        hosts = original.list_hosts()
        self._replacer = secret_stores.Replacer(
            (*original.objects, *_list_embedded(original)), placeholders, hosts
        )
        self._trimmer = trimming.Trimmer(
            hosts - {*settings.external_hosts},
            {item.namespace for item in (*original.objects, *original.releases)} - {""},
            self._replacer,
        )
        self.log = ChangeLog(original, settings.accept)
        self.storage_classes = {*settings.storage_classes} | {
            obj.name
            for obj in original.objects
            if obj.kind == "StorageClass"
            and obj.get("provisioner") not in _LOCAL_PROVISIONERS
            and str(obj) not in settings.accept
        }
        self.node_labels: dict[str, str] = {}
        for name, why in copy.omitted.items():
            self.log.record(f"File {name}", f"not copied: {why}")

    def rewrite(self, request: Request) -> tuple[Deployment, Viability, Selection]:
        """Edit the copy. Return what it deploys, what could run, and what was selected. Raises UserError."""
        self._edit_original()
        deployment = self._render()
        editor = Editor(self.copy, deployment)
        overrides.repeat_patches(self.settings.patches, self.original, deployment, editor)
        deployment = self._render() if editor.save() else deployment
        # Renders of the whole repository are slow, so dependencies on left-out objects stay until after the selection.
        editor = Editor(self.copy, deployment)
        isolating.isolate(deployment, editor, self.log, self._trimmer, may_trim=False)
        deployment = self._render() if editor.save() else deployment
        settings = replace(self.settings, storage_classes=tuple(self.storage_classes))
        viability = Viability(self.layout, Layout(self.restrict(deployment), self.layout), self.log, settings)
        chosen = Slice(viability)
        if request.names or request.is_derived:
            chosen.add_request(request)
            self.log.forget(chosen.list_unselected(self.layout))
        else:
            chosen.add_everything()
        selection = chosen.summarize()
        self.storage_classes |= {
            target.name for target in selection.substituted if target.kind == "StorageClass"
        }
        deployment, writers = self._isolate(
            self._apply_selection(deployment, chosen, selection, viability.layout)
        )
        self._check_isolation(deployment, writers)
        # After a render error, objects are missing for that reason alone.
        if not any(self.list_defects(deployment)):
            overrides.check_patches(self.settings.patches, self.original, deployment)
            self.log.complete(deployment, self._url)
        return deployment, viability, selection

    def restrict(self, deployment: Deployment) -> Deployment:
        """Return a deployment for a simulation in which only the objects of the run's steps exist from the start."""
        repository = restrict_assumptions(deployment.repository, self.original, self.settings)
        by_hand = (f"Secret {entry}" for entry, values in self.settings.secrets.items() if not values)
        return replace(deployment, repository=replace(repository, provided=(*repository.provided, *by_hand)))

    def _render(self) -> Deployment:
        deployment = read_deployment(self.copy, self.original.root)
        self.log.record_lost_objects(deployment)
        return deployment

    def _isolate(self, deployment: Deployment) -> tuple[Deployment, list[str]]:
        """Edit and render the copy until a pass changes nothing. Return the objects that still reach the outside."""
        passes = 1
        while True:
            editor = Editor(self.copy, deployment)
            writers = isolating.isolate(deployment, editor, self.log, self._trimmer, may_trim=False)
            if passes == _MAX_PASSES or not self._save(deployment, editor):  # the last pass only checks
                return deployment, writers
            deployment, passes = self._render(), passes + 1

    def _edit_original(self) -> None:
        original, settings, log = self.original, self.settings, self.log
        editor = Editor(self.copy, original)
        overrides.check_names(settings, original)
        unavailable = {name: f"it needs {need}" for name, need in isolating.list_unavailable(original)}
        # kind's nodes have the disks of this machine, so these products are never left to the settings.
        disks = [
            name
            for name, why in unavailable.items()
            if why.endswith(isolating.RAW_DISKS) and not log.accept(name, "uses raw disks")
        ]
        overrides.skip([*settings.skip, *disks], original, editor, log, unavailable)
        # The user's patches come first, because they refer to the manifests as they are written.
        for patch in settings.patches:
            overrides.apply_patch(patch, original, editor, log)
        self._replace_secrets(editor)
        isolating.isolate(original, editor, log, self._trimmer, may_trim=True)
        replacer = secret_stores.Replacer(
            original.repository.written, self.placeholders, original.list_hosts()
        )
        isolating.isolate_files(self.copy, original, editor, log, self._trimmer, replacer)
        self.redirection.edit_manifests(original, editor, log)
        for obj in (
            obj
            for obj in original.repository.written
            if (obj.kind, obj.get("spec", "sync", "kind")) == ("FluxInstance", "GitRepository")
        ):
            # It is left out, but the render would take any other URL than this one for another repository.
            editor.edit(obj, lambda manifest: manifest["spec"]["sync"].update(url=self._url))
        self._save(original, editor)
        for entry in list_manual_folders(original, settings):
            for name in kustomize_patches.drop_missing_files(self.copy, entry):
                log.record(f"File {name}", "not installed: it is missing, or Git ignores it")
        self.redirection.replace_in_texts(original, self.copy)
        if any(obj.get("spec", "decryption") for obj in original.objects if flux.is_kustomization(obj)):
            kustomize_patches.remove_spec_field(self.copy, "decryption")

    def _apply_selection(
        self, deployment: Deployment, chosen: Slice, selection: Selection, layout: Layout
    ) -> Deployment:
        """Leave out what is not selected, and fit the rest to the node: in its manifests, then after the overlays."""
        editor = Editor(self.copy, deployment)
        classes = (Target("StorageClass", "", name) for name in self.storage_classes)
        chosen.leave_out_rest(editor, self.log, {*selection.substituted, *classes})
        members = [
            m for m in chosen.members if not (is_flux_component(m) or self.log.is_accepted(name_member(m)))
        ]
        if (
            self._is_draft
        ):  # its summary does not depend on the adaptations, which take up to two more renders
            members = []
        adapter = adapting.Adapter(map(layout.list_contents, members), self.storage_classes)
        self.node_labels = adapter.labels
        adapted: set[str] = set()
        for member in members:
            if removed := adapter.adapt(to_builtin_types(layout.list_contents(member))):
                self._record_adaptation(name_member(member), removed)
                editor.edit_inputs(member.object, member.releases, adapter.adapt)
                is_minor = member.object.template and removed == [adapting.REQUESTS]
                adapted |= (
                    set()
                    if is_minor
                    else {
                        str(member.object),
                        *(str(obj) for release in member.releases for obj in release.rendered or ()),
                    }
                )
        if not self._save(deployment, editor):
            return deployment
        deployment = self._render()
        editor = Editor(self.copy, deployment)
        for obj in (obj for obj in deployment.objects if str(obj) in adapted):
            if not obj.template or adapter.adapt(to_builtin_types(obj.body)) != [adapting.REQUESTS]:
                editor.edit_rendered(obj, adapter.adapt)
        return self._render() if editor.save() else deployment

    def _record_adaptation(self, name: str, removed: list[str]) -> None:
        if adapting.REQUESTS in removed:
            self.log.record(
                "Resource requests", "set to zero, so that the pods fit on one node; limits still apply"
            )
        if others := [what for what in removed if what != adapting.REQUESTS]:
            self.log.record(name, f"deployed without its {join_with_and(others)}")

    def _save(self, deployment: Deployment, editor: Editor) -> bool:
        """Write the edits, without the references to left-out objects. Return whether there were any."""
        dependencies.remove_dangling(deployment, self.original, self.log.gone, editor)
        return editor.save()

    def _replace_secrets(self, editor: Editor) -> None:
        objects, files = self.original.objects, self.replaced_files
        ca_secret_names = {
            obj.get("spec", "ca", "secretName") for obj in objects if obj.kind.endswith("Issuer")
        }
        for obj in objects:
            replacement = secret_stores.describe_replacement(obj.body)
            if replacement and not self.log.accept(str(obj), "needs a key or a service outside the cluster"):
                editor.edit(obj, self._replacer.replace)
                self.log.record_replaced(str(obj), replacement)
            elif obj.file in files:
                self.log.record(str(obj), files[obj.file])
            has_placeholders = replacement or obj.file in files
            if has_placeholders and obj.name not in ca_secret_names and "'tls.key'" in str(obj.body):
                editor.edit(obj, self._issue_certificate)
            if obj.kind == "Secret":
                username = self._replacer.usernames.get((obj.namespace, obj.name))
                if username and decode_data(obj).get("username") == USERNAME:
                    editor.edit(obj, partial(sops.set_secret_values, values={"username": username}))
                self._set_test_values(obj, editor)
        self._let_certificates_replace_keys(editor)
        # Files without manifests reach the cluster through a generator, or as Helm values.
        for name in files.keys() - {obj.file for obj in self.original.repository.written}:
            self.log.record(f"File {name}", files[name])

    def _let_certificates_replace_keys(self, editor: Editor) -> None:
        """A Secret that restores a certificate gets a generated key, which may not be of the required type."""
        objects = self.original.objects
        restored = {secret_stores.name_created_secret(obj) for obj in objects}
        restored |= {obj.name for obj in objects if obj.kind == "Secret" and obj.file in self.replaced_files}
        for obj in objects:
            is_restored = obj.kind == "Certificate" and obj.get("spec", "secretName") in restored
            if is_restored and not self.log.is_accepted(str(obj)):
                editor.edit(
                    obj, partial(merge_fields, fields={"spec": {"privateKey": {"rotationPolicy": "Always"}}})
                )

    def _set_test_values(self, secret: RenderedObject, editor: Editor) -> None:
        if test_values := self.placeholders.find_given(secret.namespace, secret.name):
            if not editor.edit(secret, partial(sops.set_secret_values, values=test_values)):
                raise UserError(
                    f"throwaway.secrets: {secret} is generated by {secret.file}",
                    "name the encrypted file from which it is generated instead",
                )
            self.log.record(str(secret), "has the test values of throwaway.secrets")

    def _issue_certificate(self, secret: dict[str, Any]) -> None:
        if secret.get("kind") == "Secret":
            test_values = self.placeholders.find_given(*sops.get_secret_name(secret))
            sops.set_secret_values(secret, self._replacer.server_pair | test_values)

    def _check_isolation(self, deployment: Deployment, writers: list[str]) -> None:
        if writers:
            raise UserError(
                f"{writers[0]} reaches the outside, and cannot be removed from the copy of the repository",
                "add the object that applies it to throwaway.skip",
            )
        for obj in self.redirection.list_remaining(deployment):
            raise UserError(
                f"{obj} ({obj.file}) would still fetch the real repository",
                "remove it from throwaway.accept"
                if self.log.is_accepted(str(obj))
                else "write its URL as plain text in the manifest, or add it to throwaway.skip",
            )

    def list_defects(self, deployment: Deployment) -> Iterator[str]:
        """Yield the errors of the copy that the repository does not have."""
        original_errors = {(unread.renderer, unread.place.file) for unread in self.original.repository.unread}
        for unread in deployment.repository.unread:
            is_applied = unread.kind == "rendered" and (unread.renderer or not deployment.cluster)
            is_new = (unread.renderer, unread.place.file) not in original_errors
            if is_applied and is_new and unread.cause and not unread.elsewhere:
                yield f"{unread.place.file} does not render after the changes for a throwaway cluster: {unread.why}"
        for owner, key, entry in dependencies.list_dangling(deployment, self.original, self.log.gone):
            yield f"{owner} waits for {entry.get('name')}, which is left out, and its {key} cannot be changed"


def _list_embedded(deployment: Deployment) -> Iterator[RenderedObject]:
    """Yield the manifests in the values of remote charts."""
    for release in (release for release in deployment.releases if release.rendered is None):
        for _, value in walk_values(release.values):
            for manifest in trimming.list_embedded(value):
                obj = build_object(manifest, None)  # pyright: ignore[reportArgumentType]
                yield replace(obj, namespace=obj.namespace or release.namespace)
