"""Prints the words of the repository's Markdown by part, as `wc -w` counts them."""

import collections
import pathlib
import subprocess

from .generate import ROOT, TEMPLATES
from .pages import is_generated

MAX_WORDS, MAX_WORDS_FOR_USERS = 175_000, 75_000
USERS, GENERATED, CONTRIBUTORS, CHANGELOG = "by hand, for users", "generated", "for contributors", "changelog"
FOR_CONTRIBUTORS = ("docs/decisions/", "docs/formats/", "docs/fuzzing.md", "docs/releasing.md", "docs/terms.md")
FOR_USERS = ("docs/", "examples/", "packaging/", "README.md", "SECURITY.md")


def markdown() -> dict[str, str]:
    """Each Markdown file that git has or would add, by its path."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"]
    names = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
    return {name: (ROOT / name).read_text() for name in sorted(names) if (ROOT / name).is_file()}


def audience(name: str, text: str) -> str:
    if is_generated(text):
        return GENERATED
    if name == "CHANGELOG.md":
        return CHANGELOG
    return USERS if name.startswith(FOR_USERS) and not name.startswith(FOR_CONTRIBUTORS) else CONTRIBUTORS


def count() -> dict[str, collections.Counter[str]]:
    """The words of each audience, by folder."""
    parts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for name, text in markdown().items():
        folders = pathlib.PurePosixPath(name).parts[:-1]
        part = "/".join(folders[: 2 if name.startswith("docs/") else 1]) or name
        parts[audience(name, text)][part] += len(text.split())
    by_hand = sum(len(path.read_text().split()) for path in TEMPLATES.iterdir())
    parts[GENERATED]["docs/reference"] -= by_hand
    parts[USERS]["docs/reference"] += by_hand
    return parts


def main() -> None:
    parts = count()
    for name, folders in sorted(parts.items()):
        print(f"{folders.total():8,}  {name}" + (f" (at most {MAX_WORDS_FOR_USERS:,})" if name == USERS else ""))
        for folder, words in sorted(folders.items()):
            print(f"    {words:8,}  {folder}")
    print(f"{sum(folders.total() for folders in parts.values()):8,}  in all (at most {MAX_WORDS:,})")


if __name__ == "__main__":
    main()
