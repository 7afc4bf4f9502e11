"""What people do with Argo CD, and what `verify` and `check` must say of it.

tests/products/gitops/test_argocd.py lets each story happen.
tests/integration/verify/test_argo.py asks the same of its recording.
A story gets its world, and the namespace for its objects.
"""

import yaml

STORIES = {}
IN_CLUSTER = "https://kubernetes.default.svc"
# Without a garbage collector, a deletion in the foreground never ends.
_OPTIONS = ["PrunePropagationPolicy=background"]
CHART = {
    "chart/Chart.yaml": "apiVersion: v2\nname: chart\nversion: 1.0.0\n",
    "chart/values.yaml": "colour: red\n",
    "chart/templates/settings.yaml": (
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ .Release.Name }}\n"
        'data:\n  colour: {{ required "colour must be set" .Values.colour }}\n'
    ),
}


def story(tell):
    STORIES[tell.__name__.replace("_", "-")] = tell
    return tell


def manifest(kind, name, version="v1", annotations=None, **body):
    metadata = {"name": name, **({"annotations": annotations} if annotations else {})}
    return yaml.safe_dump({"apiVersion": version, "kind": kind, "metadata": metadata, **body})


def settings(name, colour="red"):
    return manifest("ConfigMap", name, data={"colour": colour})


def spec(namespace, *sources, automated=True, **policy):
    sync = {"syncOptions": _OPTIONS, "retry": {"limit": 0}, **({"automated": policy} if automated else {})}
    return {
        "project": "default",
        "destination": {"server": IN_CLUSTER, "namespace": namespace},
        "syncPolicy": sync,
        **({"source": sources[0]} if len(sources) == 1 else {"sources": list(sources)}),
    }


def source(world, path="", **more):
    return {"repoURL": world.url, "targetRevision": "main", **({"path": path} if path else {}), **more}


def is_green(answer):
    assert answer["verdict"] == "green", answer
    return answer


def is_red(answer, subject, reason):
    assert answer["verdict"] == "red", answer
    assert not answer.get("still_there")
    (problem,) = (found for found in answer["problems"] if found["object"] == subject)
    assert problem["reason"] == reason
    return problem


def is_unknown(answer, *pending):
    """pending: for each line, the consumer that it begins with and some of its words."""
    assert (answer["verdict"], len(answer["pending"])) == ("unknown", len(pending)), answer
    for consumer, words in pending:
        assert any(line.startswith(consumer) and words in line for line in answer["pending"]), answer


@story
def tools(world, namespace):
    """Plain manifests, an overlay that follows HEAD, a chart, values from a second source, and a stranger."""
    world.push(
        {
            **CHART,
            "plain/settings.yaml": settings("plain"),
            "base/settings.yaml": settings("overlay"),
            "base/kustomization.yaml": "resources: [settings.yaml]\n",
            "overlay/kustomization.yaml": "resources: [../base]\n",
            "values/split.yaml": "colour: red\n",
        }
    )
    foreign = {"repoURL": world.foreign({"plain/settings.yaml": settings("foreign")}), "targetRevision": "v1"}
    split = (
        source(world, "chart", helm={"valueFiles": ["$values/values/split.yaml"]}),
        source(world, ref="values"),
    )
    applications = {
        "plain": [source(world, "plain")],
        "overlay": [source(world, "overlay", targetRevision="HEAD")],
        "chart": [source(world, "chart")],
        "split": split,
        "foreign": [source(world, "plain", **foreign)],
    }
    for name, sources in applications.items():
        world.add("Application", name, spec(namespace, *sources))
    world.refresh(*applications)
    is_green(world.check("before"))

    world.push({"base/settings.yaml": settings("overlay", "blue"), "values/split.yaml": "colour: blue\n"})
    world.refresh("plain")
    is_unknown(
        world.verify("two have not looked", waits=True),
        ("Application argocd/overlay", "not been compared"),
        ("Application argocd/split", "not been compared"),
    )
    world.refresh("overlay", "split")
    is_green(world.verify("its consumers have synced"))

    world.push({"chart/values.yaml": "color: red\n"})
    world.refresh("plain", "chart", "split")
    problem = is_red(world.verify("a value is missing"), "Application argocd/chart", "ComparisonError")
    assert "colour must be set" in problem["message"]

    world.push({"chart/values.yaml": "colour: green\n"})
    world.refresh("plain", "split")
    is_unknown(
        world.verify("the mend is unseen", waits=True), ("Application argocd/chart", "not been compared")
    )
    world.refresh("chart")
    assert is_green(world.verify("mended"))["mended"] == ["Application argocd/chart: ComparisonError"]


@story
def only_one(world, namespace):
    def service(port):
        return {"wiki/service.yaml": manifest("Service", "wiki", spec={"ports": [{"port": port}]})}

    world.push({"wiki/settings.yaml": settings("wiki")})
    world.add("Application", "wiki", spec(namespace, source(world, "wiki")))
    world.refresh("wiki")
    is_green(world.check("before"))

    world.push(service(70000))
    world.refresh("wiki")
    assert "70000" in is_red(world.verify("rejected"), "Application argocd/wiki", "SyncError")["message"]

    world.push({"wiki/service.yaml": None})
    world.refresh("wiki")
    assert is_green(world.verify("reverted"))["mended"] == ["Application argocd/wiki: SyncError"]
    is_green(world.check("the failure is history"))

    world.push({"wiki/settings.yaml": settings("wiki") + "more: [\n"})
    world.refresh("wiki")
    is_red(world.verify("invalid"), "Application argocd/wiki", "ComparisonError")
    is_red(world.verify("asked again"), "Application argocd/wiki", "ComparisonError")


@story
def pruning(world, namespace):
    files = {f"keeps/{name}.yaml": settings(name) for name in ("first", "second", "third")}
    world.push({**files, "prunes/old.yaml": settings("old"), "prunes/other.yaml": settings("other")})
    world.add("Application", "keeps", spec(namespace, source(world, "keeps")))
    world.add("Application", "prunes", spec(namespace, source(world, "prunes"), prune=True))
    world.refresh("keeps", "prunes")
    is_green(world.check("before"))

    world.push({"keeps/first.yaml": None, "prunes/old.yaml": None})
    world.refresh("keeps", "prunes")
    left = "Application argocd/keeps has not applied the change"
    is_unknown(world.verify("removed"), (left, "left ConfigMap pruning/first"))

    world.push({"keeps/third.yaml": settings("third", "blue")})
    world.refresh("keeps")
    is_green(world.verify("edited beside what was left before"))

    world.push({"keeps/second.yaml": None, "keeps/third.yaml": settings("third", "green")})
    world.refresh("keeps")
    is_unknown(world.verify("removed and edited"), (left, "left ConfigMap pruning/second"))


@story
def by_hand(world, namespace):
    chart = {"repoURL": world.foreign(CHART), "targetRevision": "v1"}

    def child(colour):
        of_chart = source(world, "chart", **chart, helm={"valuesObject": {"colour": colour}})
        declared = spec(namespace, of_chart, automated=False)
        return {"root/chart.yaml": manifest("Application", "chart", "argoproj.io/v1alpha1", spec=declared)}

    world.push({**child("red"), "wiki/one.yaml": settings("one"), "wiki/two.yaml": settings("two")})
    world.add("Application", "root", spec("argocd", source(world, "root")))
    world.add("Application", "wiki", spec(namespace, source(world, "wiki"), automated=False))
    world.refresh("root")
    world.sync("chart")
    world.sync("wiki")
    is_green(world.check("before"))

    world.push({"wiki/one.yaml": settings("one", "blue"), "wiki/two.yaml": settings("two", "blue")})
    world.refresh("wiki")
    held = "Application argocd/wiki has not applied the change"
    is_unknown(world.verify("not synced"), (held, "automated sync is disabled"))
    world.sync("wiki", dryRun=True)
    is_unknown(world.verify("a dry run"), (held, "a dry run"))
    world.sync("wiki", resources=[{"kind": "ConfigMap", "name": "one"}])
    is_unknown(world.verify("one of two objects"), (held, "partial"))
    world.sync("wiki")
    is_green(world.verify("synced"))

    world.push(child("blue"))
    world.refresh("root", "chart")
    is_unknown(
        world.verify("other values at one revision"),
        ("Application argocd/chart", "automated sync is disabled"),
    )


@story
def hook(world, namespace):
    def migration(version):
        notes = {
            "argocd.argoproj.io/hook": "PostSync",
            "argocd.argoproj.io/hook-delete-policy": "HookSucceeded,HookFailed",
        }
        pod = {
            "restartPolicy": "Never",
            "containers": [{"name": "app", "image": f"example.org/app:{version}"}],
        }
        return {
            "wiki/migration.yaml": manifest(
                "Job", "migration", "batch/v1", notes, spec={"template": {"spec": pod}}
            )
        }

    world.push({"wiki/settings.yaml": settings("wiki")})
    world.add("Application", "wiki", spec(namespace, source(world, "wiki")))
    world.refresh("wiki")
    is_green(world.check("before"))

    world.push(migration(1))
    world.refresh("wiki")
    is_unknown(
        world.verify("only a hook"),
        ("Application argocd/wiki has not applied the change", "wiki/migration.yaml"),
    )

    world.push({**migration(2), "wiki/settings.yaml": settings("wiki", "blue")})
    world.run_hook("wiki", "migration", succeeds=True)
    is_green(world.verify("it has run"))

    world.push({**migration(3), "wiki/settings.yaml": settings("wiki", "green")})
    world.run_hook("wiki", "migration", succeeds=False)
    is_red(world.verify("it has failed"), "Application argocd/wiki", "Failed")


@story
def generated(world, namespace):
    def add(name, patterns, application, **made):
        generators = [{"git": {"repoURL": world.url, "revision": "main", **patterns}}]
        template = {"metadata": {"name": application}, "spec": spec(namespace, source(world, **made))}
        policy = {"preserveResourcesOnDeletion": True}
        world.add(
            "ApplicationSet", name, {"generators": generators, "template": template, "syncPolicy": policy}
        )
        world.generate(name)

    world.push({**CHART, "apps/notes/settings.yaml": settings("notes"), "teams/a.json": '{"colour": "red"}'})
    add("folders", {"directories": [{"path": "apps/*"}]}, "{{path.basename}}", path="{{path}}")
    add(
        "files",
        {"files": [{"path": "teams/*.json"}]},
        "team",
        path="chart",
        helm={"values": "colour: {{colour}}"},
    )
    # The refresh of one of its own Applications would wake a set.
    world.add("Application", "calm", spec(namespace, source(world, "chart")))
    world.refresh("notes", "team", "calm")
    is_green(world.check("before"))

    world.push({"apps/blog/settings.yaml": settings("blog"), "teams/a.json": '{"colour": "blue"}'})
    world.refresh("calm")
    is_unknown(
        world.verify("neither has looked", waits=True),
        ("ApplicationSet argocd/folders", "apps/blog"),
        ("ApplicationSet argocd/files", "teams/a.json"),
    )
    world.generate("folders")
    world.generate("files")
    world.refresh("blog", "team")
    is_green(world.verify("both have"))

    world.push({"apps/blog/settings.yaml": None})
    world.refresh("calm")
    is_unknown(
        world.verify("a folder is gone", waits=True),
        ("ApplicationSet argocd/folders", "apps/blog"),
        ("Application argocd/blog", "not been compared"),
    )
    world.generate("folders")
    is_green(world.verify("its Application is gone"))


@story
def narrow_paths(world, namespace):
    base = {"base/settings.yaml": settings("wiki"), "base/kustomization.yaml": "resources: [settings.yaml]\n"}
    world.push({**base, "wiki/kustomization.yaml": "resources: [../base]\n"})
    annotations = {"argocd.argoproj.io/manifest-generate-paths": "."}
    world.add("Application", "wiki", spec(namespace, source(world, "wiki")), annotations=annotations)
    world.refresh("wiki")
    is_green(world.check("before"))

    world.push({"base/settings.yaml": settings("wiki", "blue")})
    world.refresh("wiki")
    is_unknown(
        world.verify("passed over"),
        ("Application argocd/wiki has not applied the change", "base/settings.yaml"),
    )


@story
def fight(world, namespace):
    world.push({"red/settings.yaml": settings("shared"), "blue/settings.yaml": settings("shared", "blue")})
    for name in ("red", "blue"):
        world.add("Application", name, spec(namespace, source(world, name), selfHeal=True))
    world.await_healing("red", "blue", attempts=3)
    is_red(world.check("both heal"), "ConfigMap fight/shared", "AppliedTwice")
