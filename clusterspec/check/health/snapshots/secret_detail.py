"""The values of `--secrets`. Every run needs them, so this module imports nothing that reads a cluster."""

from typing import Literal

SecretDetail = Literal["none", "names", "referenced", "keys"]
"""How much to read from Secrets. Of a whole Secret, the keys are kept and the values are discarded.

"names" fetches only the names, and "keys" all Secrets. "referenced" fetches the names, and the Secrets that objects
refer to or whose values a quoted log may contain. "none" and "names" must be the user's own choice, because verdicts
then do without the keys.
"""
DECLINED: tuple[SecretDetail, ...] = ("none", "names")
