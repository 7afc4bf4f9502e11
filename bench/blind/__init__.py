"""Public incidents that the suite was not written for: injected into a running lab, and scored."""
