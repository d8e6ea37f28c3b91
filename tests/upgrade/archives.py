"""What each release has left is one archive, recorded/RELEASE.tar.xz. A process unpacks it when it first needs it."""

import functools
import io
import pathlib
import tarfile
import tempfile

ARCHIVES = pathlib.Path(__file__).resolve().parent / "recorded"


@functools.cache
def _scratch():
    """It is removed when the process ends."""
    return tempfile.TemporaryDirectory(prefix="kith-recorded-")


def _unpack(release, folder):
    with tarfile.open(ARCHIVES / f"{release}.tar.xz") as archive:
        for member in archive:
            (folder / member.name).parent.mkdir(parents=True, exist_ok=True)
            (folder / member.name).write_bytes(archive.extractfile(member).read())


def unpacked(path):
    """Returns this process's copy of a recorded file or folder, such as "0.5.0/journeys/grow"."""
    release, _, rest = path.partition("/")
    folder = pathlib.Path(_scratch().name, release)
    if not folder.exists():
        _unpack(release, folder)
    return folder / rest


class Fixture:
    """A class attribute that is a recorded folder, so that collecting the tests unpacks nothing."""

    def __init__(self, path):
        self.path = path

    def __get__(self, *_):
        return unpacked(self.path)


def begin_anew(release):
    """Gives a recording an empty folder in place of the archive's files."""
    pathlib.Path(_scratch().name, release).mkdir()


def repack(release):
    """Writes the archive from the unpacked folder. It holds the files' names and bytes, and no owner or time."""
    folder = unpacked(release)
    with tarfile.open(ARCHIVES / f"{release}.tar.xz", "w:xz") as archive:
        for file in sorted(path for path in folder.rglob("*") if path.is_file()):
            member = tarfile.TarInfo(str(file.relative_to(folder)))
            member.size = file.stat().st_size
            archive.addfile(member, io.BytesIO(file.read_bytes()))
