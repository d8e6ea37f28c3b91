"""Reads the manual's Markdown as GitHub does: its links, its headings and their anchors."""

import re
from typing import Callable

FENCED = re.compile(r"(^ *```.*?^ *```)", re.S | re.M)
CODE_SPAN = re.compile(r"`[^`\n]*`")
# A code span is matched so that a link inside it is passed over. Group 1 is the target of a link within the repository.
LINK = re.compile(rf"{CODE_SPAN.pattern}|\]\((?![a-z]+:)([^)\s]+)\)")
HEADING = re.compile(r"^#+ +(.*)$", re.M)
GENERATED = "<!-- generated: do not edit -->"
MOVED = "<!-- moved -->"
SEARCH_LINE = re.compile(r"^<!-- search: (.*?) *-->$", re.M)
FOR_USERS = ("docs/", "examples/", "packaging/", "README.md", "SECURITY.md")
FOR_CONTRIBUTORS = (
    "docs/contributing/",
    "docs/decisions/",
    "docs/formats/",
    "docs/fuzzing.md",
    "docs/releasing.md",
    "docs/terms.md",
)


def is_for_users(name: str) -> bool:
    """Says whether the file with this path in the repository is a page for those who run Kith."""
    return name.endswith(".md") and name.startswith(FOR_USERS) and not name.startswith(FOR_CONTRIBUTORS)


def is_generated(text: str) -> bool:
    return text.startswith(GENERATED)


def has_moved(text: str) -> bool:
    """Says whether the page only keeps a released address working. Neither the index nor the search has such a page."""
    return MOVED in prose(text)


def search_words(text: str) -> str:
    """What people type to find this page, as its author has listed it below the title."""
    line = SEARCH_LINE.search(prose(text))
    return line[1] if line else ""


def prose(text: str) -> str:
    """The text without its code blocks."""
    return FENCED.sub("", text)


def change_prose(text: str, change: Callable[[str], str]) -> str:
    """Applies `change` to each stretch between code blocks."""
    return "".join(piece if number % 2 else change(piece) for number, piece in enumerate(FENCED.split(text)))


def links(text: str) -> list[tuple[str, str]]:
    """The (path, anchor) of each link that stays in the repository."""
    targets = [target for target in LINK.findall(prose(text)) if target]
    return [(path, anchor) for path, _, anchor in (target.partition("#") for target in targets)]


def change_links(text: str, change: Callable[[str], str]) -> str:
    """Applies `change` to the path of each link to another file of the repository."""

    def link(match: re.Match[str]) -> str:
        path, mark, anchor = (match[1] or "").partition("#")
        return f"]({change(path)}{mark}{anchor})" if path else match[0]

    return change_prose(text, lambda piece: LINK.sub(link, piece))


def anchors(text: str) -> list[str]:
    """The anchors of a page's headings in their order, as GitHub makes them."""
    found: list[str] = []
    for heading in HEADING.findall(prose(text)):
        slug = re.sub(r"[^\w -]", "", re.sub(r"\]\([^)]*\)", "", heading).lower()).replace(" ", "-")
        found.append(next(one for one in [slug, *(f"{slug}-{n}" for n in range(1, 100))] if one not in found))
    return found


def title(text: str) -> str:
    """The first heading as plain text, or "" if there is none."""
    heading = HEADING.search(prose(text))
    return heading[1].replace("`", "") if heading else ""
