"""Build small Flux and Argo CD repositories, and read the plans for them."""

import os
import subprocess

from tests.unit.bootstrap.throwaway.samples import manifest, to_yaml

URL = "http://git.clusterspec-throwaway.svc/token/repository.git"
SSH, HTTPS = "ssh://git@git.example/owner/cluster.git", "https://git.example/owner/cluster"
SOURCE, ARGO = "source.toolkit.fluxcd.io/v1", "argoproj.io/v1alpha1"
NFS = {"name": "media", "nfs": {"server": "nas.example", "path": "/media"}}


def write_files(root, files):
    """Write bytes, text, one YAML document (a dict) or several (a tuple) to each file."""
    for name, content in files.items():
        data = content
        if not isinstance(content, str | bytes):
            data = to_yaml(*content) if isinstance(content, tuple) else to_yaml(content)
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(data if isinstance(data, bytes) else data.encode())
    return root


def run_git(root, *arguments):
    environment = {"PATH": os.environ["PATH"], "GIT_CONFIG_NOSYSTEM": "1"}
    identity = ("-c", "user.name=a", "-c", "user.email=a@example.invalid")
    subprocess.run(["git", *identity, *arguments], cwd=root, env=environment, check=True, capture_output=True)


def snapshot(root):
    """Return the time of the last change of every entry, including Git's own."""
    return {path: (path.lstat().st_mtime_ns, path.lstat().st_ctime_ns) for path in (root, *root.rglob("*"))}


def kustomization(name, path, **spec):
    source = {"kind": "GitRepository", "name": "flux-system"}
    spec = {"interval": "10m", "prune": True, "path": path, "sourceRef": source, **spec}
    return manifest("Kustomization", name, "kustomize.toolkit.fluxcd.io/v1", "flux-system", spec=spec)


def git_repository(name, url):
    spec = {"url": url, "ref": {"branch": "live"}, "secretRef": {"name": "deploy-key"}}
    return manifest("GitRepository", name, SOURCE, "flux-system", spec=spec)


def release(name, chart=None, **spec):
    chart_spec = {"chart": chart or name, "sourceRef": {"kind": "HelmRepository", "name": "charts"}}
    return manifest(
        "HelmRelease", name, "helm.toolkit.fluxcd.io/v2", spec={"chart": {"spec": chart_spec}, **spec}
    )


def with_flux(files):
    """Add a root that applies the folder `k8s`."""
    sync = (git_repository("flux-system", SSH), kustomization("flux-system", "./k8s"))
    return {"k8s/flux-system/gotk-sync.yaml": sync, **files}


def application(name, **source):
    spec = {
        "source": {"repoURL": HTTPS, "targetRevision": "live", **source},
        "destination": {"server": "https://kubernetes.default.svc", "namespace": "apps"},
        "syncPolicy": {"automated": {}},
    }
    return manifest("Application", name, ARGO, "argocd", spec=spec)


def index_objects(deployment):
    return {str(obj): obj for obj in deployment.objects}


def describe_changes(plan, subject):
    return "; ".join(change.what for change in plan.changes if change.subject == subject)


def list_unlisted_changes(plan):
    """Return the objects that differ from the repository's, or are missing although their parent is not."""
    old, new = index_objects(plan.original), index_objects(plan.deployment)
    renderers = {obj.renderer for obj in new.values()}
    return [
        name
        for name, obj in old.items()
        if (obj.body != new[name].body if name in new else obj.renderer in renderers)
        and not describe_changes(plan, name)
    ]
