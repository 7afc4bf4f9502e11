"""Commits for Flux, each with its right verdict. The variant `flux` plays them, and a quick test replays them.

Every interval is an hour, so nothing happens but what a step says. An application is a ConfigMap with the key `says`.
"""

from dataclasses import dataclass, field

import yaml

SOURCE = "source.toolkit.fluxcd.io/v1"


@dataclass(frozen=True)
class Step:
    """files: are committed and pushed; None deletes one. does: methods of products/gitops/flux.py, with arguments.

    says: is part of the verdict's reason. witness: a ConfigMap and what it says once the commit is applied, or None if
    it is then gone; that must hold exactly for a green step. waits: the verdict comes when the time has run out.
    """

    name: str
    colour: str
    files: dict = field(default_factory=dict)
    does: tuple = ("fetch git",)
    says: str = ""
    witness: tuple = ()
    waits: bool = False


@dataclass(frozen=True)
class Story:
    """Its name is also its namespace. In files, @URL@ and @MIRROR@ are two addresses of the one repository."""

    name: str
    files: dict
    steps: tuple
    does: tuple = ()


def manifest(version, kind, name, labels=None, **rest):
    metadata = {"name": name, **({"labels": labels} if labels else {})}
    return "---\n" + yaml.safe_dump({"apiVersion": version, "kind": kind, "metadata": metadata, **rest})


def config(name, says="1", labels=None, **more):
    return manifest("v1", "ConfigMap", name, labels, data={"says": says, **more})


def listing(*resources, **more):
    return yaml.safe_dump({"resources": list(resources), **more})


def repository(name, url="@URL@", **spec):
    return manifest(
        SOURCE, "GitRepository", name, spec={"url": url, "interval": "1h", "ref": {"branch": "main"}, **spec}
    )


def applying(name, source="git", kind="GitRepository", **spec):
    own = {"interval": "1h", "path": f"./{name}", "prune": True, "targetNamespace": "@SPACE@"}
    spec = {**own, "sourceRef": {"kind": kind, "name": source}, **spec}
    return manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, spec=spec)


def component(says):
    patch = {"patch": manifest("v1", "ConfigMap", "web", data={"extra": says})}
    return yaml.safe_dump(
        {"apiVersion": "kustomize.config.k8s.io/v1alpha1", "kind": "Component", "patches": [patch]}
    )


def production(*resources):
    generator = {"name": "env", "envs": ["web.env"], "options": {"disableNameSuffixHash": True}}
    return listing("../base", *resources, namePrefix="production-", configMapGenerator=[generator])


def applying_production(**spec):
    return {"cluster/production.yaml": applying("production", components=["../extra"], **spec)}


SUSPENDED = "Kustomization overlays/production has not applied the change: it is suspended"
OVERLAYS = Story(
    "overlays",
    {
        "cluster/staging.yaml": applying("staging", prune=False),
        **applying_production(),
        "base/kustomization.yaml": listing("web.yaml"),
        "base/web.yaml": config("web"),
        "extra/kustomization.yaml": component("1"),
        "staging/kustomization.yaml": listing("../base", "own.yaml", namePrefix="staging-"),
        "staging/own.yaml": config("own"),
        "production/kustomization.yaml": production("old.yaml"),
        "production/old.yaml": config("old"),
        "production/web.env": "says=1\n",
    },
    (
        Step("suspend", "green", applying_production(suspend=True)),
        Step(
            "base",
            "unknown",
            {"base/web.yaml": config("web", "2")},
            says=SUSPENDED,
            witness=("production-web", "2"),
        ),
        Step(
            "for another",
            "green",
            {"staging/own.yaml": config("own", "2"), "production/README.md": "How to."},
            witness=("staging-own", "2"),
        ),
        Step("component", "unknown", {"extra/kustomization.yaml": component("2")}, says=SUSPENDED),
        Step(
            "generator",
            "unknown",
            {"production/web.env": "says=2\n"},
            says=SUSPENDED,
            witness=("production-env", "2"),
        ),
        Step(
            "deleted",
            "unknown",
            {"production/old.yaml": None},
            says=SUSPENDED,
            witness=("production-old", None),
        ),
        Step("its own spec", "unknown", applying_production(suspend=True, namePrefix="x-"), says=SUSPENDED),
        Step(
            "resume",
            "green",
            {**applying_production(), "production/kustomization.yaml": production()},
            witness=("production-web", "2"),
        ),
        Step(
            "not listed",
            "unknown",
            {"staging/new.yaml": config("new")},
            says="staging has not applied the change: no kustomization lists staging/new.yaml",
            witness=("staging-new", "1"),
        ),
        Step(
            "not pruned",
            "unknown",
            {
                "staging/own.yaml": None,
                "staging/kustomization.yaml": listing("../base", namePrefix="staging-"),
            },
            says="it does not prune, so it has left ConfigMap overlays/staging-own",
            witness=("staging-own", None),
        ),
        Step(
            "beside what was left",
            "green",
            {"staging/kustomization.yaml": listing("../base", "new.yaml", namePrefix="staging-")},
            witness=("staging-new", "1"),
        ),
        Step(
            "no longer listed",
            "unknown",
            {"staging/kustomization.yaml": listing("../base", namePrefix="staging-")},
            says="it does not prune, so it has left ConfigMap overlays/staging-new",
            witness=("staging-new", None),
        ),
    ),
)

INCLUDE = [{"repository": {"name": "git"}, "fromPath": "shared", "toPath": "vendor"}]
ADDRESSES = Story(
    "addresses",
    {
        "cluster/wiki.yaml": repository("mirror", "@MIRROR@") + applying("wiki", "mirror"),
        "cluster/vendor.yaml": repository("tagged", ref={"tag": "first"}, include=INCLUDE)
        + applying("vendor", "tagged")
        + applying("stable", "tagged"),
        "wiki/wiki.yaml": config("wiki"),
        "shared/shared.yaml": config("shared"),
        "stable/stable.yaml": config("stable"),
    },
    (
        Step("for neither", "green", {"cluster/own.yaml": config("own")}, witness=("own", "1")),
        Step(
            "not fetched",
            "unknown",
            {"wiki/wiki.yaml": config("wiki", "2")},
            says="Kustomization addresses/wiki: GitRepository addresses/mirror is at",
            witness=("wiki", "2"),
            waits=True,
        ),
        Step("fetched", "green", does=("fetch mirror",), witness=("wiki", "2")),
        Step(
            "included",
            "unknown",
            {"shared/shared.yaml": config("shared", "2")},
            does=("fetch git", "fetch tagged"),
            says="vendor has not applied the change: it has not read the new content of GitRepository addresses/tagged",
            witness=("shared", "2"),
        ),
        Step("read", "green", does=("reconcile vendor",), witness=("shared", "2")),
        Step(
            "only for a tag",
            "unknown",
            {"stable/stable.yaml": config("stable", "2")},
            says="stable has not applied the change: GitRepository addresses/tagged follows tag first",
            witness=("stable", "2"),
        ),
    ),
)


def settings(labels=None, **values):
    return {"settings/settings.yaml": config("settings", labels=labels, **{"OF_WEB": "a", **values})}


VARIABLES = {"substituteFrom": [{"kind": "ConfigMap", "name": "settings", "optional": True}]}
SETTINGS = Story(
    "settings",
    {
        # Without dependsOn, web reads the old variables only in some runs.
        "cluster/all.yaml": applying("settings", dependsOn=[{"name": "web"}])
        + applying("web", postBuild=VARIABLES)
        + applying("late", postBuild=VARIABLES, dependsOn=[{"name": "settings"}]),
        **settings(),
        "web/web.yaml": config("web", "${OF_WEB:=a}"),
        "late/late.yaml": config("late", "${OF_LATE:=a}"),
    },
    (
        Step("for one that waits", "green", settings(OF_LATE="b"), witness=("late", "b")),
        Step(
            "not substituted",
            "unknown",
            settings(OF_LATE="b", OF_WEB="b"),
            says="web has not applied the change: it has not read the new values of ConfigMap settings/settings",
            witness=("web", "b"),
        ),
        Step("substituted", "green", does=("reconcile web",), witness=("web", "b")),
        Step(
            "watched",
            "green",
            settings({"reconcile.fluxcd.io/watch": "Enabled"}, OF_LATE="b", OF_WEB="c"),
            witness=("web", "c"),
        ),
    ),
)

OUTPUTS = [
    {"name": "web", "originRevision": "@repo", "copy": [{"from": "@repo/apps/web/**", "to": "@artifact/"}]},
    {"name": "wiki", "copy": [{"from": "@repo/apps/wiki/**", "to": "@artifact/app/"}]},
]
ARTIFACTS = Story(
    "artifacts",
    {
        "cluster/all.yaml": manifest(
            "source.extensions.fluxcd.io/v1beta1",
            "ArtifactGenerator",
            "apps",
            spec={
                "sources": [{"alias": "repo", "kind": "GitRepository", "name": "git"}],
                "artifacts": OUTPUTS,
            },
        )
        + applying("web", "web", "ExternalArtifact", path="./")
        + applying("wiki", "wiki", "ExternalArtifact", path="./app"),
        "apps/web/web.yaml": config("web"),
        "apps/wiki/wiki.yaml": config("wiki"),
    },
    (
        Step("not copied", "green", {"apps/other/other.yaml": config("other")}),
        *(
            step
            for name in ("web", "wiki")
            for step in (
                Step(
                    f"{name} not generated",
                    "unknown",
                    {f"apps/{name}/{name}.yaml": config(name, "2")},
                    says=f"artifacts/{name}: ArtifactGenerator artifacts/apps has not read GitRepository artifacts/git",
                    witness=(name, "2"),
                    waits=True,
                ),
                Step(f"{name} generated", "green", does=("generate apps",), witness=(name, "2")),
            )
        ),
        Step(
            "cannot be built",
            "red",
            {"apps/web/web.yaml": "kind: [\n"},
            does=("fetch git", "generate apps"),
            says="Kustomization artifacts/web",
        ),
        Step(
            "reverted",
            "green",
            {"apps/web/web.yaml": config("web", "2")},
            does=("fetch git", "generate apps"),
            witness=("web", "2"),
        ),
    ),
    does=("generate apps",),
)


def release(**spec):
    chart = {"spec": {"chart": "./charts/wiki", "sourceRef": {"kind": "GitRepository", "name": "git"}}}
    own = {"interval": "1h", "chart": chart, "valuesFrom": [{"kind": "ConfigMap", "name": "values"}]}
    return {
        "cluster/wiki.yaml": manifest(
            "helm.toolkit.fluxcd.io/v2", "HelmRelease", "wiki", spec={**own, **spec}
        )
    }


def values(text):
    return {"cluster/values.yaml": config("values", **{"values.yaml": text})}


def chart(version, says):
    return {
        "charts/wiki/Chart.yaml": yaml.safe_dump({"apiVersion": "v2", "name": "wiki", "version": version}),
        "charts/wiki/templates/wiki.yaml": config("wiki", says),
    }


RELEASES = Story(
    "releases",
    {**release(), **values("replicas: 1\n"), **chart("1.0.0", "1")},
    (
        Step(
            "values not read",
            "unknown",
            values("replicas: 2\n"),
            says="releases/wiki: it has made no release with the new values of ConfigMap releases/values",
            waits=True,
        ),
        Step("values read", "green", does=("release wiki",)),
        Step("a comment", "green", values("# enough\nreplicas: 2\n"), does=("fetch git", "release wiki")),
        Step(
            "the same version",
            "unknown",
            chart("1.0.0", "2"),
            does=("fetch git", "release wiki"),
            says="its chart is only released with a new version",
            witness=("wiki", "2"),
        ),
        Step(
            "packed",
            "unknown",
            chart("1.0.1", "2"),
            says="it has not released",
            witness=("wiki", "2"),
            waits=True,
        ),
        Step("released", "green", does=("release wiki",), witness=("wiki", "2")),
        Step("suspend", "green", release(suspend=True), does=("fetch git", "release wiki")),
        Step(
            "values of a suspended one",
            "unknown",
            release(suspend=True, values={"replicas": 3}),
            does=("fetch git", "release wiki"),
            says="HelmRelease releases/wiki has not applied the change: it is suspended",
        ),
        Step("for another", "green", {"cluster/own.yaml": config("own")}, witness=("own", "1")),
    ),
    does=("release wiki",),
)

FAILURES = Story(
    "failures",
    {"cluster/web.yaml": applying("web"), "web/web.yaml": config("web")},
    (
        Step(
            "renamed",
            "red",
            {"web/web.yaml": None, "www/web.yaml": config("web")},
            says="Kustomization failures/web",
        ),
        Step(
            "mend not tried",
            "unknown",
            {"www/web.yaml": None, "web/web.yaml": config("web", "2")},
            does=("pause", "fetch git"),
            says="Kustomization failures/web: it has not tried the revision of its source yet",
            witness=("web", "2"),
            waits=True,
        ),
        Step("mended", "green", does=("resume",), witness=("web", "2")),
        Step(
            "source suspended",
            "unknown",
            {"web/web.yaml": config("web", "3")},
            does=("suspend git",),
            says="web has not applied the change: GitRepository failures/git is suspended",
            witness=("web", "3"),
        ),
    ),
)


def marked(name, says="1", **marks):
    return config(name, says, {f"kustomize.toolkit.fluxcd.io/{key}": value for key, value in marks.items()})


ONCE = {"kustomize.toolkit.fluxcd.io/ssa": "IfNotPresent"}
MARKS = Story(
    "marks",
    {
        "cluster/web.yaml": applying("web")
        + applying("keeps", prune=False)
        + applying("seeds")
        + applying("late"),
        "seeds/kustomization.yaml": listing(
            "patched.yaml", "free.yaml", patches=[{"patch": manifest("v1", "ConfigMap", "patched", ONCE)}]
        ),
        "seeds/patched.yaml": config("patched"),
        "seeds/free.yaml": config("free"),
        "late/kustomization.yaml": listing("common.yaml"),
        "late/common.yaml": config("common"),
        "web/plain.yaml": config("plain"),
        "web/later.yaml": config("later"),
        "web/kept.yaml": marked("kept", prune="disabled"),
        "keeps/cache.yaml": config("cache") + config("stays"),
        "keeps/old.yaml": config("cache-old"),
    },
    (
        Step(
            "created once",
            "green",
            {"web/seed.yaml": marked("seed", ssa="IfNotPresent")},
            witness=("seed", "1"),
        ),
        Step(
            "not updated",
            "unknown",
            {"web/seed.yaml": marked("seed", "2", ssa="IfNotPresent")},
            says="web has not applied the change: it leaves ConfigMap seed (ssa: IfNotPresent) alone",
            witness=("seed", "2"),
        ),
        Step(
            "beside it",
            "green",
            {"web/seed.yaml": marked("seed", "2", ssa="IfNotPresent") + marked("merged", ssa="Merge")},
            witness=("merged", "1"),
        ),
        Step(
            "marked by a patch",
            "unknown",
            {"seeds/patched.yaml": config("patched", "2")},
            says="ConfigMap patched (ssa: IfNotPresent)",
            witness=("patched", "2"),
        ),
        Step("beside the patch", "green", {"seeds/free.yaml": config("free", "2")}, witness=("free", "2")),
        Step(
            "marked with all others",
            "unknown",
            {
                "late/kustomization.yaml": listing("common.yaml", commonAnnotations=ONCE),
                "late/common.yaml": config("common", "2"),
            },
            says="ConfigMap common (ssa: IfNotPresent)",
            witness=("common", "2"),
        ),
        Step("only the mark", "green", {"web/later.yaml": marked("later", reconcile="disabled")}),
        Step(
            "never created",
            "unknown",
            {"web/ignored.yaml": marked("ignored", ssa="Ignore")},
            says="ConfigMap ignored (ssa: Ignore)",
            witness=("ignored", "1"),
        ),
        Step(
            "marked in the cluster",
            "unknown",
            {"web/plain.yaml": config("plain", "2")},
            does=("exempt plain", "fetch git"),
            says="ConfigMap plain (reconcile: disabled)",
            witness=("plain", "2"),
        ),
        Step(
            "not pruned",
            "unknown",
            {"web/kept.yaml": None},
            says="it has left ConfigMap marks/kept (prune: disabled)",
            witness=("kept", None),
        ),
        Step("left", "unknown", {"keeps/old.yaml": None}, says="it has left ConfigMap marks/cache-old"),
        Step(
            "removed by hand, beside a similar name",
            "green",
            {"keeps/cache.yaml": config("stays")},
            does=("delete cache", "fetch git"),
            witness=("cache", None),
        ),
    ),
)

STORIES = (OVERLAYS, ADDRESSES, SETTINGS, ARTIFACTS, RELEASES, FAILURES, MARKS)
