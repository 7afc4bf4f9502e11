"""Derives the names of a schedule's Kubernetes objects."""

from clusterspec.nightly.install.plan import InstallPlan


def get_object_name(plan: InstallPlan, nightly_name: str) -> str:
    """Append the schedule's name, if any, to the name that the object has for the nightly run."""
    return f"{nightly_name}-{plan.schedule}" if plan.schedule else nightly_name
