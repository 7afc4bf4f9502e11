"""Validates the inventory's `[rebuild]` section, which says how to destroy and recreate a cluster."""

from collections import Counter
from collections.abc import Iterator

from clusterspec.target.inventory.cluster import Cluster
from clusterspec.target.inventory.mistake import Check, Mistake
from clusterspec.target.inventory.rebuild import Rebuild, RebuildLayer


def _check_rebuild(cluster: Cluster, rebuild: Rebuild | None) -> Iterator[Mistake]:
    if rebuild is None:
        return
    if cluster.provider == "lab":
        yield Mistake("rebuild", "a table", "nothing: the lab is built by the suite")
    elif cluster.identity is None and rebuild.destroy is not None:  # empty layers need none, and get one
        yield Mistake("cluster.identity", "nothing", "the UID of the one cluster that [rebuild] destroys")
    elif cluster.kubeconfig is None and cluster.context is None:
        yield Mistake("cluster.context", "nothing", "a context: [rebuild] never uses the default kubeconfig")
    if rebuild.destroy is not None:
        # These safeguards cannot be enforced for a custom command, so accepting them would mislead the user.
        for key in (key for key in ("layers", "protected", "machines") if getattr(rebuild, key)):
            yield Mistake(
                f"rebuild.{key}", "a value", "nothing: `destroy` has no Terraform plan to check it against"
            )
    elif not rebuild.layers:
        yield Mistake("rebuild", "neither `layers` nor `destroy`", "one of them")
    else:
        yield from _check_layers(rebuild)


def _check_layers(rebuild: Rebuild) -> Iterator[Mistake]:
    for key in (key for key in ("states", "outside") if getattr(rebuild, key) is not None):
        yield Mistake(
            f"rebuild.{key}", "a value", "nothing: this key applies only together with rebuild.destroy"
        )
    for lifecycle, layers in (("persistent", rebuild.persistent), ("ephemeral", rebuild.ephemeral)):
        if not layers:
            yield Mistake("rebuild.layers", f"no {lifecycle} layer", "at least one")
    for name, count in Counter(layer.name for layer in rebuild.layers).items():
        if count > 1:
            yield Mistake("rebuild.layers", f'"{name}" {count} times', "a unique name for each layer")
    for layer in rebuild.layers:
        yield from _check_layer(layer)


def _check_commands(rebuild: Rebuild | None) -> Iterator[Mistake]:
    if rebuild is None:
        return
    commands = {
        "procedure": rebuild.procedure,
        **({} if rebuild.destroy is None else {"destroy": rebuild.destroy}),
        **{f"residue.{name}": command for name, command in rebuild.residue.items()},
        **{f"sentinels.{name}.read": each.read for name, each in rebuild.sentinels.items()},
    }
    for key in (key for key, command in commands.items() if not command):
        yield Mistake(f"rebuild.{key}", "an empty list", "a command and its arguments")
    if rebuild.destroy and rebuild.destroy == rebuild.procedure:
        yield Mistake(
            "rebuild.procedure", "the command of `destroy`", "a command that only builds the cluster"
        )
    for name, test_data in rebuild.sentinels.items():
        if not any("{value}" in word for word in test_data.plant):
            allowed = "a command with {value} in one of its arguments"
            yield Mistake(f"rebuild.sentinels.{name}.plant", "a command without the placeholder", allowed)


def _check_layer(layer: RebuildLayer) -> Iterator[Mistake]:
    key_prefix = f"rebuild.layers[{layer.name}]"
    for key in ("deletes", "most", "volatile", "forgets", "refresh"):
        is_set = bool(getattr(layer, key))
        if is_set and layer.lifecycle == "persistent":
            yield Mistake(f"{key_prefix}.{key}", "a value", "nothing: a persistent layer is only read")
        if not is_set and layer.lifecycle == "ephemeral" and key in {"deletes", "most"}:
            yield Mistake(f"{key_prefix}.{key}", "nothing", "a limit, which an ephemeral layer needs")


CHECKS = (
    Check(_check_rebuild, ("cluster", "rebuild"), whole=("rebuild",)),
    Check(_check_commands, ("rebuild",)),
)
