"""The time that a running process has spent on the CPU."""

import collections
import pathlib


def cpu_ns_by_thread(pid: int) -> collections.Counter[int]:
    threads = pathlib.Path(f"/proc/{pid}/task").iterdir()
    return collections.Counter({int(one.name): int((one / "schedstat").read_text().split()[0]) for one in threads})


def cpu_ns(pid: int) -> int:
    return cpu_ns_by_thread(pid).total()
