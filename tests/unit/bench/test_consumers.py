"""The records of the kernel's process accounting."""

import struct

from bench import consumers
from bench.consumers import Process


def record(pid, user, system, name):
    """As `struct acct_v3` of acct(5)."""
    return struct.pack("BBHIIIIIIf8H16s", 0, 3, 0, 0, 0, 0, pid, 1, 0, 0.0, user, system, *[7] * 6, name)


def test_accounting_times_are_decoded_with_a_base_8_exponent():
    accounting = record(41, 150, 50, b"curl") + record(42, (2 << 13) | 1000, 0, b"kube-apiserver")
    assert list(consumers.parse_accounting(accounting)) == [(41, "curl", 2.0), (42, "kube-apiserver", 640.0)]


def test_cpu_time_is_the_larger_of_sampled_and_accounted_time_minus_the_baseline():
    seen = [Process(1, "kubelet", 9.0), Process(2, "chromium", 3.0), Process(3, "etcd", 7.0)]
    accounted = [Process(1, "kubelet", 5.0), Process(2, "Compositor", 4.0), Process(1, "sh", 0.5)]
    used = consumers.by_program({3: 6.0}, seen, accounted)
    assert used == {"kubelet": 900, "chromium": 400, "sh": 50, "etcd": 100}
