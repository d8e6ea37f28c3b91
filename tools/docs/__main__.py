"""Builds the manual as a site with search, which also works offline and from files. Exit status 1 on a broken link."""

import argparse
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

from . import check, navigation, search, sources, words

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
# By path: Debian's version counts, whatever else is on the PATH.
MKDOCS = "/usr/bin/mkdocs"


def build(root: pathlib.Path, site: pathlib.Path) -> list[str]:
    """Replaces the folder `site` with the site of root/docs. Returns what is wrong with the pages."""
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        entries, problems = navigation.read(root)
        problems += sources.gather(root, work / "docs")
        if problems:
            return problems
        shutil.copytree(HERE / "theme", work / "theme")
        shutil.copyfile(ROOT / "web" / "public" / "icon.svg", work / "theme" / "icon.svg")
        config = work / "mkdocs.yml"
        config.write_text(f"{(HERE / 'mkdocs.yml').read_text()}nav: {json.dumps(entries)}\n")
        done = subprocess.run([MKDOCS, "build", "--strict", "-f", config, "-d", site], capture_output=True, text=True)
    if done.returncode:
        return [f"mkdocs failed:\n{done.stdout}{done.stderr}"]
    (site / "404.html").unlink()  # its links work only at the root of a web server
    search.write_scripts(site, root)
    return check.problems(site)


def main() -> int:
    argparse.ArgumentParser(prog="./dev docs", description=__doc__).parse_args()
    site = ROOT / "build" / "docs"
    if problems := build(ROOT, site):
        print(*problems, sep="\n", file=sys.stderr)
        return 1
    print(f"    {len(list(site.rglob('*.html')))} pages; open {site.relative_to(ROOT)}/index.html")
    print(f"    {words.summary()}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
