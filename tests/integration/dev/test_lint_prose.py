"""The linter's rules for the manual find what is planted in a small tree, and name its line."""

import contextlib
import pathlib
import tempfile
import unittest

from lint import prose

HEAD = "# Title\n<!-- search: topic -->\n"
CODE = "```\nkith run\n```\n"


class Prose(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))

    def check(self, name, text):
        pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
        pathlib.Path(name).write_text(text)
        return prose.check([name])

    def lines(self, name, text):
        return [int(finding.split(":")[1]) for finding in self.check(name, text).splitlines()]

    def test_other_files_are_not_read(self):
        self.assertEqual(prose.check([]), "")
        self.assertEqual(prose.check(["src/absent.cpp", "docs/images/absent.png", "docs/reference/absent.svg"]), "")

    def test_a_level_or_release_is_told_from_other_numbers_links_and_code(self):
        text = "```\n# level 0.2\n```\nIt takes 0.3 s at 10.0.1.0 or 0.0.0.0, [see](0.3.0.md).\n"
        found = self.check("docs/guides/a.md", f"{HEAD}{text}Below level\n0.4, as in 0.3.0.\n")
        self.assertRegex(found, r'^docs/guides/a.md:7: "level 0.4" .*\ndocs/guides/a.md:8: "0.3.0" .*\n$')

    def test_pages_on_upgrades_and_for_contributors_may_name_a_release(self):
        for name in ("docs/upgrading/a.md", "docs/contributing/a.md", "CHANGELOG.md"):
            self.assertEqual(self.check(name, f"{HEAD}Release 0.3.0\n"), "")
        self.assertEqual(self.lines("README.md", "Release 0.3.0\n"), [1])

    def test_a_page_for_users_needs_its_words_for_the_search(self):
        self.assertIn("<!-- search:", self.check("docs/guides/a.md", "# A\n"))
        self.assertEqual(self.check("docs/guides/a.md", "# A\n<!-- moved -->\n"), "")
        for name in ("docs/README.md", "docs/contributing/a.md", "SECURITY.md"):
            self.assertEqual(self.check(name, "# A\n"), "")

    def test_a_reference_page_needs_an_example(self):
        self.assertIn("example", self.check("docs/reference/a.md", HEAD))
        self.assertEqual(self.check("docs/reference/a.md", HEAD + CODE), "")

    def test_a_guide_that_uses_the_connector_corp_says_what_it_is(self):
        text = f"{HEAD}Send `corp.email`.\n"
        self.assertEqual(self.lines("docs/guides/a.md", text), [3])
        self.assertEqual(self.check("docs/guides/a.md", f"{text}`corp` is your connector.\n"), "")

    def test_no_guide_or_example_names_a_model_that_has_ended(self):
        self.assertEqual(self.lines("docs/guides/a.md", f"{HEAD}```\nmodel: gpt-4o\n```\n"), [4])
        self.assertEqual(self.lines("examples/llm/kith.yaml", "a: gpt-5.5\nb: claude-3-opus\n"), [2])

    def test_no_table_has_a_row_twice(self):
        table = "| a |\n|---|\n| b |\n"
        self.assertEqual(self.lines("STYLE.md", f"{CODE}{table}| b |\n"), [7])
        self.assertEqual(self.check("STYLE.md", f"{table}\n{table}"), "")
