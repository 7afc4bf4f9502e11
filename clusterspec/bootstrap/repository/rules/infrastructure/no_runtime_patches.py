"""Repository rule: Talos configuration is not patched at run time."""

from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import machines
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository

SATISFIES = "the same settings in the initial machine configuration"


def check(repo: Repository) -> Iterator[Violation]:
    """Report patches that Terraform or a script applies to running machines."""
    for block in repo.blocks:
        if block.kind == "resource" and block.labels[:1] == ("talos_machine_configuration_apply",):
            patches = block.body.get("config_patches")
            if patches not in (None, "", []):
                yield Violation(
                    block.at("config_patches"), str(block), "it applies config_patches", SATISFIES
                )
    for script in repo.scripts:
        for command in script.commands:
            if command.name == "talosctl" and "patch" in command.words:
                subcommand = " ".join(command.words[command.words.index("patch") :][:2])
                message = f"it runs talosctl {subcommand}"
                yield Violation(command.place, f"script {script.place.file}", message, SATISFIES)


DECISION = Decision(
    slug="no-runtime-patches",
    optional=True,
    signs=r"talos",
    incident="talos-mount-race",
    reads=("hcl", "shell"),
    applies=machines.why_not_applicable,
    check=check,
)
