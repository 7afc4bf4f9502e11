from clusterspec.check.health.gitops.healing import NEVER_HEALED
from clusterspec.check.health.gitops.ownership_conflicts import APPLIED_TWICE
from tests.apiserver.site import ago
from tests.unit.check.health.examples import failing, harmless


def healing(site, name, sync, *, attempts=12, seconds=60, shared=False):
    warning = {
        "type": "SharedResourceWarning",
        "message": "ConfigMap/settings is part of applications a and b",
    }
    status = {
        "sync": {"status": sync},
        "conditions": [warning] if shared else [],
        "resources": [{"kind": "ConfigMap", "namespace": "shop", "name": "settings", "status": sync}],
        "operationState": {
            "phase": "Succeeded",
            "finishedAt": ago(seconds),
            "operation": {"sync": {"autoHealAttemptsCount": attempts}},
        },
    }
    item = site.add("Application", name, status, spec={"syncPolicy": {"automated": {"selfHeal": True}}})
    item["apiVersion"] = "argoproj.io/v1alpha1"


@failing(NEVER_HEALED)
def a_webhook_rewrites_a_field(site):
    healing(site, "wiki", "OutOfSync")


@harmless(NEVER_HEALED)
def edits_were_healed(site):
    healing(site, "wiki", "Synced")


@harmless(NEVER_HEALED)
def a_new_edit_after_weeks(site):
    healing(site, "wiki", "OutOfSync", seconds=30 * 86400)


@failing(APPLIED_TWICE)
def two_applications_heal_in_turn(site):
    healing(site, "a", "OutOfSync", shared=True)
    healing(site, "b", "Synced")


@harmless(APPLIED_TWICE)
def an_object_moves_to_another_application(site):
    healing(site, "a", "OutOfSync", shared=True, attempts=1)
    healing(site, "b", "Synced", attempts=0)


@harmless(APPLIED_TWICE)
def two_applications_for_two_clusters(site):
    healing(site, "a", "OutOfSync")
    healing(site, "b", "Synced")
