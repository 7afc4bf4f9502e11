"""Defines `Ref`, a reference to an object by kind, namespace and name, as used in reported problems."""

import re
import shlex
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Any, Self

from yaml.representer import SafeRepresenter
lazy from pydantic_core import core_schema

_NAMESPACED = re.compile(r"([^\s/]+)/(.+)")  # shop/wiki


def build_string_schema(kind: type, read: Callable[[str], object]) -> Any:
    """Return the pydantic schema for a `str` subclass that is serialized as a plain string."""
    from_text = core_schema.no_info_after_validator_function(read, core_schema.str_schema())
    return core_schema.json_or_python_schema(
        from_text, core_schema.union_schema([core_schema.is_instance_schema(kind), from_text])
    )


def register_yaml_string(string_type: type) -> None:
    """Make PyYAML write a subclass of `str` as a plain string. Its safe dumpers reject subclasses otherwise."""

    def represent(dumper: Any, value: object) -> Any:
        return dumper.represent_data(str(value))

    # Each customized dumper has its own copy of `yaml_representers`, so visit all subclasses.
    pending: list[Any] = [SafeRepresenter]
    while pending:
        representer = pending.pop()
        representer.yaml_representers.setdefault(string_type, represent)
        pending += representer.__subclasses__()


@dataclass(frozen=True, slots=True, order=True, init=False, repr=False)
class Ref(str):  # noqa: SLOT000 - dataclass makes them
    """An object, in Kubernetes or elsewhere. As a string it is "Deployment shop/wiki" or "Node worker-1".

    Because a Ref is a string, it can be printed and matched against users' patterns. Code should use its fields.

    Attributes:
        kind: the kind, such as "Deployment". The API group is appended if a better-known kind has that name:
            "Node.longhorn.io". Hostnames and IP addresses have the kind "Host".
        namespace: the object's namespace; "" for a cluster-scoped or external object.
        name: the object's name; "" if only one object of the kind exists, such as "Alertmanager".

    """

    kind: str
    namespace: str
    name: str

    def __new__(cls, kind: str, namespace: str, name: str) -> Self:
        """Make the string from the fields."""
        qualified_name = f"{namespace}/{name}" if namespace else name
        ref = str.__new__(cls, f"{kind} {qualified_name}" if qualified_name else kind)
        object.__setattr__(ref, "kind", kind)
        object.__setattr__(ref, "namespace", namespace)
        object.__setattr__(ref, "name", name)
        return ref

    __eq__ = str.__eq__
    __hash__ = str.__hash__

    def __reduce__(self) -> tuple[type[Self], tuple[str, str, str]]:
        return type(self), (self.kind, self.namespace, self.name)

    @classmethod
    def __get_pydantic_core_schema__(cls, _source: object, _handler: object) -> Any:
        return build_string_schema(cls, cls.read)

    @classmethod
    def read(cls, text: str) -> Ref:
        """Parse a reference from a stored file or a user's program. Any text is accepted."""
        kind, _, qualified_name = text.partition(" ")
        namespaced = _NAMESPACED.fullmatch(qualified_name)
        return cls(kind, namespaced[1], namespaced[2]) if namespaced else cls(kind, "", qualified_name)

    @classmethod
    def parse(cls, text: str) -> Ref:
        """Parse a reference that a user typed. Raises ValueError unless it has a kind and a name."""
        ref = cls.read(" ".join(text.split()))
        if not ref.name or (not ref.namespace and "/" in (ref.name[0], ref.name[-1])):
            raise ValueError(
                f'{text!r} is not an object reference like "Deployment shop/wiki" or "Node worker-1"'
            )
        return ref

    def is_among(self, patterns: Iterable[str]) -> bool:
        """Return whether the reference matches any of the glob patterns, such as "Deployment shop/*"."""
        return any(fnmatchcase(self, pattern) for pattern in patterns)

    def kubectl(self, verb: str, *options: str) -> str:
        """Build a shell-quoted command for the object, such as "kubectl -n shop describe deployment/wiki"."""
        namespace = ("-n", self.namespace) if self.namespace else ()
        return shlex.join(
            ("kubectl", *namespace, *verb.split(), f"{self.kind.lower()}/{self.name}", *options)
        )


register_yaml_string(Ref)
