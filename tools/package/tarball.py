"""The tarball: a prefix to unpack into /usr/local, with a program that runs on any recent Linux."""

import pathlib
import platform

from . import sbom
from .common import ROOT, Release, fill_prefix, fresh_folder, run, write
from .portable import link_portable, oldest_glibc


def make_tarball(build: pathlib.Path, release: Release, out: pathlib.Path, work: pathlib.Path) -> list[pathlib.Path]:
    name = f"kith-{release.version}-linux-{platform.machine()}"
    folder = fresh_folder(work / name)
    program = work / "kith"
    static = sbom.compiled_in(build, link_portable(build, program))
    print(f"    the tarball's program needs glibc {oldest_glibc(program)} or later, and OpenSSL 3")
    fill_prefix(folder, program, "/usr/local")
    documents = folder / "share/doc/kith"
    for document in ("LICENSE", "CHANGELOG.md"):
        write(documents / document, (ROOT / document).read_text())
    write(documents / "THIRD-PARTY", sbom.license_texts(static))

    tarball = out / f"{name}.tar.gz"
    reproducible = ["--sort=name", "--owner=0", "--group=0", "--numeric-owner", f"--mtime=@{release.time}"]
    run("tar", *reproducible, "--use-compress-program=gzip -n", "-cf", tarball, "-C", work, name)
    return [tarball, sbom.write_sbom(tarball, release, static, sbom.linked_dynamically(build, program))]
