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

FOR_CONTRIBUTORS = ("decisions/", "formats/")


def write_scripts(site: pathlib.Path, root: pathlib.Path) -> None:
    folder = site / "search"
    index = prepared(json.loads((folder / "search_index.json").read_text()), root)
    (folder / "search_index.js").write_text(f"var kithSearchIndex = {json.dumps(index)};\n")
    (worker,) = site.glob("assets/javascripts/workers/search.*.min.js")
    (folder / "worker.js").write_text(f"var kithSearchWorker = {json.dumps(worker.read_text())};\n")


def prepared(index: dict[str, Any], root: pathlib.Path) -> dict[str, Any]:
    """The index of the pages for users. Each gets tags, which the theme weighs far above titles and text."""
    entries = [dict(entry) for entry in index["docs"] if _is_for_users(entry["location"])]
    for entry in entries:
        if "#" not in entry["location"] and (tags := _tags(_source(root, entry["location"]), index["config"])):
            entry["tags"] = tags
    return index | {"docs": entries}


def _is_for_users(location: str) -> bool:
    """Linked code and examples would match nearly every key, and bury the pages that explain it."""
    is_source_file = location.startswith(f"{OUTSIDE}/") and location.partition("#")[0].count("/") > 1
    return not is_source_file and not location.startswith(FOR_CONTRIBUTORS)


def _source(root: pathlib.Path, location: str) -> str:
    name = re.sub(r"(^|/)index\.html$", r"\1README.html", location).removesuffix(".html") + ".md"
    path = root / name.removeprefix(f"{OUTSIDE}/") if name.startswith(f"{OUTSIDE}/") else root / "docs" / name
    return path.read_text() if path.is_file() else ""


def _tags(text: str, config: dict[str, Any]) -> list[str]:
    """The words of the search line and of the title. The theme does not split a tag, so each is one word.

    The line's first term is repeated, which ranks it higher. A generated page's title is left out, because it only
    repeats that of the guide.
    """

    def split(terms: str) -> list[str]:
        return [word for word in re.split(config["separator"], terms.lower()) if word]

    terms = pages.search_words(text)
    title = pages.title(text) if terms and not pages.is_generated(text) else ""
    return [*dict.fromkeys(split(f"{terms} {title}")), *split(terms.partition(",")[0]) * 3]
