"""Repository checks of the provisioning layers.

No layer may depend on a later layer, and Flux must manage neither CoreDNS nor the CNI plugin.
"""

from pytest_bdd import scenarios

scenarios("decisions/repository/layers.feature")
