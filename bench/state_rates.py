"""The rates at which bench_state.py measures replication.

Above the rate that a side can sustain, its latency is that of a queue that grows with the length of the run. So each
side's highest rate is found first, and latency is measured well below the lower one.
"""

import statistics
from typing import Any

from harness.process import Failure
from state_nodes import REVOKE_AFTER

Latencies = tuple[list[float], list[float]]  # of writes and of revocations, in ms
ATTEMPTS = 4
MOST_LAG = 0.02  # of a round's length


def highest_rates(bench: Any, fleets: dict[str, Any], count: int, rounds: int) -> dict[str, float]:
    """Writes a second. The first turn warms up."""
    turns = [{who: fleet.burst(size) for who, fleet in fleets.items()} for size in (count // 5, *[count] * rounds)]
    rates = {who: statistics.median(turn[who] for turn in turns[1:]) for who in fleets}
    bench.say("highest rates: " + ", ".join(f"{fleets[who].prefix} {rate:,.0f}/s" for who, rate in rates.items()))
    return rates


def sustained(
    bench: Any, fleets: dict[str, Any], highest: dict[str, float], seconds: float, rounds: int, revoke_every: int = 0
) -> tuple[int, dict[str, list[Latencies]]]:
    """A rate, and each side's rounds at it. When either side falls behind, both begin again at half the rate."""
    rate = int(min(highest.values()))
    for _ in range(ATTEMPTS):
        rate //= 2
        if revoke_every:  # each node has to write long enough to revoke something
            seconds = max(seconds, 2 * REVOKE_AFTER * len(fleets["kith"].nodes) / rate)
        found: dict[str, list[Latencies]] = {who: [] for who in fleets}
        for who in [*fleets] * rounds:
            created, revoked = fleets[who].spread(rate, seconds, revoke_every)
            # A writer that falls behind ends late. A reader that does makes most writes late.
            lag = max(fleets[who].overtime, statistics.median(created) / 1000)
            bench.say(f"{fleets[who].prefix} at {rate:,}/s: {1000 * lag:.1f} ms behind")
            if lag > MOST_LAG * seconds:
                break
            found[who].append((created, revoked))
        else:
            return rate, found
    raise Failure(f"{who} does not even keep up with {rate:,} writes a second")
