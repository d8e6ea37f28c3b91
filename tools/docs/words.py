"""Prints the words of the repository's Markdown by part. Only prose counts, so an example costs nothing."""

import collections
import pathlib
import re
import subprocess

from .pages import CODE_SPAN, is_for_users, is_generated, prose

# These are not taken from generate.py, which needs PyYAML, while ./dev docs runs under any Python.
ROOT = pathlib.Path(__file__).resolve().parents[2]
TEMPLATES = pathlib.Path(__file__).with_name("templates")
USERS, GENERATED, CONTRIBUTORS, CHANGELOG = "for users", "generated", "for contributors", "in the changelog"
BENCHMARKS = "docs/benchmarks.md"


def markdown() -> dict[str, str]:
    """Each Markdown file that git has or would add, by its path."""
    command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md"]
    names = subprocess.check_output(command, cwd=ROOT, text=True).split("\0")
    return {name: (ROOT / name).read_text() for name in sorted(names) if (ROOT / name).is_file()}


def audience(name: str, text: str) -> str:
    if is_generated(text) or name == BENCHMARKS:
        return GENERATED
    if name == "CHANGELOG.md":
        return CHANGELOG
    return USERS if is_for_users(name) else CONTRIBUTORS


def prose_words(text: str) -> int:
    """Counts the words that are read as sentences: no code, hidden comments, link targets or marks of Markdown."""
    visible = re.sub(rf"{CODE_SPAN.pattern}|<!--.*?-->|\]\([^)\s]*\)|\|", " ", prose(text), flags=re.S)
    return sum(any(letter.isalnum() for letter in word) for word in visible.split())


def count() -> dict[str, collections.Counter[str]]:
    """The words of each audience, by folder."""
    parts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for name, text in markdown().items():
        folders = pathlib.PurePosixPath(name).parts[:-1]
        part = "/".join(folders[: 2 if name.startswith("docs/") else 1]) or name
        parts[audience(name, text)][part] += prose_words(text)
    by_hand = sum(prose_words(path.read_text()) for path in TEMPLATES.iterdir())
    parts[GENERATED]["docs/reference"] -= by_hand
    parts[USERS]["docs/reference"] += by_hand
    return parts


def summary() -> str:
    """Returns one line with the words of each audience. It is only a report, so a tree without git is no error."""
    try:
        parts = count()
    except (FileNotFoundError, subprocess.CalledProcessError):
        return "words: not counted, since git cannot list the files"
    return "words: " + ", ".join(f"{parts[one].total():,} {one}" for one in (USERS, GENERATED, CONTRIBUTORS, CHANGELOG))


def main() -> None:
    parts = count()
    for name, folders in sorted(parts.items()):
        print(f"{folders.total():8,}  {name}")
        for folder, words in sorted(folders.items()):
            print(f"    {words:8,}  {folder}")


if __name__ == "__main__":
    main()
