"""git must not stream the large push: some versions of libcurl deadlock at the end of the stream."""

from pathlib import Path
from unittest.mock import Mock

import pytest

from clusterspec.probes.vantage import Completed, LocalVantage
from clusterspec.target.resources.repositories import Repository
from clusterspec.target.secret import Secret


def test_git_post_buffer_is_set_larger_than_the_push(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run = Mock(return_value=Completed((), 0, "", ""))
    monkeypatch.setattr(LocalVantage, "run", run)
    token = Secret("gitea-token", "token-of-the-large-push")
    Repository("http://git.example/a.git", token, LocalVantage("here"), None, tmp_path).push(2)
    (command,) = (call.args[0] for call in run.call_args_list if "push" in call.args[0])
    assert "http.postBuffer=3m" in command[: command.index("push")]
