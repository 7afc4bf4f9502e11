"""A path type for files in the lab's Debian system, which cannot be opened on the host by mistake."""

from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True, slots=True, order=True)
class SystemPath:
    """An absolute path as the programs of the system see it; `system.file` returns where it is on this machine.

    Deliberately not an `os.PathLike`: opening the path would work only on hosts that happen to have the same file.
    """

    text: str

    def __post_init__(self) -> None:
        if not self.text.startswith("/"):
            msg = f"{self.text!r} is not an absolute path"
            raise ValueError(msg)

    def __str__(self) -> str:
        return self.text

    @property
    def name(self) -> str:
        """The last component of the path."""
        return self.text.rpartition("/")[2]

    def copy_in(self, root: Path) -> Path:
        """Return the corresponding path below a new root file system, such as an image's."""
        return root / self.text.lstrip("/")
