"""What earlier releases offered in `health`, and living code does not need."""

from __future__ import annotations

CERTIFICATE = "its certificate"
SUPPLIERS = frozenset({"its issuerRef", "its secretStoreRef", "its storeRef"})
