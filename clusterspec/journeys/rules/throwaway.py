"""Steps shared by several features: the rules that are reported only on a throwaway cluster."""

from clusterspec.core.findings.rule import Rule

APPLICATION_NOT_SERVED = Rule(
    "ApplicationNotServed",
    summary="On a throwaway cluster, no request through the ingress reaches a selected application.",
    remediation="Compare the route's class, Service and port with the Service's selector and the container's port.",
)
MARKER_LOST = Rule(
    "MarkerLost",
    summary="After an upgrade on a throwaway cluster, no pod sees the marker file that was put into a volume.",
    remediation="Mount the same PVC and subPath as before, or copy the data to the new location. "
    "If the loss is intended, add the finding to `[[accepted]]`.",
)
DATA_ABANDONED = Rule(
    "DataAbandoned",
    summary="After an upgrade on a throwaway cluster, an application has created new files in place of those that it "
    "had open, which are still on its volume.",
    remediation="Point the new version at the existing data, or move the data. "
    "If it has migrated the data, add a canary that shows this.",
)
