"""Defines `UserError` outside `inventory`, so that a command without an inventory need not import its models."""


class UserError(Exception):
    """An error that the user can correct; it is printed without a traceback.

    `says` is the error message, and `change` is advice on how to correct the error, or "". Neither contains a
    secret.
    """

    def __init__(self, says: str, change: str) -> None:
        super().__init__(says, change)
        self.says = says
        self.change = change

    def __str__(self) -> str:
        return f"{self.says}\n  to do: {self.change}" if self.change else self.says
