"""Names the Kubernetes objects that each schedule has for itself."""

from __future__ import annotations

from clusterspec.nightly.install.plan import InstallPlan


def get_object_name(plan: InstallPlan, nightly_name: str) -> str:
    """Return the name of the object that the nightly run calls `nightly_name`."""
    return f"{nightly_name}-{plan.schedule}" if plan.schedule else nightly_name
