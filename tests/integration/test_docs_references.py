"""Everything that the documentation points at exists: pages, headings and source files."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGES = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").glob("**/*.md"), *(ROOT / "examples").glob("*/README.md")])
SOURCE_FOLDERS = ("src", "tests", "tools", "fuzz", "sim", "bench", "examples", "docs", "cmake")


def prose(text):
    return re.sub(r"^ *```.*?^ *```", "", text, flags=re.S | re.M)


def links(text):
    """The (path, anchor) of each link that stays in the repository."""
    without_code = re.sub(r"`[^`\n]*`", "", prose(text))
    targets = re.findall(r"\]\((?![a-z]+:)([^)\s]+)\)", without_code)
    return [(path, anchor) for path, _, anchor in (target.partition("#") for target in targets)]


def anchors(text):
    """The anchors of a page's headings, as GitHub makes them."""
    found = set()
    for heading in re.findall(r"^#+ +(.*)$", prose(text), re.M):
        slug = re.sub(r"[^\w -]", "", re.sub(r"\]\([^)]*\)", "", heading).lower()).replace(" ", "-")
        found.add(next(one for one in [slug, *(f"{slug}-{n}" for n in range(1, 100))] if one not in found))
    return found


def source_paths(text):
    """The paths in code spans, with `a/{b,c}.h` expanded. Placeholders such as NAME are left out."""
    for path in re.findall(rf"`((?:{'|'.join(SOURCE_FOLDERS)})/[\w./*{{}},-]*)`", prose(text)):
        if re.search(r"\b[A-Z]{3,}\b(?!\.md)|_[A-Z]{3,}|[A-Z]{3,}_", path):
            continue
        braces = re.fullmatch(r"(.*)\{(.*)\}(.*)", path)
        yield from [braces[1] + one + braces[3] for one in braces[2].split(",")] if braces else [path]


class Reading(unittest.TestCase):
    def test_links_are_found_outside_code_only(self):
        text = "[a](x.md#top) [b](https://example.test) `[c](no.md)` [`d`](#here)\n```\n[e](no.md)\n```\n"
        self.assertEqual(links(text), [("x.md", "top"), ("", "here")])

    def test_anchors_are_made_as_on_github(self):
        text = "# What `--light` sees\n## 1. Node record\n## Keys\n## Keys\n```\n# a comment\n```\n"
        self.assertEqual(anchors(text), {"what---light-sees", "1-node-record", "keys", "keys-1"})

    def test_source_paths_are_expanded(self):
        text = "`src/a/{b,c}.h`, `src/modes/NAME/keys.cpp`, `tests/d.*` and `/etc/kith`"
        self.assertEqual(list(source_paths(text)), ["src/a/b.h", "src/a/c.h", "tests/d.*"])


class References(unittest.TestCase):
    maxDiff = None

    def test_every_link_leads_to_a_file_and_a_heading(self):
        broken = []
        for page in PAGES:
            for path, anchor in links(page.read_text()):
                target = page.parent / path if path else page
                if not target.exists() or (anchor and anchor not in anchors(target.read_text())):
                    broken.append(f"{page.relative_to(ROOT)}: {path}#{anchor}")
        self.assertEqual(broken, [])

    def test_every_source_path_exists(self):
        missing = [
            f"{page.relative_to(ROOT)}: {path}"
            for page in PAGES
            for path in source_paths(page.read_text())
            if not any(ROOT.glob(path.rstrip("/")))
        ]
        self.assertEqual(missing, [])

    def test_the_index_names_every_page(self):
        docs = ROOT / "docs"
        named = {(docs / path).resolve() for path, _ in links((docs / "README.md").read_text())}
        pages = [page for page in docs.glob("**/*.md") if page != docs / "README.md"]
        self.assertEqual([str(page) for page in pages if page not in named and page.parent not in named], [])
