"""Custom resource faults. The lab does not run the controllers, so each fault writes the status itself."""

from dataclasses import replace

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds.samples import add_custom_resource
from clusterspec.lab.faults.kinds.together import Together

_API_VERSION = "infra.contrib.fluxcd.io/v1alpha2"
_FAILED_CONDITION = {
    "type": "Ready",
    "status": "False",
    "reason": "TFExecPlanFailed",
    "message": "403 Forbidden",
}
_ADD_CRD, _ADD_TERRAFORM = add_custom_resource(
    _API_VERSION, "Terraform", "refused", status={"conditions": [_FAILED_CONDITION]}
)
_TERRAFORMS = f"/apis/{_API_VERSION}/namespaces/{{gitops.namespace}}/terraforms"

TERRAFORM_FAILED = Fault(
    slug="terraform_failed",
    kind=Together((_ADD_CRD, replace(_ADD_TERRAFORM, collection=_TERRAFORMS))),
    says="a tofu-controller Terraform resource reports a failed plan",
    cause="TFExecPlanFailed",
    object="Terraform {gitops.namespace}/refused",
    must_fail=("custom-resources-ready",),
)
