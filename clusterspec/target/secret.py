"""A secret value that is never printed by accident, and a filter for text that may contain one.

Each new secret is announced to the listeners in the `sent` module, so that reports can redact its value.
"""

import contextlib
import hashlib
import hmac
import weakref
from collections.abc import Generator
from typing import NoReturn

from clusterspec.probes import sent

_instances: list[weakref.ref[Secret]] = []


class Secret:
    """A named secret. Its text forms contain its name and a fingerprint, never its value.

    The fingerprint (four bytes) only shows whether two runs had the same secret.
    """

    __slots__ = ("__value", "__weakref__", "name")

    def __init__(self, name: str, value: str) -> None:
        self.name = name
        self.__value = value
        _instances.append(weakref.ref(self, _instances.remove))
        sent.announce_secret(name, value)

    @property
    def fingerprint(self) -> str:
        """Eight hexadecimal digits that change when the value changes."""
        return hashlib.blake2s(self.__value.encode(), digest_size=4, person=b"secret").hexdigest()

    def reveal(self) -> str:
        """The value. Pass it directly to a client, and do not store it."""
        return self.__value

    def __repr__(self) -> str:
        return f"Secret({self.name}, {self.fingerprint})"

    __str__ = __repr__

    def __format__(self, _spec: str) -> str:
        return repr(self)

    def __eq__(self, other: object) -> bool:
        if not isinstance(other, Secret):
            return NotImplemented
        return self.name == other.name and hmac.compare_digest(self.__value.encode(), other.__value.encode())

    def __hash__(self) -> int:
        return hash((self.name, self.fingerprint))

    def __reduce__(self) -> NoReturn:
        # Pickling would write the value in plain text to a worker's message or to a saved run.
        raise TypeError(f"{self!r} cannot be pickled")


@contextlib.contextmanager
def notify_of_secrets(listener: sent.Listener) -> Generator[None]:
    """Call `listener(name, value)` for every existing secret, and for each new one while the block runs.

    The listener also receives every credential that this process sends.
    """
    for secret in [candidate for reference in list(_instances) if (candidate := reference()) is not None]:
        listener(secret.name, secret.reveal())
    sent.LISTENERS.append(listener)
    try:
        yield
    finally:
        sent.LISTENERS.remove(listener)
