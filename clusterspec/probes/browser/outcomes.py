"""The possible outcomes of a browser sign-in."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class SignedIn:
    """The identity provider signed the user in. asked: it prompted for the password instead of using a session."""

    asked: bool

    def __str__(self) -> str:
        return "signed in with the password" if self.asked else "signed in without being asked"


@dataclass(frozen=True, slots=True)
class Refused:
    """A refusal. by: "the identity provider", or the application; message: its error.

    retry_after: the seconds until a rate limit admits another login; 0 for any other refusal.
    """

    by: str
    message: str
    retry_after: float = 0.0

    def __str__(self) -> str:
        return f"refused by {self.by}: {self.message!r}"


@dataclass(frozen=True, slots=True)
class Stuck:
    """The login stopped without a refusal: at which page, with which title, and why."""

    url: str
    title: str
    because: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"stuck at {self.url} ({self.title!r}): {self.because}"


@dataclass(frozen=True, slots=True)
class Greeted:
    """The application shows the signed-in user. email: "" where it does not show it."""

    username: str
    email: str = ""


@dataclass(frozen=True, slots=True)
class Landed:
    """The user is signed in. asked: the identity provider asked for the password; seconds: of the whole login."""

    username: str
    email: str
    administrator: bool
    asked: bool
    seconds: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        role = "an administrator" if self.administrator else "not an administrator"
        how = "with the password" if self.asked else "without a request for the password"
        return f"signed in as {self.username!r}, {role}, {how}, after {self.seconds:.1f} s"


@dataclass(frozen=True, slots=True)
class Arrived:
    """A website shows a page to the signed-in user. url: without its query."""

    url: str
    title: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"signed in, at {self.url} ({self.title!r})"


@dataclass(frozen=True, slots=True)
class NeedsPerson:
    """The provider requires more than a username and password. wants: for example "a passkey"."""

    url: str
    wants: str
    after_password: bool = False

    def __str__(self) -> str:
        when = "after the password" if self.after_password else "before it takes any password"
        return f"{self.url} asks for {self.wants} {when}"
