"""What all subcommands share: spellings, suggestions, exit statuses, JSON, completion."""

import json
from pathlib import Path

import pytest

from clusterspec import paths
from clusterspec.cli import COMMANDS, main, parser, parsing
from clusterspec.cli.output import Failure, Status, run_handler
from clusterspec.compat.entries import formerly
from clusterspec.inventory.problem import Refusal, UserError
from clusterspec.probes.outcomes import CannotObserve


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
def test_a_path_has_both_forms_any_place_and_a_home(words, monkeypatch):
    monkeypatch.setenv("HOME", "/home/ann")
    assert parser().read(words.split()).inventory == Path("/home/ann/a.toml")


def test_every_command_answers_in_json_and_has_no_other_spelling_of_a_shared_option():
    for leaf in leaves():
        options = leaf._option_string_actions
        assert options["--output"].choices == ("text", "json"), leaf.prog
        shown = {name for name, each in options.items() if each.help != "==SUPPRESS=="}
        assert not shown & {"--out", "--config", "--kube-context"}, leaf.prog
        assert all(each.type is not Path for each in leaf._actions), f"{leaf.prog} does not expand ~"


@pytest.mark.parametrize("module", COMMANDS)
def test_a_command_that_is_declared_alone_has_the_same_help(module, capsys):
    word = module.lstrip("_").replace("_", "-")
    assert main([word, "--help"]) == 0
    alone = capsys.readouterr().out
    with pytest.raises(SystemExit):
        parser().read([word, "--help"])
    assert alone == capsys.readouterr().out


def test_the_words_of_another_program_are_kept_as_they_are():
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
def test_a_mistake_is_named_with_what_was_meant(words, said, capsys, tmp_path, monkeypatch):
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
    ("error", "status", "former"),
    [
        (AssertionError("it never happened"), 1, 1),
        (CannotObserve("the API", "here", "refused"), 2, 1),
        (unreachable(), 2, 1),
        (Refusal("no consent", "give it"), 3, 1),
        (UserError("a wrong file", "correct it"), 4, 1),
        (PermissionError(13, "Permission denied", "/x"), 4, 1),
        (ImportError(name="apprise"), 4, 1),
        (Failure("red", Status.RED), 1, 1),
        (KeyboardInterrupt(), 130, 130),
    ],
)
def test_each_kind_of_error_has_one_status(error, status, former):
    def fails(_given):
        raise error

    given = parser().read(["faults", "list"])
    assert (run_handler(fails, given), formerly(fails, given)) == (status, former)


def test_a_defect_keeps_its_traceback():
    with pytest.raises(ZeroDivisionError):
        run_handler(lambda _: 1 // 0, parser().read(["faults", "list"]))


def test_the_version(capsys):
    assert main(["--version"]) == 0
    assert capsys.readouterr().out == f"clusterspec {paths.version()}\n"


def test_nothing_is_suggested_for_what_is_like_nothing():
    assert parsing.suggest_similar("zzz", ["run", "report"]) == ""
