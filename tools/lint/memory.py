"""Remembers a clean result in the user's cache, with the hash of every file that was read. It holds in any clone."""

import functools
import hashlib
import json
import os
import pathlib
import tempfile
from typing import Iterable

from harness.peers import cache_folder


def digest(value: object) -> str:
    return hashlib.sha256(json.dumps(value).encode()).hexdigest()


@functools.cache
def file_hash(path: str) -> str:
    return hashlib.sha256(pathlib.Path(path).read_bytes()).hexdigest() if os.path.isfile(path) else ""


def text_record(setup: object, name: str) -> pathlib.Path:
    """Returns the file that exists once this text of the source has passed."""
    return cache_folder("clean-texts") / digest([setup, name, file_hash(name)])


class Memory:
    """Holds the clean results of one tool for one batch of files. `setup` is whatever else decides the result."""

    def __init__(self, tool: str, setup: object, batch: list[str], flags: list[str]) -> None:
        self._folder = cache_folder(tool) / digest([setup, batch, [flag.replace(os.getcwd(), "") for flag in flags]])
        for name in batch:
            file_hash(name)  # now, so that what is edited during the check does not count as checked

    def has_passed(self) -> bool:
        records = (json.loads(path.read_text()) for path in self._folder.glob("*.json"))
        return any(all(file_hash(name) == hashes[name] for name in hashes) for hashes in records)

    def keep(self, read: Iterable[str]) -> None:
        hashes = {name: file_hash(name) for name in sorted(read)}
        self._folder.mkdir(exist_ok=True)
        with tempfile.NamedTemporaryFile("w", dir=self._folder, delete=False) as file:
            json.dump(hashes, file)
        os.replace(file.name, self._folder / f"{digest(hashes)}.json")
