"""Steps for roadmap features that are not built yet."""
