"""Programs that stand for a harmful component that cannot be installed here."""
