"""RSA keys of 2,048 bits. Making one takes half a second, so all workers and runs share them in the user's cache."""

from .peers import cache_folder, exclusively
from .process import run_tool

_taken: list[str] = []


def take() -> str:
    """A private key as PKCS #8 in PEM. It differs from all that were taken since release_all()."""
    folder = cache_folder("test-keys")
    with exclusively(folder):
        file = folder / f"rsa-{len(_taken)}.pem"
        if not file.exists():
            draft = file.with_suffix(".new")
            draft.write_text(run_tool(["openssl", "genrsa", "2048"]))
            draft.replace(file)
        _taken.append(key := file.read_text())
    return key


def release_all() -> None:
    _taken.clear()
