"""The errors of the commands that run in a workspace."""

import pytest

from clusterspec.bootstrap.throwaway.workspace import Workspace
from clusterspec.target.inventory.problem import UserError

TOKEN = "mAple-ab12cd34ef56"


@pytest.mark.parametrize(
    ("name", "value", "secret"),
    [("CLOUD_TOKEN", TOKEN, TOKEN), ("PIN", "4711", "4711"), ("DOCKER_HOST", f"tcp://a:{TOKEN}@b", TOKEN)],
)
def test_error_of_a_command_does_not_repeat_a_variable(name, value, secret, tmp_path):
    with pytest.raises(UserError) as error:
        Workspace(tmp_path).run(
            ["/bin/sh", "-c", f"echo rejected: ${name} in $HOME; exit 1"], {name: value, "HOME": "/h"}, 60
        )
    assert secret not in str(error.value)
    assert "rejected: " in str(error.value)
    assert str(error.value).endswith(" in /h")
