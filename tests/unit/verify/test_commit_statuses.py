"""Where the status of a commit goes. `tests/products/nightly/test_nightly_issues.py` sets it on a real Gitea."""

import pytest

from clusterspec.cli.workflows.commit_statuses import TOKEN_VARIABLE, Forge
from clusterspec.target.inventory.problem import UserError

TOKEN = {TOKEN_VARIABLE: "canary\n"}
JOB = {"GITHUB_REPOSITORY": "ops/cluster", "GITHUB_RUN_ID": "9001", "GITHUB_RUN_NUMBER": "7", **TOKEN}
GITHUB = {**JOB, "GITHUB_SERVER_URL": "https://github.com", "GITHUB_API_URL": "https://api.github.com"}
FORGEJO = {
    **JOB,
    "GITHUB_SERVER_URL": "https://example.org/git",
    "GITHUB_API_URL": "https://example.org/git/api/v1",
}


@pytest.mark.parametrize(
    ("address", "environment", "api", "link"),
    [
        ("", GITHUB, "https://api.github.com", "https://github.com/ops/cluster/actions/runs/9001"),
        ("", FORGEJO, "https://example.org/git/api/v1", "https://example.org/git/ops/cluster/actions/runs/7"),
        ("https://github.com/ops/cluster.git", TOKEN, "https://api.github.com", ""),
        ("https://api.github.com/repos/ops/cluster", TOKEN, "https://api.github.com", ""),
        ("https://ghe.example.org/api/v3/repos/ops/cluster", TOKEN, "https://ghe.example.org/api/v3", ""),
        ("https://shop.ghe.com/ops/cluster", TOKEN, "https://api.shop.ghe.com", ""),
        ("https://git.example.org:3000/ops/cluster/", GITHUB, "https://git.example.org:3000/api/v1", ""),
    ],
)
def test_forge_api_url_is_derived_from_the_repository_url_or_workflow(address, environment, api, link):
    forge = Forge.from_url(address, environment)
    assert (forge.api, forge.repository, forge.link, forge.token.reveal()) == (
        api,
        "ops/cluster",
        link,
        "canary",
    )


@pytest.mark.parametrize(
    ("address", "environment", "words"),
    [
        ("", TOKEN, "no workflow names the repository"),
        ("https://git.example.org/ops/cluster", {}, f"needs a token in \\${TOKEN_VARIABLE}"),
        ("https://ops:canary@git.example.org/ops/cluster", TOKEN, "contains credentials"),
        ("git@git.example.org:ops/cluster.git", TOKEN, "is not a repository URL"),
        ("https://git.example.org/cluster", TOKEN, "is not a repository URL"),
        ("https://[git/ops/cluster", TOKEN, "is not a repository URL"),
    ],
)
def test_a_bad_address_is_refused_without_being_quoted(address, environment, words):
    with pytest.raises(UserError, match=words) as raised:
        Forge.from_url(address, environment)
    assert "canary" not in str(raised.value)
