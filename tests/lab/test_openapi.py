"""The lab's API serves the OpenAPI documents that kubectl needs, with the part of metrics-server."""

from tests.lab.test_readonly import kubectl


def test_kubectl_explains_the_metrics_by_both_versions_of_the_document(kept):
    """One invalid part makes all of version 2 unavailable, and kubectl then refuses to apply any List.

    With Go 1.27, kube-openapi of June 2026 writes such a part.
    """
    for output in ("plaintext", "plaintext-openapiv2"):
        said = kubectl(
            kept.target(), "explain", "pods", "--api-version=metrics.k8s.io/v1beta1", f"--output={output}"
        )
        assert "containers" in said
