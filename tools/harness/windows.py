"""Limits, budgets and prices change with the real clock, at the end of a minute, an hour or a day."""

import time

from .process import wait_until


def wait_for_room_in_window(window_seconds: int, needed_seconds: float) -> None:
    """Waits for the next window if this one ends too soon. Weeks and months end with a day."""
    wait_until(lambda: -time.time() % window_seconds > needed_seconds, needed_seconds + 5, "the next window", every=0.5)
