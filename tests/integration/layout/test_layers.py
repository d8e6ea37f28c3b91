"""The rules of the layout that the compiler does not see: who may include whom, and where wire numbers stand."""

import collections
import posixpath
import re
import unittest

from harness.sources import SOURCE, rooms, source_files

LAYER_LINES = re.findall(r"^kith_layer\(([^)]*)\)", (SOURCE.parent / "CMakeLists.txt").read_text(), re.MULTILINE)
LAYERS = {words[0]: words[1:] for words in map(str.split, LAYER_LINES)}  # from the lowest up
LAYER_OF = {room: folder.parent.name for room, folder in rooms().items()}
WIRING = ("app/node/", "app/serving/")
WIRE_NUMBERS = "base/wire_numbers.h"
# Zero is no kind and no service, so it may stand for none.
NUMERIC = re.compile(r"\b(?:Kind|Service)(?: \w+)?>?[{(] *(?!0 *[})])\d\w* *[})]")


def room_of(name):
    parts = name.split("/")
    return "/".join(parts[:2]) if parts[0] == "modes" else parts[0]


def includes_of(name, text):
    for included in re.findall(r'^\s*#\s*include\s*["<]([^">]+)[">]', text, re.MULTILINE):
        yield posixpath.normpath(posixpath.join(posixpath.dirname(name), included) if ".." in included else included)


def faults_of(name, text):
    room, order = room_of(name), list(LAYERS)
    layer = LAYER_OF[room]
    is_behind_the_door = layer == "clustering" or name.startswith(WIRING)
    for included in includes_of(name, text):
        other = room_of(included)
        if other not in LAYER_OF:
            continue
        if order.index(LAYER_OF[other]) > order.index(layer):
            yield f"{name} includes {included} of a higher layer"
        if LAYER_OF[other] == layer == "modes" and other != room:
            yield f"{name} includes {included} of another mode"
        if included == "cluster/cluster.h" and not is_behind_the_door:
            yield f"{name} includes {included} in place of cluster/peers.h"
    code = re.sub(r"//.*", "", text)
    if re.search(r"(?:\.|->)\s*calls\(\)", code) and not is_behind_the_door:
        yield f"{name} uses calls() in place of an Rpc"
    for number in NUMERIC.findall(code):
        yield f"{name} has {number}, which belongs in {WIRE_NUMBERS}"


def headers_that_bring(wanted, texts):
    """The file itself, and each header that includes it, directly or not."""
    includes = {name: set(includes_of(name, text)) for name, text in texts.items() if name.endswith(".h")}
    found = {wanted}
    while more := {name for name, included in includes.items() if included & found} - found:
        found |= more
    return found


def numbers_by_enum(text):
    bodies = re.findall(r"^enum (?:class )?(\w+) : uint8_t \{(.*?)^\};", re.sub(r"//.*", "", text), re.M | re.S)
    return {name: [int(entry.split("=")[1], 0) for entry in body.split(",") if entry.strip()] for name, body in bodies}


def repeated(numbers):
    return [number for number, count in collections.Counter(numbers).items() if count > 1]


class Layers(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.texts = {name: path.read_text() for name, path in source_files().items()}

    def test_every_room_is_in_the_layer_that_lists_it(self):
        self.assertEqual({path.name for path in SOURCE.iterdir() if path.is_dir()}, set(LAYERS))
        listed = {room: layer for layer, names in LAYERS.items() for room in names}
        self.assertEqual({room: layer for room, layer in LAYER_OF.items() if layer != "modes"}, listed)
        on_disk = {path for path in SOURCE.rglob("*") if path.suffix in (".h", ".cpp")}
        self.assertEqual(on_disk - set(source_files().values()), set())

    def test_no_file_breaks_a_rule(self):
        self.assertEqual([fault for name, text in self.texts.items() for fault in faults_of(name, text)], [])

    def test_no_feature_gets_the_whole_cluster_through_another_header(self):
        bringing = headers_that_bring("cluster/cluster.h", self.texts)
        self.assertIn("app/node/node_parts.h", bringing)
        features = (name for name in self.texts if LAYER_OF[room_of(name)] != "clustering")
        found = [name for name in features if bringing & set(includes_of(name, self.texts[name]))]
        self.assertEqual([name for name in found if not name.startswith(WIRING)], [])

    def test_no_code_compares_the_name_of_a_providers_type(self):
        names = re.findall(r'\{\.name = "([\w-]+)"', self.texts["modes/llm/provider_type.h"])
        self.assertIn("vllm", names)
        comparison = re.compile(rf'(?:[._]type|type(?:->|\.)name) [=!]= "(?:{"|".join(names)})"')
        self.assertRegex('provider.type->name == "azure"', comparison)
        files = [name for name in self.texts if name.startswith("modes/llm/") or name == "app/cli/init/models.cpp"]
        self.assertEqual([name for name in files if comparison.search(self.texts[name])], [])

    def test_no_wire_number_is_given_twice(self):
        numbers = numbers_by_enum(self.texts[WIRE_NUMBERS])
        self.assertLessEqual({"Service", "Kind", "RecordTag"}, set(numbers))
        self.assertEqual({name: repeated(values) for name, values in numbers.items()}, dict.fromkeys(numbers, []))

    def test_the_checks_find_planted_faults(self):
        for name, line, words in (
            ("base/text.cpp", '#include "http/message.h"', "higher layer"),
            ("gateway/routes.h", '#include "modes/proxy/config.h"', "higher layer"),
            ("modes/mcp/keys.cpp", '#include "modes/llm/config.h"', "another mode"),
            ("modes/mcp/keys.cpp", '#include "../llm/config.h"', "another mode"),
            ("users/purge.cpp", '#include "cluster/cluster.h"', "cluster/peers.h"),
            ("app/status/warnings.cpp", "cluster->calls().tell(to, service, bytes);", "an Rpc"),
            ("users/purge.cpp", "constexpr auto kMine = cluster::Service{60};", WIRE_NUMBERS),
            ("users/purge.cpp", "constexpr rows::Kind kMine{0x3c};", WIRE_NUMBERS),
            ("users/purge.cpp", "store.list(static_cast<rows::Kind>(60));", WIRE_NUMBERS),
        ):
            with self.subTest(line):
                (fault,) = faults_of(name, f"#pragma once\n{line}\n")
                self.assertIn(words, fault)
        planted = self.texts[WIRE_NUMBERS].replace("test_requests = 254", "test_requests = 9")
        self.assertEqual(repeated(numbers_by_enum(planted)["Service"]), [9])
