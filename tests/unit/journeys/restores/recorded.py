"""Objects that Velero, K8up and the plugin barman-cloud wrote: the variant `backups_drills` renews them."""

import json
from pathlib import Path

FOLDER = Path(__file__).with_name("recordings")


def save(name, objects):
    for one in objects:
        one["metadata"].get("annotations", {}).pop("kubectl.kubernetes.io/last-applied-configuration", None)
        # K8up writes the operator's credentials into its Jobs.
        spec = one.get("spec", {})
        for container in spec.get("template", one).get("spec", {}).get("containers", ()):
            for variable in container.get("env", ()):
                if "value" in variable and variable["name"].startswith(("AWS_", "RESTIC_PASSWORD")):
                    variable["value"] = "removed"
    FOLDER.mkdir(exist_ok=True)
    (FOLDER / f"{name}.jsonl").write_text("".join(f"{json.dumps(one)}\n" for one in objects))


def load(name):
    return [json.loads(line) for line in (FOLDER / f"{name}.jsonl").read_text().splitlines()]
