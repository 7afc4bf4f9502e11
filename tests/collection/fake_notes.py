"""An application and a ConfigMap API that keep their data in files, for the tests of canaries. PYTEST_DONT_REWRITE"""

from __future__ import annotations

import json
import os
import shutil
import signal
from pathlib import Path
from types import SimpleNamespace

import pytest
from pytest_bdd import then, when

NOTES, CONFIG_MAPS = Path("notes"), Path("configmaps")


class ConfigMapApi:
    vantage = SimpleNamespace(name="the test")

    def __init__(self, folder):
        self.folder = folder

    def get(self, _what, path, **_options):
        file = self.folder / Path(path).name
        return json.loads(file.read_text()) if file.exists() else None

    def list(self, _what, _path, **_selectors):
        return [json.loads(file.read_text()) for file in self.folder.glob("*")]

    def request(self, method, path, *, body, **_options):
        file = self.folder / body["metadata"]["name"]
        if self.folder.with_name("read-only").exists():
            return SimpleNamespace(
                status=403, reason="Forbidden", data=b'{"message": "forbidden"}', headers={}
            )
        if method == "POST" and file.exists():
            return SimpleNamespace(status=409)
        if "dryRun" not in path:
            self.folder.mkdir(exist_ok=True)
            file.write_text(json.dumps(body))
        return SimpleNamespace(status=200)


@pytest.fixture
def api():
    return ConfigMapApi(CONFIG_MAPS)


@when("a note is stored")
def store_note(canary):
    assert not Path("full").exists(), "the disk is full"
    NOTES.mkdir(exist_ok=True)
    (NOTES / canary.values["unique"]).touch()
    if Path("kill").exists():
        os.kill(os.getpid(), signal.SIGKILL)


@then("the note exists")
def require_note(journey):
    assert (NOTES / journey.get_value("unique")).exists(), "there is no such note"


@then("the cluster is rebuilt")
def rebuild_cluster(provider):
    provider.destroy()
    for folder in (CONFIG_MAPS, *(() if Path("backup").exists() else (NOTES,))):
        shutil.rmtree(folder, ignore_errors=True)
    assert provider.build()
