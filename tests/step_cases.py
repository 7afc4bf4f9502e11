"""Runs a table of steps as a user's suite, and compares the verdicts."""

import json
import subprocess

from clusterspec.core import suites

SEPARATOR = " ; "


def run_cases(folder, cases, *options, conftest=""):
    """Run one scenario per case, and return all that the run wrote.

    A key holds steps joined by SEPARATOR. Its value is "VERDICT" or "VERDICT: text that the result contains".
    """
    scenarios = "".join(
        f"  @id:case-{number} @{'disruptive' if 'is restarted' in steps else 'conformance'}\n"
        f"  Scenario: Case {number}\n" + "".join(f"    Then {step}\n" for step in steps.split(SEPARATOR))
        for number, steps in enumerate(cases)
    )
    (folder / "features").mkdir(exist_ok=True)
    (folder / "features/cases.feature").write_text(f"Feature: Cases\n{scenarios}")
    (folder / "conftest.py").write_text(f'{conftest}\npytest_plugins = ["clusterspec.plugin"]\n')
    command = [
        *suites.get_python_command(),
        "-m",
        "clusterspec",
        "--output=json",
        "run",
        "features/cases.feature",
        *options,
    ]
    process = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    assert process.stdout, process.stderr
    results = {scenario["id"]: scenario for scenario in json.loads(process.stdout).get("scenarios", ())}
    assert len(results) == len(cases), process.stdout + process.stderr
    mismatches = []
    for number, (steps, expected) in enumerate(cases.items()):
        result, (verdict, _, text) = results[f"case-{number}"], expected.partition(": ")
        details = f"{result['reason']} {result['observed']}"
        if result["verdict"] != verdict or text not in details:
            mismatches.append(f"{steps}\n  expected {expected}\n  got {result['verdict']}: {details}")
    assert not mismatches, "\n".join(mismatches)
    files = (file for file in (folder / "reports").rglob("*") if file.is_file())
    return "".join((process.stdout, process.stderr, *(file.read_text(errors="replace") for file in files)))
