"""Custom resource faults. The lab does not run the controllers, so each fault writes the status itself."""

from __future__ import annotations

from clusterspec.faults.fault import Fault
from clusterspec.faults.kinds.kubernetes import ObjectAdded
from clusterspec.faults.kinds.together import Together

_GROUP, _VERSION = "infra.contrib.fluxcd.io", "v1alpha2"
_OPEN_SCHEMA = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
_CRD = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": f"terraforms.{_GROUP}"},
    "spec": {
        "group": _GROUP,
        "scope": "Namespaced",
        "names": {"kind": "Terraform", "plural": "terraforms"},
        "versions": [{"name": _VERSION, "served": True, "storage": True, "schema": _OPEN_SCHEMA}],
    },
}
_FAILED_CONDITION = {
    "type": "Ready",
    "status": "False",
    "reason": "TFExecPlanFailed",
    "message": "403 Forbidden",
}

TERRAFORM_FAILED = Fault(
    slug="terraform_failed",
    kind=Together(
        (
            ObjectAdded("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", _CRD),
            ObjectAdded(
                f"/apis/{_GROUP}/{_VERSION}/namespaces/{{gitops.namespace}}/terraforms",
                {
                    "apiVersion": f"{_GROUP}/{_VERSION}",
                    "kind": "Terraform",
                    "metadata": {"name": "refused"},
                    "status": {"conditions": [_FAILED_CONDITION]},
                },
                new_kind=True,
            ),
        )
    ),
    says="a tofu-controller Terraform resource reports a failed plan",
    cause="TFExecPlanFailed",
    object="Terraform {gitops.namespace}/refused",
    must_fail=("custom-resources-ready",),
)
