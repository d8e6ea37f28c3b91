"""python3 -m package [--build FOLDER] [--out FOLDER] [--only deb|tarball]"""

import argparse
import hashlib
import os
import pathlib
import sys
import tempfile

from .common import ROOT, PackagingError, release_of
from .deb import make_deb
from .tarball import make_tarball

MAKERS = {"deb": make_deb, "tarball": make_tarball}


def make_packages(build: pathlib.Path, out: pathlib.Path, kinds: list[str]) -> list[pathlib.Path]:
    if not (build / "kith").exists():
        raise PackagingError(f"there is no program {build}/kith: build it first")
    release = release_of(build / "kith")
    out.mkdir(parents=True, exist_ok=True)
    for pattern in ("kith_*.deb*", "kith-*-linux-*.tar.gz*", "SHA256SUMS"):  # of an earlier run
        for path in out.glob(pattern):
            path.unlink()
    with tempfile.TemporaryDirectory(prefix="kith-package-") as work:
        made = [path for kind in kinds for path in MAKERS[kind](build, release, out, pathlib.Path(work))]
    sums = out / "SHA256SUMS"
    sums.write_text("".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in made))
    return [*made, sums]


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev package", description="Makes the .deb and the tarball.")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/tuned", help="a finished build")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "build/packages", help="where the packages go")
    parser.add_argument("--only", choices=MAKERS, help="make just this one")
    options = parser.parse_args()
    os.umask(0o022)
    try:
        made = make_packages(
            options.build.resolve(), options.out.resolve(), [options.only] if options.only else [*MAKERS]
        )
    except PackagingError as error:
        print(f"package: {error}", file=sys.stderr)
        return 1
    for path in made:
        print(f"    {path.stat().st_size / 1e6:6.2f} MB  {os.path.relpath(path)}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
