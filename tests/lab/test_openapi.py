"""The lab's API serves the OpenAPI document by which kubectl validates a List."""

import json

from tests.lab.test_readonly import kubectl


def test_openapi_document_is_valid_so_kubectl_can_apply_a_list(kept, tmp_path):
    """One invalid part makes the whole document unavailable.

    metrics-server writes such a part if Go 1.27 compiles it with kube-openapi of June 2026.
    """
    item = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "listed", "namespace": "default"}}
    file = tmp_path / "list.json"
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": [item]}))
    said = kubectl(kept.target(), "apply", "--dry-run=server", f"--filename={file}")
    assert said.startswith("configmap/listed created")
