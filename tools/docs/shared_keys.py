"""Finds what the program's table of keys repeats, so that the reference shows it once.

A shared block is the keys below a key, where the very same rows stand below another key too. A common key is one that
several types of a typed list have with the very same rows. Nothing is listed by hand, so keys that come to differ are
simply shown in each place again.
"""

import collections
import re
from typing import Iterator, NamedTuple

from . import pages

# A reader has to follow a link for each block, which fewer words do not justify.
MIN_BLOCK_WORDS = 30


class Key(NamedTuple):
    name: str  # what follows the parent's path, such as "[].methods". Without a parent, the whole path
    cells: str  # the rest of its row
    children: tuple["Key", ...]


Block = tuple[Key, ...]


def tree(rows: list[str]) -> list[Key]:
    """Nests rows of the table, in which each key directly follows its parent or a sibling."""
    pending = collections.deque(row.removeprefix("| `").removesuffix(" |").split("` | ", 1) for row in rows)

    def below(parent: str) -> Iterator[Key]:
        while pending and (not parent or pending[0][0].startswith((f"{parent}.", f"{parent}["))):
            path, cells = pending.popleft()
            yield Key(path.removeprefix(parent), cells, tuple(below(path)))

    return list(below(""))


def _words(block: Block) -> int:
    return sum(len(key.cells.split()) + _words(key.children) for key in block)


def _segments(path: str) -> list[str]:
    return re.findall(r"(?<![<\w])\w+", path)


class Shared:
    def __init__(self, blocks: dict[str, list[Key]]) -> None:
        """`blocks` are top-level keys, and LIST:TYPE for the entries of a typed list."""
        self._blocks = blocks
        self._common = self._find_common_keys()
        self._places: dict[Block, list[str]] = {}
        for block in blocks:
            self._visit("", self._own_keys(block))
        self._visit("", tuple(self._common.values()))
        self._names = self._name_blocks()

    def common_keys(self, block: str) -> list[Key]:
        return [key for key in self._blocks[block] if self._common.get(key.name) == key]

    def rows(self, block: str, shared_page: str) -> list[str]:
        """The rows of a block without its common keys, and with links in place of shared blocks."""
        return list(self._rows("", self._own_keys(block), shared_page))

    def sections(self) -> Iterator[tuple[str, list[str]]]:
        """The title and the rows of each section of the shared page."""
        for typed in sorted({_segments(name)[0] for name in self._common}):
            common = tuple(key for name, key in self._common.items() if name.startswith(f"{typed}["))
            yield f"`{typed}`", list(self._rows("", common, ""))
        for block, name in sorted(self._names.items(), key=lambda item: item[1].lower()):
            yield re.sub(r"^\w+", r"`\g<0>`", name), list(self._rows(name.split()[0], block, ""))

    def _own_keys(self, block: str) -> Block:
        common = self.common_keys(block)
        return tuple(key for key in self._blocks[block] if key not in common)

    def _find_common_keys(self) -> dict[str, Key]:
        """Where a name has several forms, the one that saves the most words. Each type keeps its `name` in view."""
        counts = collections.Counter(key for block, keys in self._blocks.items() if ":" in block for key in keys)
        forms = collections.defaultdict(list)
        for key, count in counts.items():
            if count > 1 and not key.name.endswith("].name"):
                forms[key.name].append(key)
        return {name: max(keys, key=lambda key: (counts[key] - 1) * _words((key,))) for name, keys in forms.items()}

    def _visit(self, parent: str, keys: Block) -> None:
        """Notes where each block stands. The inside of a shared block counts only once, as it is shown only once."""
        for key in keys:
            places = self._places.setdefault(key.children, [])
            places.append(parent + key.name)
            if len(places) == 1 or _words(key.children) < MIN_BLOCK_WORDS:
                self._visit(parent + key.name, key.children)

    def _name_blocks(self) -> dict[Block, str]:
        """A block is named after its key. Blocks whose keys have one name also say where they stand."""
        shared = {
            block: places
            for block, places in self._places.items()
            if len(places) > 1 and _words(block) >= MIN_BLOCK_WORDS
        }
        keys = collections.Counter(_segments(places[0])[-1] for places in shared.values())
        names: dict[Block, str] = {}
        for block, places in shared.items():
            name = _segments(places[0])[-1]
            if keys[name] > 1:
                name += " in " + ", ".join(sorted({_segments(place)[0] for place in places}))
            names[block] = f"{name} ({len(names)})" if name in names.values() else name
        return names

    def _rows(self, parent: str, keys: Block, shared_page: str) -> Iterator[str]:
        for key in keys:
            path = parent + key.name
            if name := self._names.get(key.children):
                (anchor,) = pages.anchors(f"# {name}")
                yield f"| `{path}` | {key.cells} [Its keys]({shared_page}#{anchor}) |"
            else:
                yield f"| `{path}` | {key.cells} |"
                yield from self._rows(path, key.children, shared_page)
