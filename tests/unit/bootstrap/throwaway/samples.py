"""Manifests and encrypted files for the tests of the throwaway copy."""

import yaml

AGE_KEY = "AGE-SECRET-KEY-1" + "Q" * 58
KUBECONFIG = "apiVersion: v1\nclusters:\n- name: real\nkind: Config\nusers:\n- name: admin\n"
SOPS = {"lastmodified": "2020-01-01T00:00:00Z", "mac": "ENC[AES256_GCM,data:bWFj,iv:aXY=,tag:dA==,type:str]"}


def encrypted(kind="str"):
    return f"ENC[AES256_GCM,data:Y2lwaGVy,iv:aXY=,tag:dA==,type:{kind}]"


def manifest(kind, name, api="v1", namespace="apps", **fields):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {}), **fields.pop("metadata", {})}
    return {"apiVersion": api, "kind": kind, "metadata": metadata, **fields}


def workload(name, *images, kind="Deployment", **pod):
    containers = [{"name": f"c{number}", "image": image} for number, image in enumerate(images or ["web:1"])]
    return manifest(kind, name, "apps/v1", spec={"template": {"spec": {"containers": containers, **pod}}})


def to_yaml(*documents):
    return yaml.safe_dump_all(documents, sort_keys=False)
