"""Of several commits on the path of a finding, one is named only if the others cannot have brought it."""

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.verify.changes.model import Difference, FieldChange
from clusterspec.verify.changes.suspect_fields import filter_relevant


@pytest.mark.parametrize("message", ["exit code 1", "unknown flag: --fast"])
def test_new_object_and_unquoted_edit_both_stay_relevant_to_a_failure(message):
    option = FieldChange("spec.template.spec.containers[app].args[--fast]", "added")
    both = [
        Difference(Ref("Deployment", "shop", "web"), "changed", (option,)),
        Difference(Ref("ConfigMap", "shop", "flags"), "added"),
    ]
    assert filter_relevant(both, "CrashLoopBackOff", message) == both


def test_variable_name_in_a_redaction_marker_is_not_treated_as_quoted():
    containers = "spec.template.spec.containers[app]"
    fields = (
        FieldChange(f"{containers}.image", "changed", "a:1", "a:2"),
        FieldChange(f"{containers}.env[DB_PASSWORD].value", "added"),
    )
    changed = [Difference(Ref("Deployment", "shop", "web"), "changed", fields)]
    assert filter_relevant(changed, "CrashLoopBackOff", "cannot use [redacted: DB_PASSWORD]") == changed
    (quoted,) = filter_relevant(changed, "CrashLoopBackOff", "cannot use DB_PASSWORD")
    assert quoted.what == "containers[app].env[DB_PASSWORD].value added, 1 more field"
