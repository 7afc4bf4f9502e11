"""Trust a private CA, in addition to the system's CAs, in this process and its child processes."""

import contextlib
from collections.abc import Generator
from pathlib import Path

from clusterspec.core.errors import UserError
lazy from clusterspec.probes.pki import authorities, bundles


@contextlib.contextmanager
def trust_ca(ca_file: Path | None, setting: str = "cluster.ca_file") -> Generator[Path | None]:
    """Trust the CA during this block, and yield the path of the combined bundle. Raises UserError.

    Without a `ca_file`, nothing changes and None is yielded. `setting` names the file's key or option in errors.
    """
    if ca_file is None:
        yield None
        return
    with contextlib.ExitStack() as stack:
        try:
            bundle = stack.enter_context(bundles.merge_with_system_cas(ca_file))
        except (OSError, ValueError) as error:
            raise UserError(f"{setting} {ca_file}: {getattr(error, 'strerror', None) or error}", "") from None
        stack.enter_context(authorities.use_ca_file(bundle))
        yield bundle
