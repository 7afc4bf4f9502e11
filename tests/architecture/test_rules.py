"""Architecture rules that no linter checks."""

import ast
import re
from collections.abc import Iterator

from tests.architecture.code import ROOT, STEPS, Module, features, modules

STEP_DECORATORS = {"given", "when", "then", "step"}
IPV4 = re.compile(r"(?<![\w.])(?:\d{1,3}\.){3}\d{1,3}(?![\w.])")
SECRET = re.compile(r"(?i)(password|passwd|token|secret_key|api_key)\s*[=:]\s*[\"'][^\"'{]+[\"']")


def test_only_the_waiting_module_sleeps() -> None:
    wrong = [
        module.place(node)
        for module in modules(mentioning=r"\bsleep\b")
        for node in module.nodes(ast.Attribute, ast.ImportFrom)
        if _sleeps(node) and module.name != "clusterspec/probes/waiting.py"
    ]
    assert wrong == []


def _sleeps(node: ast.AST) -> bool:
    if isinstance(node, ast.ImportFrom):
        return node.module in {"time", "asyncio"} and any(alias.name == "sleep" for alias in node.names)
    owner = getattr(node, "value", None)
    return (
        getattr(node, "attr", "") == "sleep"
        and isinstance(owner, ast.Name)
        and owner.id in {"time", "asyncio"}
    )


def test_only_steps_assert() -> None:
    has_steps = (*STEPS, "clusterspec/runner/recorder.py", "clusterspec/runner/fixtures/repository_steps.py")
    suspects = [module for module in modules(mentioning=r"assert\b") if not module.name.startswith(has_steps)]
    assert [module.place(node) for module in suspects for node in module.nodes(ast.Assert)] == []


def test_probes_do_not_wait_log_or_print() -> None:
    imported = [
        f"{module.place(node)} imports {name}"
        for module in modules("clusterspec/probes", mentioning="logging")
        for name, node in module.imports()
        if name == "logging"
    ]
    called = [
        module.place(node)
        for module in modules("clusterspec/probes", mentioning=r"(?:eventually|holds|print)\(")
        for node in module.nodes(ast.Call)
        if _called(node) in {"eventually", "holds", "print"} and module.path.name != "waiting.py"
        # An adapter operates the pages of its application.
        if not module.path.match("products/*/pages.py")
    ]
    assert imported + called == []


def _called(node: ast.AST) -> str:
    function = getattr(node, "func", None)
    return str(getattr(function, "id", getattr(function, "attr", "")))


def test_every_feature_has_a_step_module_and_every_step_module_a_feature() -> None:
    twins = {path.relative_to(ROOT / "features").with_suffix("") for path in features()}
    steps = {module.path.relative_to(ROOT / "steps").with_suffix("") for module in modules("steps")}
    assert twins == steps


def test_a_step_is_at_most_three_statements() -> None:
    wrong = [
        f"{module.place(step)} {step.name}: {size}"
        for module in modules(*STEPS)
        for step in _steps(module)
        if (size := _statements(step)) > 3
    ]
    assert wrong == []


def _steps(module: Module) -> Iterator[ast.FunctionDef]:
    for node in module.nodes(ast.FunctionDef):
        assert isinstance(node, ast.FunctionDef)
        calls = [each.func for each in node.decorator_list if isinstance(each, ast.Call)]
        if any(isinstance(call, ast.Name) and call.id in STEP_DECORATORS for call in calls):
            yield node


def _statements(step: ast.FunctionDef) -> int:
    """The number of simple statements: those inside a block count; the block itself and imports do not."""
    body = step.body[1:] if ast.get_docstring(step) is not None else step.body
    inside = [node for statement in body for node in ast.walk(statement) if isinstance(node, ast.stmt)]
    return sum(not hasattr(node, "body") and not isinstance(node, ast.ImportFrom) for node in inside)


def test_no_step_function_has_the_name_of_a_test() -> None:
    wrong = [
        module.place(step)
        for module in modules(*STEPS, mentioning="def test")
        for step in _steps(module)
        if step.name[:4] == "test"
    ]
    assert wrong == []


def test_steps_contain_no_address_and_no_secret() -> None:
    wrong = [
        f"{module.name}:{number} {line.strip()}"
        for module in modules(*STEPS)
        for number, line in enumerate(module.text.splitlines(), 1)
        if IPV4.search(line) or SECRET.search(line)
    ]
    assert wrong == []


def test_features_contain_no_address() -> None:
    wrong = [path.name for path in features() if IPV4.search(path.read_text(encoding="utf-8"))]
    assert wrong == []
