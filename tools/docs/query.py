"""Prints the first three pages that the built site finds for each line of standard input. Run `./dev docs` first."""

import json
import pathlib
import subprocess
import sys
from typing import Iterable

from .__main__ import ROOT

# The messages are the theme's: 0 sets the index up, and 2 is a query.
SCRIPT = """
const fs = require("fs"), vm = require("vm"), [folder, ...queries] = process.argv.slice(1);
let listener, respond;
globalThis.addEventListener = (_, handler) => (listener = handler);
globalThis.postMessage = (message) => respond(message.data);
for (const name of ["search_index.js", "worker.js"]) vm.runInThisContext(fs.readFileSync(`${folder}/${name}`, "utf8"));
vm.runInThisContext(kithSearchWorker);
const send = (type, data) => new Promise((resolve) => ((respond = resolve), listener({ data: { type, data } })));
(async () => {
  await send(0, kithSearchIndex);
  const found = {};
  for (const query of queries)
    found[query] = (await send(2, query)).items.slice(0, 3).map((hits) => hits[0].location.split(".html")[0]);
  console.log(JSON.stringify(found));
})();
"""


def first_pages(site: pathlib.Path, queries: Iterable[str]) -> dict[str, list[str]]:
    """The first three pages for each query."""
    return json.loads(subprocess.check_output(["node", "-e", SCRIPT, site / "search", *queries], timeout=120))


def main() -> None:
    site = ROOT / "build" / "docs"
    if not (site / "search" / "worker.js").is_file():
        sys.exit("the site is not built: run ./dev docs")
    for query, found in first_pages(site, filter(None, map(str.strip, sys.stdin))).items():
        print(f"{query}: {', '.join(found) or 'nothing'}")


if __name__ == "__main__":
    main()
