"""What all packages are made of: the build, its version, and the files below the prefix."""

import dataclasses
import gzip
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]


class PackagingError(Exception):
    """The message is for the person who runs `./dev package`."""


def run(*command: object, cwd: pathlib.Path | None = None, env: dict[str, str] | None = None) -> str:
    words = [str(word) for word in command]
    environment = {**os.environ, "LC_ALL": "C.UTF-8", **(env or {})}
    try:
        done = subprocess.run(words, cwd=cwd, env=environment, capture_output=True, text=True)
    except FileNotFoundError:
        raise PackagingError(f"{words[0]} is not installed") from None
    if done.returncode != 0:
        raise PackagingError(f"{words[0]} has failed:\n{done.stdout}{done.stderr}")
    return done.stdout


@dataclasses.dataclass(frozen=True)
class Release:
    version: str  # see package_version()
    commit: str
    time: int  # of the commit; every file gets it, so that the same build gives the same packages
    maintainer: str
    program: pathlib.Path  # one that runs on this machine


def package_version(version: str, commit: str, seconds: int, tags: list[str]) -> str:
    """0.3.0 at its tag, and 0.3.0~git20261226110854.21df2769 on the way there.

    The program has the version of the next release, and dpkg sorts a tilde before everything, even before the end.
    """
    if version in tags or f"v{version}" in tags:
        return version
    return f"{version}~git{time.strftime('%Y%m%d%H%M%S', time.gmtime(seconds))}.{commit[:8]}"


def unknown_commits_maintainer() -> str:
    """The author of the checkout, or else an address that is well formed, as lintian demands, and nobody's."""
    try:
        return run("git", "log", "-1", "--format=%an <%ae>", cwd=ROOT)
    except PackagingError:
        return "Kith maintainers <maintainers@kith.invalid>"


def release_of(program: pathlib.Path) -> Release:
    """The program says which commit it is; git, where it knows that commit, says the rest."""
    said = run(program, "version")
    found = re.fullmatch(r"kith (\S+) \(commit (\S+)\)\n", said)
    if not found:
        raise PackagingError(f"{program} names no version and commit: {said!r}")
    version, commit = found.groups()
    try:
        seconds, author = run("git", "log", "-1", "--format=%ct %an <%ae>", commit, "--", cwd=ROOT).split(" ", 1)
        tags = run("git", "tag", "--points-at", commit, cwd=ROOT).split()
    except PackagingError:
        seconds, author, tags = str(int(time.time())), unknown_commits_maintainer(), []
    seconds = os.environ.get("SOURCE_DATE_EPOCH", seconds)
    if "DEBEMAIL" in os.environ:
        author = f"{os.environ.get('DEBFULLNAME', 'Kith maintainers')} <{os.environ['DEBEMAIL']}>"
    return Release(package_version(version, commit, int(seconds), tags), commit, int(seconds), author.strip(), program)


def write(path: pathlib.Path, content: str | bytes, mode: int = 0o644) -> None:
    """Compressed if the name ends in .gz."""
    data = content.encode() if isinstance(content, str) else content
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(gzip.compress(data, mtime=0) if path.suffix == ".gz" else data)
    path.chmod(mode)


def write_tar(
    path: pathlib.Path, folder: pathlib.Path, names: list[str], release: Release, owner: int = 0
) -> pathlib.Path:
    """The same files give the same bytes. Compressed if the name ends in gz."""
    options = ["--sort=name", f"--owner={owner}", f"--group={owner}", "--numeric-owner", f"--mtime=@{release.time}"]
    options += ["--use-compress-program=gzip -9n"] if path.name.endswith("gz") else []
    run("tar", *options, "-cf", path, "-C", folder, *names)
    return path


def clear_output(out: pathlib.Path) -> None:
    """Removes the packages of an earlier run, and nothing else."""
    out.mkdir(parents=True, exist_ok=True)
    for pattern in ("kith_*.deb*", "kith-*-linux-*.tar.gz*", "kith-*-image.tar*", "kith-*-chart.tgz", "SHA256SUMS"):
        for path in out.glob(pattern):
            path.unlink()


def finish_output(out: pathlib.Path, made: list[pathlib.Path]) -> None:
    """Writes the checksums, and lists all files with their sizes."""
    sums = out / "SHA256SUMS"
    sums.write_text("".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in made))
    for path in [*made, sums]:
        print(f"    {path.stat().st_size / 1e6:6.2f} MB  {os.path.relpath(path)}")


def fill_prefix(folder: pathlib.Path, program: pathlib.Path, prefix: str) -> None:
    """The stripped program and the files of packaging/files.txt, for an installation below `prefix`."""
    (folder / "bin").mkdir(parents=True)
    # LLVM's knows every architecture.
    run(
        "llvm-strip-19",
        "--strip-all-gnu",
        "--remove-section=.comment",
        "--remove-section=.note",
        "-o",
        folder / "bin/kith",
        program,
    )
    (folder / "bin/kith").chmod(0o755)
    for line in (ROOT / "packaging/files.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            source, destination = line.split()
            write(folder / destination, (ROOT / source).read_text().replace("/usr/bin/kith", f"{prefix}/bin/kith"))


def fresh_folder(folder: pathlib.Path) -> pathlib.Path:
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    return folder


def needed_libraries(path: pathlib.Path) -> list[str]:
    """The sonames that an ELF file names itself."""
    return re.findall(r"\(NEEDED\).*\[(.*)\]", run("readelf", "--dynamic", path))
