"""Which changes can be the reason why the API server rejects a workload's next pod."""

import pytest

from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Cause
from clusterspec.verify.changes.admission import may_cause_rejection
from clusterspec.verify.changes.model import Difference

WIKI = ("Deployment shop/wiki",)
REJECTIONS = {
    "quota": Cause("ResourceQuota shop/pods", "QuotaExceeded", effects=WIKI),
    "webhook": Cause("ValidatingWebhookConfiguration policy", "NextPodRefused", effects=WIKI),
    "policy": Cause(*WIKI, "NextPodRefused", message="ValidatingAdmissionPolicy 'signed' denied request"),
    "other": Cause(*WIKI, "NextPodRefused"),
}


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        ("Namespace shop", {*REJECTIONS}),
        ("LimitRange shop/defaults", {*REJECTIONS}),
        ("Deployment shop/neighbour", {*REJECTIONS}),
        ("MutatingWebhookConfiguration sidecars", {*REJECTIONS}),
        ("PriorityClass high", {*REJECTIONS}),
        ("ValidatingWebhookConfiguration policy", {"webhook"}),
        ("Deployment policy/server", {"webhook"}),
        ("ValidatingAdmissionPolicy signed", {"policy"}),
        ("ValidatingAdmissionPolicyBinding signed", {"policy"}),
        ("Namespace mail", set()),
        ("LimitRange mail/defaults", set()),
        ("ResourceQuota mail/pods", set()),
        ("ValidatingWebhookConfiguration another", set()),
    ],
)
def test_admission_rejection_is_attributed_only_to_changes_that_can_cause_it(changed, expected):
    change = Difference(Ref.read(changed), "changed")
    assert {name for name, cause in REJECTIONS.items() if may_cause_rejection(change, cause)} == expected
