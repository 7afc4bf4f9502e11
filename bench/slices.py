"""``python -m bench.slices INPUTS RESULTS NAME...``: deploy one application of each public repository on kind.

It needs root. bench/README.md describes the method and the folder INPUTS. A result that exists is kept.
"""

import argparse
import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from clusterspec.core import paths
from tests.products.throwaway.engine import NODE_IMAGE, Engine
from tests.products.throwaway.public import choice, internet, mirror, operators, witness
from tests.products.throwaway.repositories import run_git

_SEED = 108
_KEPT = re.compile(r"export KUBECONFIG=(\S+)")
_SETTINGS = 'image = "{image}"\nkind_config = "{config}"\nmin_uptime = "10s"\n'


def _run_offline(folder: Path, *arguments: object) -> subprocess.CompletedProcess[str]:
    command = ["unshare", "--net", "env", f"PYTHONPATH={paths.ROOT}", sys.executable, "-P", "-m", *arguments]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)


def prepare(inputs: Path, results: Path, index: int, name: str) -> None:
    """Check out a repository, run `init`, and choose its application."""
    folder = results / name
    if (folder / "choice.json").exists():
        return
    checkout = folder / "checkout"
    shutil.rmtree(checkout, ignore_errors=True)
    folder.mkdir(parents=True, exist_ok=True)
    run_git(folder, "clone", "--quiet", "--shared", "--no-checkout", inputs / "git" / name, checkout)
    # A clone may lack large files.
    subprocess.run(["git", "-C", checkout, "checkout", "--quiet", "HEAD", "--", "."], check=False)
    run_git(checkout, "remote", "set-url", "origin", f"https://github.com/{name.replace('+', '/')}.git")
    step = _run_offline(checkout, "clusterspec", "init", "--repository=.")
    (folder / "init.log").write_text(step.stdout + step.stderr)
    if step.returncode == 0:
        step = _run_offline(checkout, choice.__name__, checkout, f"{_SEED} {name}", str(index))
    chosen = {"error": step.stderr[-2000:]} if step.returncode else json.loads(step.stdout)
    chosen["commit"] = run_git(checkout, "rev-parse", "HEAD").strip()
    (folder / "choice.json").write_text(json.dumps(chosen, indent=1))


def _is_own_pod(pod: str, chosen: dict) -> bool:
    namespace, _, name = pod.partition("/")
    names = (re.split("[ /]", owner)[-1] for owner in (chosen["application"], *chosen["workloads"]))
    return chosen["namespace"] in {"", namespace} and any(owner in name for owner in names)


def deploy(engine: Engine, results: Path, case: str) -> None:
    """Run a repository's application, and ask the witness. The case "NAME:FAULT" first applies NAME/FAULT.patch."""
    name, _, fault = case.partition(":")
    base, checkout = results / name / (fault or "result"), engine.folder / case.replace(":", "-")
    chosen = json.loads((results / name / "choice.json").read_text())
    if "error" in chosen or base.with_suffix(".json").exists():
        return
    shutil.copytree(results / name / "checkout", checkout, symlinks=True)
    if fault:
        run_git(checkout, "apply", base.with_suffix(".patch"))
    inventory = checkout / "inventory.toml"
    settings = _SETTINGS.format(image=NODE_IMAGE, config=engine.folder / "kind.yaml")
    inventory.write_text(inventory.read_text().replace("[throwaway]\n", f"[throwaway]\n{settings}", 1))
    with (engine.folder / "wanted.txt").open("a") as wanted:
        wanted.writelines(f"{line}\n" for line in chosen["versions"])
    options = ("-v", "--target=throwaway", f"--application={chosen['application']}", "--keep")
    pytest, state = (sys.executable, "-m", "pytest", "-m", "bootstrap"), Path(f"{checkout}.state")
    command = internet.build_trusting_command(engine, *pytest, *options, XDG_STATE_HOME=state)
    started = time.monotonic()
    with operators.simulate(engine, state, chosen), base.with_suffix(".log").open("wb") as log:
        status = subprocess.run(command, cwd=checkout, stdout=log, stderr=log, check=False).returncode
    result = {"exit_status": status, "seconds": round(time.monotonic() - started), "answers": {}}
    if kept := _KEPT.search(base.with_suffix(".log").read_text()):
        kubeconfig = Path(kept[1])
        result["answers"] = witness.list_answers(engine, kubeconfig)
        base.with_suffix(".pods").write_text(witness.describe_pods(engine, kubeconfig))
        engine.run("kind", "delete", "cluster", f"--name={kubeconfig.parent.name}")
        shutil.rmtree(kubeconfig.parent)
    result |= {
        "has_cluster": bool(kept),
        "is_served": any(_is_own_pod(pod, chosen) for pod in result["answers"].values()),
        "clusterspec": run_git(paths.ROOT, "rev-parse", "--short", "HEAD").strip(),
    }
    base.with_suffix(".json").write_text(json.dumps(result, indent=1))
    shutil.rmtree(checkout)


def describe(results: Path, case: str) -> str:
    """Return one line about a case."""
    name, _, fault = case.partition(":")
    chosen, file = (
        json.loads((results / name / "choice.json").read_text()),
        results / name / f"{fault or 'result'}.json",
    )
    if "error" in chosen:
        return f"{case}: {chosen['error'].splitlines()[-1]}"
    if not file.exists():
        return f"{case}: {chosen['application']} needs the charts {', '.join(chosen['charts'])}"
    result = json.loads(file.read_text())
    witnessed = (
        "answers" if result["is_served"] else "does not answer" if result["has_cluster"] else "got no cluster"
    )
    ending = f"exit status {result['exit_status']} after {result['seconds']} s"
    return f"{case}: {chosen['application']} {witnessed}; {ending}"


def main() -> None:
    """Run the cases that have no result, and print all."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("inputs", type=Path, help="the folder with git/, charts/ and files/")
    parser.add_argument("results", type=Path, help="the folder for the checkouts, logs and results")
    parser.add_argument("cases", nargs="+", metavar="NAME", help="OWNER+REPOSITORY, optionally with :FAULT")
    parser.add_argument("--jobs", type=int, default=1, help="the number of concurrent cases (default: 1)")
    parser.add_argument("--pick", type=int, default=1, help="the position in the shuffle (default: 1)")
    parser.add_argument("--no-cluster", action="store_true", help="only run init, and list the charts")
    args = parser.parse_args()
    inputs, results = args.inputs.resolve(), args.results.resolve()
    with ThreadPoolExecutor(args.jobs) as pool:
        list(
            pool.map(
                partial(prepare, inputs, results, args.pick - 1),
                dict.fromkeys(case.partition(":")[0] for case in args.cases),
            )
        )
        if not args.no_cluster:
            with (
                tempfile.TemporaryDirectory() as folder,
                internet.start_engine_with_mirror(Path(folder), inputs) as engine,
            ):
                runs = [pool.submit(deploy, engine, results, case) for case in args.cases]
                errors = [error for run in runs if (error := run.exception())]
                with (results / mirror.LOG_FILE).open("a") as log:
                    log.writelines(
                        dict.fromkeys(engine.production.log_file.read_text().splitlines(keepends=True))
                    )
            if errors:
                raise errors[0]
    sys.stdout.writelines(f"{describe(results, case)}\n" for case in args.cases)


if __name__ == "__main__":
    main()
