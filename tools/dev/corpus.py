"""A fuzz corpus as one file, with a line of base64 for each input: corpus.py pack|unpack PACK FOLDER.

pack adds the folder's inputs to the file. unpack writes the file's inputs into the folder, named as libFuzzer would.
"""

import base64
import hashlib
import pathlib
import sys


def read(path: pathlib.Path) -> set[bytes]:
    return {base64.b64decode(line, validate=True) for line in path.read_text().split()} if path.exists() else set()


def pack(path: pathlib.Path, folder: pathlib.Path) -> None:
    inputs = read(path) | {file.read_bytes() for file in folder.iterdir()}
    # Sorted, so that a change shows the new inputs alone. The replayer runs the empty input anyway.
    path.write_text("".join(base64.b64encode(one).decode() + "\n" for one in sorted(inputs) if one))


def unpack(path: pathlib.Path, folder: pathlib.Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    for one in read(path):
        (folder / hashlib.sha1(one).hexdigest()).write_bytes(one)


if __name__ == "__main__":
    if len(sys.argv) != 4 or sys.argv[1] not in ("pack", "unpack"):
        sys.exit(__doc__)
    (pack if sys.argv[1] == "pack" else unpack)(pathlib.Path(sys.argv[2]), pathlib.Path(sys.argv[3]))
