"""The troubleshooting page has each kind of warning that the source declares, and no other."""

import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
DECLARATION = re.compile(r'[({]\s*"([^"]*)",\s*(?:metrics::)?Severity::(warning|critical),\s*"')
ROW = re.compile(r"^\| `([^`]*)` \| (\w+) \| .+ \| .+ \|$", re.MULTILINE)


def declared():
    sources = [path for path in (ROOT / "src").rglob("*") if path.suffix in (".h", ".cpp")]
    return sorted(kind for path in sources for kind in DECLARATION.findall(path.read_text()))


class WarningCodes(unittest.TestCase):
    def test_the_page_has_a_row_for_each_code_with_its_severity(self):
        section = (ROOT / "docs/troubleshooting.md").read_text().split("\n## Warnings\n")[1].split("\n## ")[0]
        self.assertIn(("restart_needed", "warning"), declared())
        self.assertEqual(sorted(ROW.findall(section)), declared())

    def test_a_code_is_declared_once_and_in_snake_case(self):
        codes = [code for code, _ in declared()]
        self.assertEqual(codes, sorted(set(codes)))
        for code in codes:
            self.assertRegex(code, r"^[a-z][a-z0-9]*(_[a-z0-9]+)+$")
