"""What a dry run says of a repository."""

from clusterspec.bootstrap.repository import obstacles

KUSTOMIZATION = """
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: flux-system, namespace: flux-system}
spec:
  path: ./k8s
  interval: 1m
  sourceRef: {kind: GitRepository, name: flux-system}
  healthChecks: [{kind: Deployment, namespace: wiki, name: absent}]
"""


def test_a_health_check_that_flux_ignores_is_not_a_bootstrap_blocker(tmp_path):
    file = tmp_path / "k8s/flux-system/gotk-sync.yaml"
    file.parent.mkdir(parents=True)
    file.write_text(KUSTOMIZATION)
    (found,) = obstacles.find_bootstrap_blockers(tmp_path)
    assert "it has a health check for Deployment wiki/absent" in found
    file.write_text(f"{KUSTOMIZATION}  wait: true\n")
    assert obstacles.find_bootstrap_blockers(tmp_path) == []


def test_unreadable_settings_are_reported_as_not_checked(tmp_path):
    (tmp_path / "clusterspec-decisions.toml").write_text("enable = ")
    assert obstacles.find_bootstrap_blockers(tmp_path)[0].startswith("not checked: ")
