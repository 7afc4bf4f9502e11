"""Options are read from scripts as a shell reads them."""

from clusterspec.probes.scripts import parse_script_options

SCRIPT = """\
# --name comment
gitea admin auth add-oauth --name "identity" --skip-local-2fa \\
  --scopes email --scopes=profile
it's a line of a heredoc --name lost
"""


def test_script_options_with_values_are_parsed_and_flags_are_skipped() -> None:
    assert list(parse_script_options(SCRIPT)) == [
        ("--name", "identity"),
        ("--scopes", "email"),
        ("--scopes", "profile"),
    ]
