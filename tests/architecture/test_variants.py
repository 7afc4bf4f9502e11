"""CI does not run the proofs of the variants, so a change can break them unnoticed."""

from tests import warm
from tests.architecture.code import ROOT


def test_every_product_test_can_be_imported_and_has_its_fixtures():
    done = warm.run(["pytest", "--setup-plan", "--tb=line", "-q", "tests/products"], cwd=ROOT)
    assert "test_install.py::" in done.stdout
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr
