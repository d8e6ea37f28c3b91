"""Divides a long check among several parts of the rotation."""

import re
import zlib


class Share:
    """The Kth of N shares. It goes by a hash, so that a name stays in its share when others come and go."""

    def __init__(self, text: str) -> None:
        numbers = re.fullmatch(r"([1-9]\d*)/([1-9]\d*)", text)
        if not numbers or int(numbers[1]) > int(numbers[2]):
            raise ValueError(f"{text} is not K/N with K from 1 to N")
        self._index, self._count = int(numbers[1]) - 1, int(numbers[2])

    def has(self, name: str) -> bool:
        return zlib.crc32(name.encode()) % self._count == self._index
