"""Creates a suite with `clusterspec init`, and runs Gherkin in it."""

from textwrap import indent

from tests.apiserver.journeys.test_own_scenarios import User


def create_suite(apiserver, home, files):
    """Return the owner of a new suite. Each text in `files` is appended to the file of that name."""
    (home / ".kube").mkdir()
    (home / ".kube/config").write_bytes(apiserver.kubeconfig.read_bytes())
    owner = User(home, apiserver, None)
    assert owner.asks("init", "~/my suite", folder=home)["exit_status"] == 0
    for name, text in files.items():
        with (owner.folder / name).open("a", encoding="utf-8") as file:
            file.write(text)
    return owner


def run_cases(owner, steps_by_id, tags="@conformance"):
    """Run one scenario for each entry, and return the command's JSON output."""
    scenarios = (
        f"  @id:{name}\n  Scenario: {name}\n{indent(steps, '    ')}\n" for name, steps in steps_by_id.items()
    )
    owner.write("features/cases.feature", f"{tags}\nFeature: Cases\n{''.join(scenarios)}")
    return owner.asks("run", "features/cases.feature")
