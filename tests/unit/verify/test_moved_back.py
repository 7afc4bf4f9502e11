"""The advice for a data location that a change has restored."""

from tests.integration.verify.workstation import Workstation
from tests.unit.verify.changes.objects import container, write
from tests.unit.verify.test_coverage import make_site


def test_restoring_a_data_location_does_not_advise_another_revert(tmp_path):
    site, workstation = make_site(), Workstation(tmp_path)
    workstation.check(site)

    def move_data(path):
        container(write(site.item("Deployment")))["volumeMounts"][0]["mountPath"] = path
        causes = (entry.cause for entry in workstation.verify(site).warnings)
        return next(cause.remediation for cause in causes if cause.reason == "DataLocationChanged")

    assert "revert the change" in move_data("/elsewhere")
    assert move_data("/d").startswith("This restores an earlier location.")
