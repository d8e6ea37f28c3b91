"""Whatever a new installation begins with has the newest compatibility level."""

import pathlib
import re

from docs import words
from docs.pages import is_for_users
from harness.levels import newest_level
from harness.process import run_tool
from harness.testing import ProcessTest, program

ROOT = pathlib.Path(__file__).resolve().parents[3]
SETTING = re.compile(r'(?:compatibility: "?|KITH_COMPATIBILITY=)(\d+\.\d+)')
WHOLE_CONFIGURATION = re.compile(r"```yaml\n((?:version|compatibility):.*?)```", re.S)
# The pages of the keys are generated from tools/docs/examples.
NOT_FOR_NEW_INSTALLATIONS = ("docs/upgrading/", "docs/reference/keys/")


def texts(*patterns):
    return {str(path.relative_to(ROOT)): path.read_text() for pattern in patterns for path in ROOT.glob(pattern)}


def pages():
    return {
        name: text
        for name, text in words.markdown().items()
        if is_for_users(name) and not name.startswith(NOT_FOR_NEW_INSTALLATIONS)
    }


class NewestLevel(ProcessTest):
    def assert_newest(self, named_texts):
        self.assertTrue(named_texts)
        levels = {name: set(SETTING.findall(text)) for name, text in named_texts.items()}
        self.assertEqual({name: found for name, found in levels.items() if found != {newest_level()}}, {})

    def test_every_example_has_it(self):
        for pattern in ("examples/**/*.yaml", "tools/docs/examples/*.yaml", "src/program/demo/configuration.cpp"):
            self.assert_newest(texts(pattern))

    def test_every_whole_configuration_of_a_page_has_it(self):
        self.assert_newest(
            {
                f"{name}, block {number}": block
                for name, text in pages().items()
                for number, block in enumerate(WHOLE_CONFIGURATION.findall(text), 1)
            }
        )

    def test_no_page_sets_another(self):
        self.assert_newest({name: text for name, text in pages().items() if SETTING.search(text)})

    def test_the_readme_and_each_migration_guide_set_it(self):
        self.assert_newest(texts("README.md", "docs/guides/from-*.md"))

    def test_the_first_steps_of_compose_set_it_and_no_file_that_an_upgrade_replaces(self):
        self.assert_newest(texts("packaging/compose/compose.yaml", "docs/guides/containers.md"))
        for name, text in texts("packaging/compose/*.yaml").items():
            self.assertIsNone(SETTING.search(re.sub(r"#.*", "", text)), name)

    def test_the_chart_gives_it_to_a_new_release_and_knows_it(self):
        helpers = (ROOT / "packaging/helm/kith/templates/_helpers.tpl").read_text()
        self.assertEqual(re.findall(r"(?m)^\d+\.\d+$", helpers), [newest_level()])
        self.assertIn(f'"{newest_level()}"', re.search(r'define "kith.hasNewDefaults".*\n.*', helpers)[0])

    def test_kith_init_writes_it(self):
        run_tool([program(), "init", self.run_.dir])
        self.assert_newest({"kith init": (self.run_.dir / "kith.yaml").read_text()})
