"""The lists that sort the tests name only what exists, and each test file is in its place."""

import pathlib
import unittest

from harness import tiers
from harness.rooms import is_of_room, room_folders

ROOT = pathlib.Path(__file__).resolve().parents[3]
IN_ROOMS = list(ROOT.glob("tests/integration/*/test_*.py"))


class LongClasses(unittest.TestCase):
    def test_each_listed_class_exists_and_is_slow(self):
        self.assertTrue(tiers.long_classes())
        for file, name in tiers.long_classes():
            self.assertRegex(file.read_text(), rf"(?m)^class {name}\(", f"tests/long.txt: {file.name} has no {name}")
            self.assertEqual(tiers.tier_of(file, type(name, (), {"test": None}), "test"), "slow")
            self.assertNotEqual(tiers.tier_of(file, type("Unlisted", (), {"test": None}), "test"), "slow")


class Rooms(unittest.TestCase):
    def test_each_listed_room_and_file_exists(self):
        rows = [line.split() for line in (ROOT / "tests/rooms.txt").read_text().splitlines() if line[0] != "#"]
        rooms = {path.name for path in ROOT.glob("src/*/*")}
        files = {path.stem.removeprefix("test_") for path in [*ROOT.glob("tests/*/test_*.py"), *IN_ROOMS]}
        self.assertEqual({row[0] for row in rows} - rooms, set())
        self.assertEqual({name for row in rows for name in row[1:]} - files, set())

    def test_each_folder_is_of_a_room_or_of_the_tools_the_docs_the_layout_or_the_packages(self):
        rooms = {path.name for path in ROOT.glob("src/*/*")}
        self.assertEqual({file.parent.name for file in IN_ROOMS} - rooms, {"dev", "docs", "layout", "packaging"})

    def test_a_file_is_of_its_folders_room_whatever_its_name(self):
        file = tiers.TESTS / "integration/llm/test_mcp_example.py"
        self.assertEqual([is_of_room(file, room, tiers.TESTS) for room in ("llm", "mcp")], [True, False])

    def test_only_the_files_of_the_first_release_are_outside_the_folders(self):
        first = (ROOT / "tools/lint/exempt.txt").read_text().split()
        loose = {str(file.relative_to(ROOT)) for file in ROOT.glob("tests/integration/*.py")}
        self.assertEqual(loose - set(first), set(), "these belong into tests/integration/ROOM")

    def test_no_two_folders_have_a_module_of_the_same_name(self):
        names = [file.name for folder in room_folders(tiers.TESTS) for file in folder.glob("*.py")]
        names += [file.name for file in ROOT.glob("tests/integration/*.py")]
        self.assertEqual({name for name in names if names.count(name) > 1}, set())
