"""How pytest runs the specification: options, scenarios, verdicts and their record. `fixtures/` builds on it."""
