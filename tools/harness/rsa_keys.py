"""RSA keys of 2,048 bits. Making one takes half a second, so a test gets those of tests that have ended."""

from .process import run_tool

_free: list[str] = []
_taken: list[str] = []


def take() -> str:
    """A private key as PKCS #8 in PEM. It differs from all that were taken since release_all()."""
    try:
        key = _free.pop()
    except IndexError:
        key = run_tool(["openssl", "genrsa", "2048"])
    _taken.append(key)
    return key


def release_all() -> None:
    while _taken:
        _free.append(_taken.pop())
