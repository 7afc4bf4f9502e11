"""Rules of imports that the layers in `pyproject.toml` cannot express."""

from tests.architecture.code import PACKAGE, PACKAGES, importing, modules


def test_every_package_is_in_a_layer() -> None:
    # `compat` wraps every layer; imports.py says what may be imported of it.
    assert {file.parent.name for file in PACKAGE.glob("*/__init__.py")} - {"compat"} == set(PACKAGES)


def test_the_package_imports_neither_tests_nor_benchmarks() -> None:
    suspects = modules(mentioning=importing("tests", "bench"))
    imported = {name.partition(".")[0] for module in suspects for name, _ in module.imports()}
    assert imported.isdisjoint({"tests", "bench"})


def test_steps_do_not_import_diagnosis_provisioning_or_reports() -> None:
    suspects = modules("steps", mentioning=importing("diagnosis", "provisioning", "reports"))
    imported = {name.partition(".")[0] for module in suspects for name, _ in module.imports()}
    assert imported.isdisjoint({"diagnosis", "provisioning", "reports"})


def test_step_modules_import_only_shared_steps_and_their_category_rules() -> None:
    shared = ("steps.vocabulary", "steps.wiring")
    wrong = [
        f"{module.place(node)} imports {name}"
        for module in modules("steps")
        for name, node in module.imports()
        if name.startswith("steps.") and not name.startswith(shared)
        if name != f"steps.{module.path.parent.name}.rules"
    ]
    assert wrong == []


def test_reports_import_pytest_only_in_the_recorder() -> None:
    wrong = [
        module.place(node)
        for module in modules("reports", mentioning="pytest")
        for name, node in module.imports()
        if name.partition(".")[0] in {"pytest", "_pytest"} and module.path.name != "recorder.py"
    ]
    assert wrong == []
