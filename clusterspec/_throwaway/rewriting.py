"""Rewrite the copy of the repository until it is safe to deploy to a throwaway cluster.

An overlay can add to an object what its manifest lacks. The copy is therefore rendered again after each pass, and
objects that still reach external systems are left out.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property, partial
from typing import Any

from clusterspec._throwaway import dependencies, isolating, outside, overrides, secret_stores, sops
from clusterspec._throwaway.changes import ChangeLog
from clusterspec._throwaway.deployment import Deployment, read_deployment
from clusterspec._throwaway.editing import Editor
from clusterspec._throwaway.placeholders import Placeholders
from clusterspec._throwaway.sources import Redirection
from clusterspec._throwaway.trimming import Trimmer
from clusterspec._throwaway.working_tree import Copy
from clusterspec.inventory._throwaway import Throwaway
from clusterspec.inventory.problem import UserError
from clusterspec.repository.values import RenderedObject

_MAX_PASSES = 4


class Rewriter:
    """Makes a copy deployable.

    Attributes:
        replaced_files: What was replaced in each file that had encrypted values or keys.
        original: The deployment before any object was changed.
        storage_classes: The StorageClasses that the cluster must provide in place of the repository's.

    """

    def __init__(self, copy: Copy, settings: Throwaway, placeholders: Placeholders, url: str) -> None:
        self._copy, self._settings, self._placeholders, self._url = copy, settings, placeholders, url
        self.replaced_files = sops.replace_encrypted_values(copy, placeholders)
        self.original = read_deployment(copy, settings.root)
        self.original.check_root()
        self.redirection = Redirection(self.original, url)
        self._trimmer = Trimmer(
            self.original.list_hosts() - {*settings.external_hosts},
            {item.namespace for item in (*self.original.objects, *self.original.releases)} - {""},
        )
        self.log = ChangeLog(self.original, settings.accept)
        self.storage_classes = {*settings.storage_classes} | {
            obj.name
            for obj in self.original.objects
            if obj.kind == "StorageClass"
            and outside.explain_writer(obj.body)
            and str(obj) not in settings.accept
        }
        for name, why in copy.omitted.items():
            self.log.record(f"File {name}", f"not copied: {why}")

    def rewrite(self) -> Deployment:
        """Edit and render the copy until a pass changes nothing, and return what it deploys. Raises UserError."""
        self._edit_original()
        passes = 1
        while True:
            deployment = read_deployment(self._copy, self.original.root)
            editor = Editor(self._copy, deployment)
            self.log.record_lost_objects(deployment)
            writers = isolating.isolate(deployment, editor, self.log, self._trimmer, may_trim=False)
            if passes == _MAX_PASSES or not self._save(deployment, editor):  # the last pass only checks
                break
            passes += 1
        self._check_isolation(deployment, writers)
        # After a render error, objects are missing for that reason alone.
        if not any(self.list_defects(deployment)):
            overrides.check_patches(self._settings.patches, self.original, deployment)
            self.log.complete(deployment, self._url)
        return deployment

    def _edit_original(self) -> None:
        original, settings, log = self.original, self._settings, self.log
        editor = Editor(self._copy, original)
        overrides.check_names(settings, original)
        overrides.skip(settings.skip, original, editor, log)
        # The user's patches come first, because they refer to the manifests as they are written.
        for patch in settings.patches:
            overrides.apply_patch(patch, original, editor, log)
        self._replace_secrets(editor)
        isolating.isolate(original, editor, log, self._trimmer, may_trim=True)
        replacer = secret_stores.Replacer(original.repository.written, self._placeholders)
        isolating.isolate_files(self._copy, original, editor, log, self._trimmer, replacer)
        overrides.share_volumes_on_one_node(self.storage_classes, original, editor, log)
        self.redirection.edit_manifests(original, editor, log)
        self._save(original, editor)
        self.redirection.replace_in_texts(original, self._copy)

    def _save(self, deployment: Deployment, editor: Editor) -> bool:
        """Write the edits, without the references to left-out objects. Return whether there were any."""
        dangling = [*dependencies.list_dangling(deployment, self.log.gone)]
        in_patches = dependencies.remove_from_manifests(dangling, editor)
        return editor.save() | dependencies.remove_from_patches(in_patches, self._copy)

    def _replace_secrets(self, editor: Editor) -> None:
        objects, files = self.original.objects, self.replaced_files
        replacer = secret_stores.Replacer(objects, self._placeholders)
        ca_secret_names = {
            obj.get("spec", "ca", "secretName") for obj in objects if obj.kind.endswith("Issuer")
        }
        for obj in objects:
            replacement = secret_stores.describe_replacement(obj.body)
            if replacement and not self.log.accept(str(obj), "needs a key or a service outside the cluster"):
                editor.edit(obj, replacer.replace)
                self.log.record_replaced(str(obj), replacement)
            elif obj.file in files:
                self.log.record(str(obj), files[obj.file])
            has_placeholders = replacement or obj.file in files
            if has_placeholders and obj.name not in ca_secret_names and "'tls.key'" in str(obj.body):
                editor.edit(obj, self._issue_certificate)
            if obj.kind == "Secret":
                self._set_test_values(obj, editor)
        # Files without manifests reach the cluster through a generator, or as Helm values.
        for name in files.keys() - {obj.file for obj in self.original.repository.written}:
            self.log.record(f"File {name}", files[name])

    def _set_test_values(self, secret: RenderedObject, editor: Editor) -> None:
        if test_values := self._placeholders.find_given(secret.namespace, secret.name):
            if not editor.edit(secret, partial(sops.set_secret_values, values=test_values)):
                raise UserError(
                    f"throwaway.secrets: {secret} is generated by {secret.file}",
                    "name the encrypted file from which it is generated instead",
                )
            self.log.record(str(secret), "has the test values of throwaway.secrets")

    @cached_property
    def _server_pair(self) -> dict[str, str]:
        return self._placeholders.issue_server_pair(self.original.list_hosts())

    def _issue_certificate(self, secret: dict[str, Any]) -> None:
        if secret.get("kind") == "Secret":
            test_values = self._placeholders.find_given(*sops.get_secret_name(secret))
            sops.set_secret_values(secret, self._server_pair | test_values)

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
        for owner, key, _, entry in dependencies.list_dangling(deployment, self.log.gone):
            yield f"{owner} waits for {entry.get('name')}, which is left out, and its {key} cannot be changed"
