"""Read the Ready condition of cert-manager and Flux objects."""

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping


def unready_reason(item: JsonObject | None) -> str:
    """Return why an object is not ready; empty if it is."""
    if item is None:
        return "does not exist"
    generation = get_mapping(item, "metadata").get("generation")
    for condition in get_list(item, "status", "conditions"):
        # A condition of an earlier generation does not apply to the current specification.
        if condition.get("type") == "Ready" and condition.get("observedGeneration") == generation:
            ready = condition.get("status") == "True"
            return "" if ready else f"{condition.get('reason')}: {condition.get('message')}"
    return "not reconciled yet"
