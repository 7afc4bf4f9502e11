"""The facts from which a login chooses its actions and its verdict. They can be recorded and replayed."""

from dataclasses import dataclass, field

from clusterspec.probes.browser.content import Content
from clusterspec.probes.browser.screens import Screen


@dataclass(frozen=True, slots=True)
class Observation:
    """One poll of a browser window. `Window` and `Traffic` describe the fields that have the same names there.

    Attributes:
        screen: The page, or None if it was not read or was replaced while it was read.
        content: The page's main content and error messages. It is not read for a password form before any input.
        texts: The success, refusal and denial texts of the request that the page shows.

    """

    screen: Screen | None = None
    content: Content = field(default_factory=Content)
    texts: tuple[str, ...] = ()
    visited: tuple[str, ...] = field(default=(), repr=False)
    status: int = 0
    failure: str = ""
    challenge_url: str = field(default="", repr=False)
    rejection: str = ""
    credential_rejection: str = ""
    has_sent: bool = False
    is_submission: bool = False
    is_navigating: bool = False
    is_loading: bool = False
    is_changing: bool = False
    is_awaiting_content: bool = False
