"""The possible outcomes of a browser sign-in."""

from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class SignedIn:
    """The identity provider signed the user in. `asked` is false if it reused a session without a password prompt."""

    asked: bool

    def __str__(self) -> str:
        return "signed in with the password" if self.asked else "signed in without a password prompt"


@dataclass(frozen=True, slots=True)
class Refused:
    """The login was explicitly rejected.

    Attributes:
        by: Who rejected the login: "the identity provider", or the application.
        retry_after: The seconds until a rate limit allows another login; 0 for any other rejection.
        access_denied: Whether the user is known to lack access, as opposed to having a wrong password.

    """

    by: str
    message: str
    retry_after: float = 0.0
    access_denied: bool = False

    def __str__(self) -> str:
        return f"refused by {self.by}: {self.message!r}"


@dataclass(frozen=True, slots=True)
class Stuck:
    """The login stopped without succeeding or being rejected.

    `url` and `title` identify the last page, and `because` explains why the login could not continue.
    """

    url: str
    title: str
    because: str = field(default="", compare=False)

    def __str__(self) -> str:
        title = f" ({self.title!r})" if self.title else ""
        return f"stuck at {self.url}{title}: {self.because}"


@dataclass(frozen=True, slots=True)
class Greeted:
    """The application shows who is signed in. `email` is "" if the application does not show it."""

    username: str
    email: str = ""


@dataclass(frozen=True, slots=True)
class Landed:
    """A login to an application with a dedicated page driver succeeded.

    Attributes:
        asked: Whether the identity provider prompted for the password.
        seconds: The duration of the whole login.

    """

    username: str
    email: str
    administrator: bool
    asked: bool
    seconds: float = field(default=0.0, compare=False)

    def __str__(self) -> str:
        role = "an administrator" if self.administrator else "not an administrator"
        how = "with the password" if self.asked else "without a password prompt"
        return f"signed in as {self.username!r}, {role}, {how}, after {self.seconds:.1f} s"


@dataclass(frozen=True, slots=True)
class Arrived:
    """A login to an arbitrary website succeeded. `url` is the final page, without its query string."""

    url: str
    title: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"signed in, at {self.url} ({self.title!r})"


@dataclass(frozen=True, slots=True)
class NeedsPerson:
    """The login cannot be automated, because the provider requires more than a username and password.

    `wants` describes the extra input, such as "a passkey". `after_password` means that the password was already
    sent.
    """

    url: str
    wants: str
    after_password: bool = False

    def __str__(self) -> str:
        when = "after the password" if self.after_password else "before the password prompt"
        return f"{self.url} asks for {self.wants} {when}"
