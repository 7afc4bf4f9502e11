"""Users' features may contain any released step. `former/COMMIT.steps.txt` lists the texts that are literals."""

import ast

from tests.architecture.code import ROOT

RELEASED = sorted((ROOT / "tests/architecture/former").glob("*.steps.txt"))


def list_step_texts(checkout):
    texts = set()
    for file in (checkout / "steps").rglob("*.py"):
        for function in ast.parse(file.read_text(encoding="utf-8")).body:
            for call in getattr(function, "decorator_list", ()):
                keyword = getattr(getattr(call, "func", None), "id", "")
                if keyword in {"given", "when", "then", "step"}:
                    pattern = call.args[0].args[0] if isinstance(call.args[0], ast.Call) else call.args[0]
                    if isinstance(pattern, ast.Constant):
                        texts.add(f"{keyword} {pattern.value}")
    return texts


def test_every_released_step_text_is_still_defined():
    released = {line for file in RELEASED for line in file.read_text(encoding="utf-8").splitlines()}
    assert released
    assert sorted(released - list_step_texts(ROOT)) == [], "keep the old decorator below the new one"
