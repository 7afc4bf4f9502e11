"""Find ResourceQuotas that may be the reason why an object is missing.

Kubernetes keeps no record of a create request that a quota rejected, so a quota can only be named as a possible cause.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND, QUOTA_EXCEEDED
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.quantities import parse_quantity


def add_suspected_quota(snapshot: Snapshot, absent: Finding) -> Finding:
    """Return the finding `absent`, which reports a missing object, with a note on a quota that may block it.

    Only the first such ResourceQuota is mentioned. If there is none, the finding is returned unchanged.
    """
    for quota, usage in _find_suspected_quotas(snapshot, absent.object):
        return replace(
            absent,
            message=f"{absent.message}; suspect: {quota} may refuse it ({usage})",
            remediation=f"Check that the ResourceQuota has room for the missing object: `{quota.kubectl('describe')}`",
        )
    return absent


def find_quota_reports(snapshot: Snapshot, quota: Ref, known: Iterable[Finding]) -> Iterator[Ref]:
    """Yield the objects whose findings in `known` already tell the user that `quota` is exhausted.

    Such an object is either the quota itself, or a missing object that the quota may block and whose finding
    names no other cause (`Finding.because`).
    """
    for finding in known:
        is_confirmed = finding.level == "problem" and not (finding.suspect or finding.latent)
        if finding.rule is QUOTA_EXCEEDED and finding.object == quota:
            yield quota
        elif finding.rule is NOT_FOUND and is_confirmed and not finding.because:
            yield from (
                finding.object
                for suspected_quota, _ in _find_suspected_quotas(snapshot, finding.object)
                if suspected_quota == quota
            )


def _find_suspected_quotas(snapshot: Snapshot, missing_object: Ref) -> Iterator[tuple[Ref, str]]:
    """Yield each quota that may block an object, with its usage, such as "services: 11 of 11 used".

    A count quota is suspected when exhausted. A storage quota is always suspected, because the size of a missing PVC
    is unknown.
    """
    kind = missing_object.kind.partition(".")[0].lower()
    plurals = {f"{kind}s", f"{kind}es", f"{kind[:-1]}ies"}
    for ref, quota in snapshot.of("ResourceQuota", missing_object.namespace).items():
        used = get_mapping(quota, "status", "used")
        for resource, limit in get_mapping(quota, "status", "hard").items():
            # Example keys: services.loadbalancers, count/deployments.apps,
            # fast.storageclass.storage.k8s.io/requests.storage
            resource_name = resource.rpartition("/")[2]
            is_storage = (
                missing_object.kind == "PersistentVolumeClaim" and resource_name == "requests.storage"
            )
            is_count = resource_name.partition(".")[0] in plurals
            if is_storage or (is_count and _is_used_up(used.get(resource, 0), limit)):
                yield ref, f"{resource}: {used.get(resource, 0)} of {limit} used"


def _is_used_up(used: str | int, limit: str | int) -> bool:
    with suppress(ValueError):
        return parse_quantity(used) >= parse_quantity(limit)
    return False
