"""``python -m clusterspec.nightly``: `clusterspec nightly`, as systemd units, CronJobs and the image start it."""

import runpy
import sys

if __name__ == "__main__":
    sys.argv.insert(1, "nightly")
    runpy.run_module("clusterspec", run_name="__main__")
