"""What all subcommands share: spellings, suggestions, exit statuses, JSON, completion."""

import json
from pathlib import Path

import pytest

from clusterspec.cli import COMMANDS, main, parser, parsing
from clusterspec.cli.output import Failure, Status, run_handler
from clusterspec.core import paths
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.inventory.problem import Refusal, UserError


def leaves(below=None):
    below = below or parser()
    if not below.subcommands:
        return [below]
    return [leaf for each in dict.fromkeys(below.subcommands.values()) for leaf in leaves(each)]


@pytest.mark.parametrize(
    "words",
    [
        "faults revert --inventory ~/a.toml",
        "faults revert --inventory=~/a.toml",
        "faults --inventory ~/a.toml mend",
        "--inventory=~/a.toml faults revert",
        "run dns --inventory ~/a.toml nodes",
        "report --inventory ~/a.toml pin",
        "lab --inventory ~/a.toml shell vps ls -l",
    ],
)
def test_path_option_works_in_both_forms_at_any_position_and_expands_tilde(words, monkeypatch):
    monkeypatch.setenv("HOME", "/home/ann")
    assert parser().read(words.split()).inventory == Path("/home/ann/a.toml")


def test_every_command_supports_json_and_spells_shared_options_the_same_way():
    for leaf in leaves():
        options = leaf._option_string_actions
        assert options["--output"].choices == ("text", "json"), leaf.prog
        shown = {name for name, each in options.items() if each.help != "==SUPPRESS=="}
        assert not shown & {"--out", "--config", "--kube-context"}, leaf.prog
        assert all(each.type is not Path for each in leaf._actions), f"{leaf.prog} does not expand ~"


@pytest.mark.parametrize("module", COMMANDS)
def test_help_is_the_same_whether_one_command_or_all_commands_are_loaded(module, capsys):
    word = module.lstrip("_").replace("_", "-")
    assert main([word, "--help"]) == 0
    alone = capsys.readouterr().out
    with pytest.raises(SystemExit):
        parser().read([word, "--help"])
    assert alone == capsys.readouterr().out


def test_arguments_for_another_program_are_passed_through_unchanged():
    words = ["kubectl", "get", "--output", "json", "--context=x"]
    given = parser().read(["lab", "shell", "workstation", *words])
    assert (given.words, given.output) == (words, "text")
    assert parser().read(["run", "dns", "--", "-x", "--lf"]).passed == ["-x", "--lf"]


@pytest.mark.parametrize(
    ("words", "said"),
    [
        ("reporx", "there is no command reporx; did you mean report?"),
        ("report compaer", "did you mean compare?"),
        ("run --invntory x", "there is no option --invntory; did you mean --inventory?"),
        ("run --inv x", "did you mean --inventory?"),
        ("run --profile smok", "did you mean smoke?"),
        ("run --lf", "put pytest options after --"),
        ("run --inventory=", "the path is empty"),
        ("run --inventory=~nobody-has-it/x", "there is no home folder for ~nobody-has-it"),
        ("faults list extra", "extra is one argument too many"),
        ("--verison", "did you mean --version?"),
        ("run", "clusterspec init"),
        ("report", "no run is saved in"),
        ("explain axfr-complet", "did you mean axfr-complete"),
    ],
)
def test_usage_error_is_reported_with_a_suggestion_in_text_and_json(
    words, said, capsys, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    assert main(words.split()) == Status.USAGE
    assert said in capsys.readouterr().err
    assert main(["--output", "json", *words.split()]) == Status.USAGE
    answer = json.loads(capsys.readouterr().out)
    assert (said in answer["error"], answer["exit_status"]) == (True, 4)
    assert list(tmp_path.iterdir()) == []


def unreachable():
    problem = UserError("it does not answer", "")
    problem.__cause__ = CannotObserve("the API", "here", "refused")
    return problem


@pytest.mark.parametrize(
    ("error", "status"),
    [
        (AssertionError("it never happened"), 1),
        (CannotObserve("the API", "here", "refused"), 2),
        (unreachable(), 2),
        (Refusal("no consent", "give it"), 3),
        (UserError("a wrong file", "correct it"), 4),
        (PermissionError(13, "Permission denied", "/x"), 4),
        (ImportError(name="apprise"), 4),
        (Failure("red", Status.RED), 1),
        (KeyboardInterrupt(), 130),
    ],
)
def test_each_error_type_maps_to_its_exit_status(error, status):
    def fails(_given):
        raise error

    given = parser().read(["faults", "list"])
    assert run_handler(fails, given) == status


def test_unexpected_exception_propagates_with_its_traceback():
    with pytest.raises(ZeroDivisionError):
        run_handler(lambda _: 1 // 0, parser().read(["faults", "list"]))


def test_version_option_prints_the_version(capsys):
    assert main(["--version"]) == 0
    assert capsys.readouterr().out == f"clusterspec {paths.version()}\n"


def test_no_suggestion_is_made_without_a_similar_word():
    assert parsing.suggest_similar("zzz", ["run", "report"]) == ""
