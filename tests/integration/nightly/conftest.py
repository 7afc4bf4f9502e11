from tests.unit.nightly.conftest import watchers, without_pauses

__all__ = ["watchers", "without_pauses"]
