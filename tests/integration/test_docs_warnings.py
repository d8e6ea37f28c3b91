"""The reference has each kind of warning and each metric that the source declares, and no other."""

import re
import unittest

from docs.generate import REFERENCE, ROOT
from docs.warning_codes import declared

SOURCE = ROOT / "src"
# A metric is made by one of these calls or by the gateway's table of counters, or has a standard name.
METRIC = re.compile(
    r'(?:\b(?:counter|gauge|histogram|by|raise)\((?:\w+,)?|\{&Counters::\w+,|(?="gen_ai_client))'
    r'\s*"(?:kith_)?([a-z_]+)"'
)


def source_text():
    return "".join(path.read_text() for path in SOURCE.rglob("*") if path.suffix in (".h", ".cpp"))


class WarningCodes(unittest.TestCase):
    def test_the_page_has_a_row_for_each_code_under_its_severity(self):
        sections = (REFERENCE / "warnings.md").read_text().split("\n## Severity ")[1:]
        rows = [(code, text.split("`")[1]) for text in sections for code in re.findall(r"^\| `(\w+)` \|", text, re.M)]
        self.assertIn(("restart_needed", "warning", "Run kith restart."), declared(SOURCE))
        self.assertEqual(sorted(rows), [(kind.code, kind.severity) for kind in declared(SOURCE)])

    def test_a_code_is_declared_once_and_in_snake_case(self):
        codes = [kind.code for kind in declared(SOURCE)]
        self.assertEqual(codes, sorted(set(codes)))
        for code in codes:
            self.assertRegex(code, r"^[a-z][a-z0-9]*(_[a-z0-9]+)+$")


class Metrics(unittest.TestCase):
    def test_the_page_lists_the_metrics_of_the_source(self):
        table = (REFERENCE / "metrics.md").read_text().split("| Topic | Metrics |")[1].split("\n\n")[0]
        self.assertEqual(set(re.findall(r"`(\w+)[{`]", table)), set(METRIC.findall(source_text())))
