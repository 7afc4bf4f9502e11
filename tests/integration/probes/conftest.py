from tests.unit.probes.conftest import api, here, recording, talking, web

__all__ = ["api", "here", "recording", "talking", "web"]
