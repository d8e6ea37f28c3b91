"""./dev docs: the site has every page, its links work, and a broken one fails the build (tools/docs)."""

import os
import pathlib
import tempfile
import unittest
from unittest import mock

from docs import check, dialect, navigation, search, sources, words
from docs.__main__ import MKDOCS, ROOT, build
from harness.tiers import slow

INDEX = """# Manual
## Use
| [First](guides/a.md) | [Changes](../CHANGELOG.md) |
## Look up
### Formats
| [Journal](formats/journal.md) | |
"""


class Tree(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name).resolve()
        self.write("docs/README.md", INDEX)
        self.write("docs/guides/a.md", "# A\n\n## What `--light` sees\n")
        self.write("docs/formats/journal.md", "# The journal\n")
        self.write("CHANGELOG.md", "# Changes\n\nSee [A](docs/guides/a.md#what---light-sees).\n")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)


class Navigation(Tree):
    def test_it_follows_the_index_and_a_new_format_follows_its_folder(self):
        self.write("docs/formats/new.md", "# A `new` format\n")
        formats = [{"Journal": "formats/journal.md"}, {"A new format": "formats/new.md"}]
        use = [{"First": "guides/a.md"}, {"Changes": "repository/CHANGELOG.md"}]
        expected = [{"Home": "README.md"}, {"Use": use}, {"Look up": [{"Formats": formats}]}]
        self.assertEqual(navigation.read(self.root), (expected, []))

    def test_a_guide_that_the_index_lacks_fails_the_build(self):
        self.write("docs/guides/b.md", "# B\n")
        problem = "docs/guides/b.md: not in the navigation; link to it in a table of docs/README.md"
        self.assertEqual(build(self.root, self.root / "site"), [problem])

    def test_the_manual_has_no_page_outside_it(self):
        self.assertEqual(navigation.read(ROOT)[1], [])


class Links(Tree):
    def test_a_link_to_a_missing_file_fails_the_build(self):
        self.write("docs/guides/a.md", "# A\n\n[b](b.md) `[code](none.md)`\n")
        problem = "docs/guides/a.md: the link to b.md leads to no file of the repository"
        self.assertEqual(build(self.root, self.root / "site"), [problem])

    def test_files_and_folders_outside_docs_become_pages(self):
        self.write("docs/guides/a.md", "# A\n\n[examples](../../examples)\n")
        self.write("examples/kith.yaml", "version: '1'\n")
        out = self.root / "out"
        self.assertEqual(sources.gather(self.root, out), [])
        self.assertIn("(../repository/examples/README.md)", (out / "guides/a.md").read_text())
        self.assertIn("[kith.yaml](kith.yaml.md)", (out / "repository/examples/README.md").read_text())
        self.assertIn("yaml\nversion: '1'\n", (out / "repository/examples/kith.yaml.md").read_text())
        self.assertIn("(../guides/a.md#what---light-sees)", (out / "repository/CHANGELOG.md").read_text())

    def test_the_check_names_missing_files_and_anchors_and_other_hosts(self):
        self.write("site/b.html", '<h1 id="top">B</h1>')
        good = '<a href="b.html#top"></a><a href="https://example.test/"></a><p id="here"><a href="#here"></a>'
        bad = '<a href="b.html#gone"></a><img src="c.png"><a href="../CHANGELOG.md"></a><link href="//example.test/f">'
        self.write("site/a.html", good + bad)
        expected = [
            "a.html: the link to ../CHANGELOG.md leads to no file of the site",
            "a.html: loads //example.test/f from outside the site",
            "a.html: the link to b.html#gone leads to no heading",
            "a.html: the link to c.png leads to no file of the site",
        ]
        self.assertEqual(check.problems(self.root / "site"), expected)

    @slow("needs mkdocs")
    @unittest.skipUnless(os.path.exists(MKDOCS), "./dev docs installs mkdocs")
    def test_a_whole_build_passes_until_a_linked_heading_is_renamed(self):
        site = self.root / "site"
        self.assertEqual(build(self.root, site), [])
        self.assertIn("guides/a.html#what---light-sees", (site / "search/search_index.js").read_text())
        self.write("docs/guides/a.md", "# A\n\n## Another name\n")
        problem = "repository/CHANGELOG.html: the link to ../guides/a.html#what---light-sees leads to no heading"
        self.assertEqual(build(self.root, site), [problem])


class Search(Tree):
    def test_a_page_gets_its_search_words_as_tags_and_pages_for_contributors_are_left_out(self):
        self.write("docs/guides/a.md", "# Log in\n<!-- search: SSO, Azure AD -->\n")
        locations = ["guides/a.html", "guides/a.html#log-in", "formats/journal.html", "decisions/0001.html#why"]
        locations.append("contributing/dashboard.html")
        index = {"docs": [{"location": location} for location in locations]}
        expected = [{"location": locations[0], "tags": ["SSO", "Azure AD"], "boost": 1}, {"location": locations[1]}]
        self.assertEqual(search.prepared(index, self.root)["docs"], expected)


class Words(unittest.TestCase):
    def test_only_prose_counts(self):
        text = "# Run it\n<!-- search: start -->\n- See [the page](a.md), or `kith run -c x`.\n```\nkith init\n```\n"
        self.assertEqual(words.prose_words(text + "|Key|Use|\n|---|---|\n"), 8)

    def test_a_page_for_contributors_does_not_count_for_users(self):
        self.assertEqual(words.audience("docs/guides/dashboard.md", "# A\n"), words.USERS)
        for name in ("docs/contributing/dashboard.md", "CONTRIBUTING.md"):
            self.assertEqual(words.audience(name, "# A\n"), words.CONTRIBUTORS)

    def test_the_report_is_one_line_also_where_git_fails(self):
        self.assertRegex(words.summary(), r"^words: [1-9][\d,]* for users, .* for contributors, .*$")
        with mock.patch.dict(os.environ, PATH=""):
            self.assertIn("not counted", words.summary())


class Dialect(unittest.TestCase):
    def test_lists_get_the_indents_and_empty_lines_that_mkdocs_needs(self):
        text = "Steps:\n1. One\n   ```\n   - code\n   ```\n2. Two\n   - inner\n     more\n3. Three\n\nIn\n2024. Text\n"
        expected = (
            "Steps:\n\n1. One\n\n    ```\n    - code\n    ```\n\n2. Two\n\n    - inner\n        more\n\n3. Three\n\n"
            "In\n2024. Text\n"
        )
        self.assertEqual(dialect.translate(text), expected)

    def test_a_bar_in_a_table_loses_its_backslash_in_code_only(self):
        self.assertEqual(dialect.translate("| `a\\|b` | c\\|d |\n"), "| `a|b` | c\\|d |\n")

    def test_braces_stay_text_and_a_heading_gets_the_anchor_that_it_has_on_github(self):
        self.assertEqual(dialect.translate("# A `b`\n\n`{c}` {d}\n"), "# A `b` {#a-b}\n\n`{c}` \\{d}\n")
