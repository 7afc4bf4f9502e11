"""Settings for the project's own tests."""

import os
import signal

from hypothesis import HealthCheck, settings

pytest_plugins = ["pytester"]

# Debian leaves these out for users other than root; pdns_server and sysctl are there.
os.environ["PATH"] += f"{os.pathsep}/usr/sbin{os.pathsep}/sbin"

# A shell without job control starts its background commands with SIGINT ignored, and so would be every child.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

# The duration of an example depends on the load of the machine.
settings.register_profile("unhurried", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("unhurried")
