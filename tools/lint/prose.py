"""Checks the manual's style. What compares the manual with the program is a test in tests/integration/docs."""

import pathlib
import re
from typing import Callable, Iterator

from docs.pages import FENCED, has_moved, is_for_users, is_generated, search_words

# A line's number, and what is wrong there.
Findings = Iterator[tuple[int, str]]

LEVEL_OR_OLD_RELEASE = re.compile(
    r"\b(?:levels?|releases?|Kith)\s+(?:of\s+|before\s+)?`?0\.\d\b|(?<![\w.])0\.[1-3]\.0\b(?!\.\d)", re.I
)
# A link's target and the row of the key that sets the level have to name one.
MAY_NAME_A_LEVEL = re.compile(r"\]\([^)]*\)|^\| `compatibility` .*", re.M)
CORP_USED = re.compile(r"\bcorp\.(?![\w-]*secret)\w|(?:\[|: |connector )corp\b")
CORP_DEFINED = re.compile(r"name: corp\b|\bcorp`? .{0,30}connector|connector.{0,60}`corp`")
ENDED_MODEL = re.compile(r"\b(gpt-[34][\w.-]*|gpt-5(-mini|-nano)?|gemini-[12]\.[\w.-]*|claude-3[\w.-]*)(?![\w.*-])")
CALLS_MODELS = re.compile(r"README\.md|examples/.*\.(yaml|mjs)|docs/(start|guides|applications|reference)/[^/]+\.md")
TABLE = re.compile(r"(?:^\|.*\n)+", re.M)
# This page lists what does not hold, and has nothing to type.
WITHOUT_EXAMPLE = "docs/reference/security-limits.md"


def check(names: list[str]) -> str:
    """Returns a line `path:line: message` for each finding, or "". Passes over the files that no rule applies to."""
    found = []
    for name in names:
        if rules := [rule for applies, rule in RULES if applies(name)]:
            text = pathlib.Path(name).read_text()
            findings = sorted(finding for rule in rules for finding in rule(text))
            found += [f"{name}:{line}: {message}\n" for line, message in findings]
    return "".join(found)


def _line(match: re.Match[str]) -> int:
    return match.string.count("\n", 0, match.start()) + 1


def _without(pattern: re.Pattern[str], text: str) -> str:
    """Replaces each match with a mark. Its line breaks stay, so that the other lines keep their numbers."""
    return pattern.sub(lambda match: "]" + "\n" * match[0].count("\n"), text)


def _levels_and_old_releases(text: str) -> Findings:
    for match in LEVEL_OR_OLD_RELEASE.finditer(_without(MAY_NAME_A_LEVEL, _without(FENCED, text))):
        named = " ".join(match[0].split())
        yield _line(match), f'"{named}" belongs under docs/upgrading/; other pages describe the newest behavior'


def _search_line(text: str) -> Findings:
    if not search_words(text) and not has_moved(text):
        yield 1, "add a line <!-- search: TOPIC, TASK --> below the title"


def _example(text: str) -> Findings:
    if "```" not in text:
        yield 1, "a reference page needs an example in a code block"


def _connector_corp(text: str) -> Findings:
    if (used := CORP_USED.search(text)) and not CORP_DEFINED.search(text) and not is_generated(text):
        yield _line(used), "say on this page that corp is a connector"


def _ended_models(text: str) -> Findings:
    for match in ENDED_MODEL.finditer(text):
        yield _line(match), f"name a current model: the provider of {match[0]} has shut it down, or is about to"


def _repeated_rows(text: str) -> Findings:
    for table in TABLE.finditer(_without(FENCED, text)):
        rows = table[0].splitlines()
        for number, row in enumerate(rows):
            if row in rows[:number]:
                yield _line(table) + number, "the table has this row twice"


RULES: list[tuple[Callable[[str], object], Callable[[str], Findings]]] = [
    (lambda name: is_for_users(name) and not name.startswith("docs/upgrading/"), _levels_and_old_releases),
    (lambda name: is_for_users(name) and name.startswith("docs/") and name != "docs/README.md", _search_line),
    (lambda name: re.fullmatch(r"docs/reference/[^/]+\.md", name) and name != WITHOUT_EXAMPLE, _example),
    (re.compile(r"docs/(guides|reference)/.*\.md").fullmatch, _connector_corp),
    (CALLS_MODELS.fullmatch, _ended_models),
    (re.compile(r"([^/]+|docs/.*|examples/[^/]+/README)\.md").fullmatch, _repeated_rows),
]
