"""Builds kubeconfig files for the tests of the cluster guard."""

import yaml

from clusterspec.target.guard import contexts

CA = "certificate-authority-data"


def cluster(name, **settings):
    return {"server": f"https://{name}.invalid", **settings}


def user(name):
    return {"token": f"guard-token-{name}"}


def entries(name, *, cluster_entry=None, user_entry=None, cluster_name=None, user_name=None):
    """Return a context with its cluster and user, by section and name. The user name "" means no user."""
    cluster_name = cluster_name or f"{name}-cluster"
    user_name = f"{name}-user" if user_name is None else user_name
    return {
        "context": {name: {"cluster": cluster_name, **({"user": user_name} if user_name else {})}},
        "cluster": {cluster_name: cluster_entry or cluster(name)},
        "user": {user_name: user_entry or user(name)} if user_name else {},
    }


def document(*parts, current=""):
    """Return a kubeconfig with these parts, each from `entries`."""
    sections = {
        key: {name: entry for part in parts for name, entry in part.get(key, {}).items()}
        for key in ("context", "cluster", "user")
    }
    return {
        "apiVersion": "v1",
        "kind": "Config",
        "current-context": current,
        **{
            f"{key}s": [{"name": name, key: entry} for name, entry in section.items()]
            for key, section in sections.items()
        },
    }


def write(file, *parts, current=""):
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(yaml.dump(document(*parts, current=current), Dumper=yaml.CSafeDumper))
    return file


def read(file):
    return yaml.load(file.read_text(), Loader=yaml.CSafeLoader)


def load(file, *parts):
    """Write a kubeconfig, and return its contexts."""
    return contexts.read_contexts([write(file, *parts)])


HOME, WORK = entries("home"), entries("work")
