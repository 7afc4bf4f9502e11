"""Coordinates one restore test: restores backups and starts applications on the restored data.

A scenario calls `RestoreTest.restore` for each PVC or database, then `RestoreTest.start` for each application. A
restore produces files in a new PVC, a running database server, or a dump, which is loaded into a new server at once.
"""

import contextlib
import difflib
import time
from collections.abc import Callable, Generator, Mapping, Sequence
from dataclasses import replace

from clusterspec.check.health.backups import data as all_data
from clusterspec.check.health.backups.data import Data
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Found
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.core.text import join_with_and
from clusterspec.journeys.restores import applications, claims, databases, restorers, rules, watch
from clusterspec.journeys.restores.applications import READER_CONTAINER, RestoredApplication
from clusterspec.journeys.restores.model import (
    CannotDrill,
    ContainerRef,
    RestoredBackup,
    RestoredServer,
    RestoreSource,
)
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, RestoreNamespace
from clusterspec.probes.outcomes import CannotObserve

_DUMP_EXPANSION_FACTOR = 20
"""Assumed ratio of a loaded database's size to the size of its compressed dump."""


class RestoreTest:
    """Restores backups into one namespace.

    Attributes:
        copies: the restored backups, in order. File and row checks use the last one.
        applications: the started applications, in order. Page checks use the last one.
        tried: the PVCs and databases for which a restore was attempted.
        is_refuted: a check failed, so the backup is unverified even if the finding is accepted.
        compared: the number of the original's items that the comparisons have found in the copies.

    """

    def __init__(self, site: RestoreNamespace, snapshot: Callable[[], Snapshot]) -> None:
        self.site, self._snapshot = site, snapshot
        self.copies: list[RestoredBackup] = []
        self.applications: list[RestoredApplication] = []
        self.tried: list[Ref] = []
        self.is_refuted = False
        self.compared = 0
        self._started_at = time.monotonic()
        self._dedicated_pvcs = set[str]()

    @contextlib.contextmanager
    def watched(self) -> Generator[None]:
        """Replace a failure that the disk watchdog caused with the watchdog's finding."""
        try:
            yield
        except Found, CannotObserve, CannotDrill:
            if watchdog_error := watch.find_stop_error(self.site):
                self.is_refuted = True
                raise watchdog_error from None
            raise

    @property
    def seconds(self) -> float:
        """The elapsed time since the restore test started."""
        return time.monotonic() - self._started_at

    @property
    def copy(self) -> RestoredBackup:
        """The most recently restored backup. Raises ValueError if there is none."""
        if not self.copies:
            raise ValueError(
                'nothing has been restored: begin with `Given the newest backup of "NAMESPACE/NAME" is restored`'
            )
        return self.copies[-1]

    def restore(self, name: str, plan: str = "", path: str = "") -> RestoredBackup:
        """Restore the newest backup of a PVC or database. A database dump is also loaded into a new server.

        Args:
            name: The PVC or database, as "NAMESPACE/NAME".
            plan: The name of the object that defines the backup, such as a CronJob, if the data has several backups.
            path: A glob pattern that selects the dump file within the backup.

        Raises:
            Found: there is no backup, or the restore fails.
            CannotDrill: restore tests support none of the backups.

        """
        unsupported_reasons: list[str] = []
        for origin in self._begin_restore(name, plan, path):
            try:
                with self.watched():
                    copy = restorers.restore(self.site, origin)
            except CannotDrill as error:
                unsupported_reasons.append(str(error))
            else:
                return self._register_copy(copy)
        raise CannotDrill("; ".join(dict.fromkeys(unsupported_reasons)))

    def restore_by(
        self, script: str, name: str, plan: str, path: str, image: str, *, secrets: Sequence[str]
    ) -> RestoredBackup:
        """Restore like `restore`, but with a script; see `restorers.restore_with_command`."""
        origins = self._begin_restore(name, plan, path)
        # Prefer a CronJob, because the script can run in its container.
        origin = max(origins, key=lambda origin: origin.backup.tool == "CronJob")
        with self.watched():
            copy = restorers.restore_with_command(self.site, origin, script, image, secrets)
        return self._register_copy(copy)

    def restore_in_place(self, name: str, variables: Mapping[str, str] | None = None) -> RestoredBackup:
        """Overwrite a PVC's files with its newest backup, after a cluster rebuild.

        Stop the application first. No built-in step calls this method. See `restorers.restore_in_place`.
        """
        snapshot = self._snapshot()
        data_set = _find_data(snapshot, name)
        return restorers.restore_in_place(
            self.site, _list_restore_sources(snapshot, data_set, "", "")[0], variables or {}
        )

    def _begin_restore(self, name: str, plan: str, path: str) -> list[RestoreSource]:
        snapshot = self._snapshot()
        data_set = _find_data(snapshot, name)
        self.tried.append(data_set.ref)
        return _list_restore_sources(snapshot, data_set, plan, path)

    def _register_copy(self, copy: RestoredBackup) -> RestoredBackup:
        self.copies.append(copy)
        if copy.files and copy.files.is_dedicated:
            self._dedicated_pvcs.add(copy.files.claim)
        if copy.dump:
            with self.watched():
                self._load_dump()
        return self.copy

    def _load_dump(self) -> None:
        """Start the production database's workload on an empty PVC, and load the last restored dump into it."""
        copy, site = self.copy, self.site
        origin, dump, files = copy.origin, copy.dump, copy.files
        if not (dump and files):
            return
        shell = site.shell(files.reader)
        # The server's user must be able to read the dump.
        dump_size = shell('chmod -R a+rX "$1"; wc -c <"$1/$2"', files.folder, dump.file).stdout
        pvc_spec = get_mapping(origin.snapshot.get(origin.data.claims[0]), "spec")
        class_name = claims.choose_storage_class(site, pvc_spec.get("storageClassName", ""))
        max_bytes = int(parse_quantity(get_mapping(pvc_spec, "resources", "requests").get("storage")))
        needed_bytes = min(int(dump_size) * _DUMP_EXPANSION_FACTOR, max_bytes) or int(dump_size)
        if not files.is_dedicated:
            claims.require_free_space(shell, files.folder, class_name, needed_bytes)
        empty_pvc = claims.create_pvc(site, class_name, claims.compute_pvc_size(needed_bytes))
        if files.is_dedicated:
            self._dedicated_pvcs.add(empty_pvc)
        application = self._start(
            self._get_default_workload(), {origin.data.ref: empty_pvc}, initialised=True
        )
        server_shell = site.shell(ContainerRef(application.pod, application.container))
        ping = site.wait(
            lambda: databases.ping(server_shell, dump.engine),
            lambda process: process.returncode in {0, EXIT_PROGRAM_MISSING},
            "the new server accepts its configured credentials",
            "pod_ready",
        )
        if ping.returncode == EXIT_PROGRAM_MISSING:
            raise CannotDrill(f"the image of {application.workload} has no client to load the dump")
        if ping.returncode:
            message = "the new database server rejects the credentials in its environment variables"
            raise rules.build_failure(application.workload, rules.NOT_STARTING_ON_COPY, message, ping.stderr)
        databases.load_dump(server_shell, origin.backup.plan, dump, applications.get_mount_path(files))
        server = RestoredServer(application.pod, application.container, dump.engine, dump.database)
        self.copies[-1] = replace(self.copy, server=server)

    def _get_default_workload(self) -> Ref:
        origin = self.copy.origin
        if len(origin.applications) != 1:
            workload_names = (
                join_with_and([*map(str, origin.applications)]) if origin.applications else "no workload"
            )
            raise ValueError(
                f"{origin.data.ref} is mounted by {workload_names}: "
                'write `When the Deployment "NAMESPACE/NAME" is started on the copy`'
            )
        return origin.applications[0]

    def start(
        self, workload: Ref | None = None, *, initialised: bool = True
    ) -> RestoredApplication | RestoredServer:
        """Start a workload on the restored PVCs. Raises the same errors as `restore`.

        The default is the workload that mounts the most recently restored PVC. `initialised` controls whether the
        workload's init containers run.
        """
        if workload is None and self.copy.server:
            return self.copy.server
        if workload is not None and workload not in self.copy.origin.snapshot.objects:
            raise rules.build_failure(
                workload, NOT_FOUND, "the restore test refers to this workload, but it does not exist"
            )
        restored = {
            copy.origin.data.ref: copy.files.claim for copy in self.copies if copy.files and not copy.dump
        }
        with self.watched():
            return self._start(workload or self._get_default_workload(), restored, initialised=initialised)

    def _start(
        self, workload: Ref, restored_pvcs: dict[Ref, str], *, initialised: bool
    ) -> RestoredApplication:
        """Start a workload with the PVCs that `restored_pvcs` substitutes for its production PVCs.

        The new pod takes over the restored files of those PVCs. For a database, these files hold the dump to load.
        """
        site, snapshot = self.site, self.copy.origin.snapshot
        mounted = applications.map_volumes_to_pvcs(
            workload, snapshot.get(workload), [*restored_pvcs]
        ).values()
        mounted_files = {
            number: copy.files
            for number, copy in enumerate(self.copies)
            if copy.files and copy.origin.data.ref in mounted
        }
        # The pod's helper containers need an image with a shell, which any restore of files can supply.
        files_with_tools = [*mounted_files.values(), *(copy.files for copy in self.copies if copy.files)]
        if not files_with_tools:
            raise CannotDrill(
                f"cannot check the network isolation of {workload}: no restore step provides an image "
                "to run the check in"
            )
        application = applications.start(
            site,
            snapshot,
            workload,
            claims=restored_pvcs,
            files=[*mounted_files.values()],
            tools=files_with_tools[0],
            others=self.applications,
            initialised=initialised,
            dedicated=self._dedicated_pvcs,
        )
        # The restore pods are gone, so later checks must read the files through the application's pod.
        for number, files in mounted_files.items():
            reader = ContainerRef(application.pod, READER_CONTAINER)
            moved = replace(files, reader=reader, folder=applications.get_mount_path(files))
            self.copies[number] = replace(self.copies[number], files=moved)
        self.applications.append(application)
        return application


def _find_data(snapshot: Snapshot, name: str) -> Data:
    """Find a database or PVC by "NAMESPACE/NAME". A database takes precedence over a PVC of the same name."""
    data_sets = sorted(all_data.list_data(snapshot), key=lambda data_set: data_set.ref not in data_set.claims)
    data_by_name = {all_data.format_name(data_set.ref): data_set for data_set in data_sets if data_set.claims}
    if name in data_by_name:
        return data_by_name[name]
    namespace, slash, pvc_name = name.partition("/")
    if not slash:
        raise ValueError(f'write "NAMESPACE/{name}", as `clusterspec backups` lists it')
    if not snapshot.knows("PersistentVolumeClaim", namespace):
        raise CannotObserve(f"the PVCs in {namespace}", "the workstation", "the PVCs could not be listed")
    suggestions = difflib.get_close_matches(name, data_by_name, n=1)
    message = f"there is no such PVC or database{f'; did you mean {suggestions[0]}?' if suggestions else ''}"
    raise rules.build_failure(Ref("PersistentVolumeClaim", namespace, pvc_name), NOT_FOUND, message)


def _list_restore_sources(snapshot: Snapshot, data_set: Data, plan: str, path: str) -> list[RestoreSource]:
    """Return the data's backups, the most recently successful first."""
    backups = [backup for backup in data_set.backups if plan in {"", backup.plan.name}]
    if not backups and data_set.doubt:
        raise CannotObserve(f"the backups of {data_set.ref}", "the workstation", data_set.doubt)
    if not backups:
        message = f"no backup named {plan} covers this data" if plan else "nothing backs it up"
        raise rules.build_failure(data_set.ref, rules.NOT_BACKED_UP, message)
    backups.sort(key=lambda backup: backup.last_success or "", reverse=True)
    return [RestoreSource(snapshot, data_set, backup, path) for backup in backups]
