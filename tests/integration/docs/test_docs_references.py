"""Everything that the documentation points at exists: pages, headings, source files and messages."""

import pathlib
import re
import unittest

from docs.pages import anchors, has_moved, links, prose

ROOT = pathlib.Path(__file__).resolve().parents[3]
PAGES = sorted([*ROOT.glob("*.md"), *(ROOT / "docs").glob("**/*.md"), *(ROOT / "examples").glob("*/README.md")])
SOURCE_FOLDERS = ("src", "tests", "tools", "fuzz", "sim", "bench", "examples", "docs", "cmake")


def source_paths(text):
    """The paths in code spans, with `a/{b,c}.h` expanded. Placeholders such as NAME are left out."""
    for path in re.findall(rf"`((?:{'|'.join(SOURCE_FOLDERS)})/[\w./*{{}},-]*)`", prose(text)):
        if re.search(r"\b[A-Z]{3,}\b(?!\.md)|_[A-Z]{3,}|[A-Z]{3,}_", path):
            continue
        braces = re.fullmatch(r"(.*)\{(.*)\}(.*)", path)
        yield from [braces[1] + one + braces[3] for one in braces[2].split(",")] if braces else [path]


def messages(text):
    """What a page quotes of the program: words in quotation marks, and code spans of words or an error code."""
    spans = re.findall(r"`([^`\n]*)`", text)
    words = [span for span in spans if re.fullmatch(r"(?!kith |chmod )[a-z]+([ _][A-Za-z.]+)+", span)]
    return words + re.findall(r'"([^"\n]+)"', re.sub(r"`[^`\n]*`", "", text))


class Reading(unittest.TestCase):
    def test_links_are_found_outside_code_only(self):
        text = "[a](x.md#top) [b](https://example.test) `[c](no.md)` [`d`](#here)\n```\n[e](no.md)\n```\n"
        self.assertEqual(links(text), [("x.md", "top"), ("", "here")])

    def test_anchors_are_made_as_on_github(self):
        text = "# What `--light` sees\n## 1. Node record\n## Keys\n## Keys\n```\n# a comment\n```\n"
        self.assertEqual(anchors(text), ["what---light-sees", "1-node-record", "keys", "keys-1"])

    def test_source_paths_are_expanded(self):
        text = "`src/a/{b,c}.h`, `src/modes/NAME/keys.cpp`, `tests/d.*` and `/etc/kith`"
        self.assertEqual(list(source_paths(text)), ["src/a/b.h", "src/a/c.h", "tests/d.*"])

    def test_messages_are_told_from_keys_and_commands(self):
        text = '"Not here", `hook failed`, `invalid_scope`, `kith members`, `http.tls`, `reason="no route"`'
        self.assertEqual(messages(text), ["hook failed", "invalid_scope", "Not here"])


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
        pages = [
            page for page in docs.glob("**/*.md") if page != docs / "README.md" and not has_moved(page.read_text())
        ]
        self.assertEqual([str(page) for page in pages if page not in named and page.parent not in named], [])

    def test_the_addresses_that_released_changelogs_print_lead_to_their_sections(self):
        for minor in range(2, 6):
            text = (ROOT / f"docs/upgrading/0.{minor}.md").read_text()
            self.assertEqual(links(text), [("earlier.md", f"release-0{minor}")])

    def test_troubleshooting_quotes_only_messages_that_the_code_has(self):
        code = "".join(path.read_text() for path in (ROOT / "src").glob("**/*") if path.suffix in (".cpp", ".h"))
        code = re.sub(r'"\s*\n\s*"', "", code)  # a literal that goes on in the next line
        of_others = {"upstream sent too big header", "proxy_buffer_size", "client_max_body_size", "item_reference"}
        quoted = messages((ROOT / "docs" / "troubleshooting.md").read_text())
        self.assertEqual([one for one in quoted if one not in code and one not in of_others], [])

    def test_the_guide_on_mail_names_each_kind_that_a_webhook_gets(self):
        sources = [path.read_text() for path in (ROOT / "src").glob("**/*.cpp")]
        of_mail = [text for text in sources if re.search(r"\bMail\b", text)]
        kinds = {kind for text in of_mail for kind in re.findall(r'\.kind = "(\w+)"', text)}
        listed = (ROOT / "docs/guides/mail.md").read_text().partition("The kinds are ")[2].partition(".")[0]
        self.assertEqual(set(re.findall(r"`(\w+)`", listed)), kinds)

    def test_the_page_on_fuzzing_names_every_target(self):
        targets = {path.stem for path in (ROOT / "fuzz").glob("*.cpp")}
        rows = re.findall(r"^\| (`.*?) \|", (ROOT / "docs" / "fuzzing.md").read_text(), re.M)
        self.assertEqual(set(re.findall(r"`(\w+)`", "".join(rows))), targets)
