"""Which room a file of process tests belongs to: by its name, or by a line of tests/rooms.txt."""

import pathlib


def is_of_room(file: pathlib.Path, room: str, tests: pathlib.Path) -> bool:
    rows = [line.split() for line in (tests / "rooms.txt").read_text().splitlines()]
    listed = {f"test_{name}" for row in rows if row[:1] == [room] for name in row[1:]}
    return file.stem in listed or f"{file.stem}_".startswith(f"test_{room}_")
