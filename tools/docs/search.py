"""Prepares the site's search, and makes it work when the site is opened from files.

A browser lets a page from file:// load scripts, but neither fetch JSON nor start a worker from a file. So the index and
the worker's source are each written as a script, which theme/search.js hands to the theme.
"""

import json
import pathlib
import re
from typing import Any

from . import pages
from .sources import OUTSIDE

FOR_CONTRIBUTORS = ("contributing/", "decisions/", "formats/", "terms.html", f"{OUTSIDE}/STYLE")
LISTS = (
    "index.html",
    "upgrading/earlier",
    "releasing.html",
    "fuzzing.html",
    f"{OUTSIDE}/CHANGELOG",
    f"{OUTSIDE}/ARCHITECTURE",
    f"{OUTSIDE}/CONTRIBUTING",
)
WORKER = pathlib.Path(__file__).with_name("worker.js")
SYNONYMS = pathlib.Path(__file__).with_name("synonyms.txt")


def write_scripts(site: pathlib.Path, root: pathlib.Path) -> None:
    folder = site / "search"
    index = prepared(json.loads((folder / "search_index.json").read_text()), root)
    (folder / "search_index.js").write_text(f"var kithSearchIndex = {json.dumps(index)};\n")
    worker = f"const SYNONYMS = {json.dumps(synonyms())};\n{WORKER.read_text()}"
    (folder / "worker.js").write_text(f"var kithSearchWorker = {json.dumps(worker)};\n")


def prepared(index: dict[str, Any], root: pathlib.Path) -> dict[str, Any]:
    """The index of the pages for users. Each gets the terms of its search line as tags, and a factor for its rank."""
    entries = [dict(entry) for entry in index["docs"] if _is_for_users(entry["location"])]
    entries = [entry for entry in entries if not pages.has_moved(_source(root, entry["location"].partition("#")[0]))]
    for entry in entries:
        if "#" not in entry["location"]:
            text = _source(root, entry["location"])
            entry["tags"] = [term.strip() for term in pages.search_words(text).split(",") if term]
            entry["boost"] = _boost(entry["location"], text)
    return index | {"docs": entries}


def synonyms() -> list[list[str]]:
    return [line.split(", ") for line in SYNONYMS.read_text().splitlines() if line and not line.startswith("#")]


def _is_for_users(location: str) -> bool:
    """Linked code and examples would match nearly every key, and bury the pages that explain it."""
    is_source_file = location.startswith(f"{OUTSIDE}/") and location.partition("#")[0].count("/") > 1
    return not is_source_file and not location.startswith(FOR_CONTRIBUTORS)


def _source(root: pathlib.Path, location: str) -> str:
    name = re.sub(r"(^|/)index\.html$", r"\1README.html", location).removesuffix(".html") + ".md"
    path = root / name.removeprefix(f"{OUTSIDE}/") if name.startswith(f"{OUTSIDE}/") else root / "docs" / name
    return path.read_text() if path.is_file() else ""


def _boost(location: str, text: str) -> float:
    """A guide comes before the reference and the pages on migration, and all before the lists of every topic."""
    if pages.is_generated(text) or location.startswith(LISTS):
        return 0.7
    return 0.8 if location.startswith(("reference/", "guides/from-")) else 1
