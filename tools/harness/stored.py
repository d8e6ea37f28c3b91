"""Reads what a node has stored, and opens the sealed parts with its keys as docs/formats describes them."""

import base64
import contextlib
import json
import pathlib
import sqlite3
import struct
from typing import Any, Iterator

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

ENVELOPE = b"kith envelope 1"


def _derive(key: bytes, info: bytes, salt: bytes | None = None) -> bytes:
    return HKDF(hashes.SHA256(), 32, salt, info).derive(key)


def _open(key: bytes, sealed: bytes, bound: bytes) -> bytes:
    return AESGCM(key).decrypt(sealed[:12], sealed[12:], bound)


def _select(path: pathlib.Path, sql: str) -> list[Any]:
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as connection:
        connection.text_factory = bytes
        return connection.execute(sql).fetchall()


def _frames(data: bytes, key: bytes) -> Iterator[bytes]:
    data_key, at = _derive(key, b"kith journal data 1", data[32:64]), 80
    while data[at : at + 2] == b"\xb5\x4b" and at + 18 <= len(data):
        end = at + 18 + struct.unpack_from("<I", data, at + 2)[0]
        if end <= len(data):
            yield _open(data_key, data[at + 18 : end], data[:80])
        at = end


def _file_key(envelope: Any, key: bytes) -> bytes:
    for wrapped in envelope["keys"]:
        with contextlib.suppress(InvalidTag):
            inner = _open(_derive(key, ENVELOPE), base64.b64decode(wrapped), ENVELOPE)
            return _open(inner, base64.b64decode(envelope["sealed"]), ENVELOPE)
    raise InvalidTag


def _pages(path: pathlib.Path, key: bytes) -> Iterator[bytes]:
    [(manifest,)] = _select(path, "SELECT manifest FROM backup_manifest")
    file_key = _file_key(json.loads(json.loads(manifest)["key"]), key)
    for head, data in _select(path, "SELECT head, data FROM backup_pages"):
        page = _open(file_key, data, head) if json.loads(head)["sealed"] else data
        yield page
        for item in json.loads(page):
            if isinstance(item, list) and isinstance(item[-1], str):
                with contextlib.suppress(ValueError):
                    yield base64.b64decode(item[-1])


def plain_text(path: pathlib.Path, key: bytes) -> bytes:
    """All bytes of the file, and what is sealed in it. key: of the configured journal, and of backups."""
    data = path.read_bytes()
    pieces = [data]
    if path.name == "users.db":
        users_key = bytes.fromhex((path.parent / "users-key").read_text())
        pieces += [_open(users_key, body, row_id) for row_id, body in _select(path, "SELECT id, body FROM admin_rows")]
    elif data.startswith(b"kith log"):
        own = path.parents[1] / "journal-key"
        pieces += _frames(data, bytes.fromhex(own.read_text()) if own.exists() else key)
    elif data.startswith(b"SQLite") and b"CREATE TABLE backup_manifest" in data:
        pieces += _pages(path, key)
    return b"\n".join(pieces)


def files_with(folder: pathlib.Path, key: bytes, *words: str) -> set[str]:
    """The files below the folder that have one of the words, in any case."""
    found = set()
    for path in filter(pathlib.Path.is_file, folder.rglob("*")):
        with contextlib.suppress(FileNotFoundError):  # a running node replaces files
            text = plain_text(path, key).lower()
            if any(word.lower().encode() in text for word in words):
                found.add(str(path.relative_to(folder)))
    return found
