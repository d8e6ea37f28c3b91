"""The time that a running process has spent on the CPU, and how often it woke."""

import collections
import pathlib


def cpu_ns_by_thread(pid: int) -> collections.Counter[int]:
    threads = pathlib.Path(f"/proc/{pid}/task").iterdir()
    return collections.Counter({int(one.name): int((one / "schedstat").read_text().split()[0]) for one in threads})


def cpu_ns(pid: int) -> int:
    return cpu_ns_by_thread(pid).total()


def thread_count(pid: int) -> int:
    return len(list(pathlib.Path(f"/proc/{pid}/task").iterdir()))


def wakeups(pid: int) -> int:
    """How often its threads have gone to sleep of their own accord, and so been woken."""
    statuses = (one.read_text() for one in pathlib.Path(f"/proc/{pid}/task").glob("*/status"))
    return sum(int(status.partition("\nvoluntary_ctxt_switches:")[2].split()[0]) for status in statuses)
