from tests.unit.target.kubeconfigs.conftest import home, production, staging, system

__all__ = ["home", "production", "staging", "system"]
