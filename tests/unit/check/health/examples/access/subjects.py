from clusterspec.check.health.access.subjects import SUBJECT_NOT_FOUND
from tests.apiserver.objects import READY
from tests.unit.check.health.examples import failing, harmless
from tests.unit.check.health.rawlogs import log, with_log


def build_snapshot(site, error, *subject_names):
    site.workload("web", READY, serviceAccountName="indexer")
    site.add("ServiceAccount", "indexer")
    subjects = [{"kind": "ServiceAccount", "name": name} for name in subject_names]
    site.add("RoleBinding", "reader", roleRef={"kind": "Role", "name": "reader"}, subjects=subjects)
    return with_log(site, log(error))


@failing(SUBJECT_NOT_FOUND)
def misspelled_subject(site):
    return build_snapshot(site, "error: 403 Forbidden", "indexr")


@failing(SUBJECT_NOT_FOUND)
def subject_with_release_prefix(site):
    error = 'error: pods is forbidden: User "system:serviceaccount:shop:indexer" cannot list resource "pods"'
    return build_snapshot(site, error, "media-indexer")


@harmless(SUBJECT_NOT_FOUND)
def denial_by_another_server(site):
    return build_snapshot(site, "error: https://feeds.example.org/all: 403 Forbidden", "indexr")


@harmless(SUBJECT_NOT_FOUND)
def unrelated_leftover(site):
    return build_snapshot(site, "error: 403 Forbidden", "backup")


@harmless(SUBJECT_NOT_FOUND)
def service_account_is_bound_too(site):
    return build_snapshot(site, "error: 403 Forbidden", "indexr", "indexer")
