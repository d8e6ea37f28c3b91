"""One node, as an operator sees it: a folder of files, a process, commands and HTTP."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
from typing import Any, Iterator, Optional

from harness.admin import API
from harness.browser import Browser, Response
from harness.process import Run, inherited_environment

from .model import Scope
from .parts import Refused

Json = dict[str, Any]
# Only ever a Host header: each request is routed to a node's port.
HOST = "app.example.test"
ORIGIN = f"https://{HOST}"
NO_ANSWER = (OSError, http.client.HTTPException)
# Above the 5 seconds for which a command or a request waits for a silent member.
REQUEST_SECONDS = 30
COMMAND_SECONDS = 120


def verdict(response: Response) -> Optional[bool]:
    """The result of a probe."""
    return True if response.status == 200 else False if response.status in (302, 303, 401, 403, 404) else None


def accepted(response: Response) -> Any:
    """The JSON of a response to an act."""
    if response.status // 100 != 2:
        raise Refused(f"{response.method} {response.url}: {response.status} {response.text[:300]}")
    return response.json() if response.body else {}


def write_privately(path: pathlib.Path, text: str) -> None:
    draft = path.with_name(f".{path.name}.new")
    draft.touch(0o600)
    draft.write_text(text)
    draft.replace(path)


class Visitor(Browser):
    """A browser behind a load balancer that ends TLS."""

    def request(self, method: str, url: str, body: Any = None, headers: Any = None, fresh: bool = False) -> Response:
        return super().request(method, url, body, {"X-Forwarded-Proto": "https", **(headers or {})}, fresh)


class Node:
    def __init__(self, run: Run, name: str, site: int, program: pathlib.Path) -> None:
        self.name, self.site = name, site
        self.folder = run.path(name)
        self.disk, self.file, self._program = self.folder / "data", self.folder / "kith.yaml", self.folder / "kith"
        for folder in (self.folder, self.disk, self.folder / "secrets"):
            folder.mkdir(0o700)
        self.port: int = run.ports.next()
        self.address: Any = ("127.0.0.1", self.port)
        self.admin_port = 0  # where it has `admin.address`
        # Of two clusters, each for membership and for data.
        self.mesh_ports: list[int] = [run.ports.next() for _ in range(4)]
        self.secrets: dict[str, str] = {}
        self._environment = {"KITH_SECRET_PROVIDER": f"credentials://{self.folder}/secrets"}
        self.process = run.process(name, [self._program, "run", "-c", self.file], dict(self._environment), self.folder)
        self.install(program)
        self.is_running = self.is_paused = self.is_cut_off = False
        self.is_old = False  # its last start or hot restart was with the previous release
        self.disk_fault = ""  # "full" or "read-only"
        self.lacks_secret = self.has_wrong_clock = self.is_ahead = False
        self.had_wrong_clock = False
        self.has_misdated_start = False  # after that, it has started on a disk that could not save the incarnation
        self.unjoined: set[Scope] = set()  # it began with an empty disk, and has not met these members since
        self._is_unsaved = False  # it has met them, but its disk was faulty
        self.identity = 0  # counts its empty disks
        self.left_behind: set[Node] = set()  # the members that it had at its last stop
        self.met: set[Node] = set()  # the members that it has seen, since both were last started

    def __repr__(self) -> str:
        return self.name

    @property
    def answers(self) -> bool:
        return self.is_running and not self.is_paused

    def install(self, program: pathlib.Path) -> None:
        """The program of its commands, and of its next start or hot restart."""
        self.program = program
        self._program.with_suffix(".new").symlink_to(program)
        os.replace(self._program.with_suffix(".new"), self._program)

    def set_secret(self, name: str, value: str) -> None:
        """An empty value removes it."""
        self.secrets[name] = value
        if value:
            write_privately(self.folder / "secrets" / name, value)
        else:
            (self.folder / "secrets" / name).unlink()

    def read_secrets_file(self) -> None:
        """From its next start, it also looks in secrets.yaml for a secret that is none of its credentials."""
        self._environment = {"CREDENTIALS_DIRECTORY": f"{self.folder}/secrets"}
        self.process.env.pop("KITH_SECRET_PROVIDER", None)
        self.process.env.update(self._environment)

    def try_command(self, *words: object) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [str(word) for word in (self._program, *words, "-c", self.file)],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=COMMAND_SECONDS,
            env=inherited_environment() | self._environment,
            cwd=self.folder,
        )

    def command(self, *words: object) -> subprocess.CompletedProcess[str]:
        """One that took effect: its exit status is 0, or 3 if a member has not confirmed it."""
        done = self.try_command(*words)
        if done.returncode not in (0, 3):
            raise Refused(f"kith {' '.join(map(str, words))}: exit status {done.returncode}: {done.stderr[:400]}")
        return done

    @contextlib.contextmanager
    def visitor(self) -> Iterator[Visitor]:
        with contextlib.closing(Visitor(ORIGIN, REQUEST_SECONDS).route(self.address)) as browser:
            yield browser

    def send(self, method: str, path: str, body: Any = None, bearer: str = "", **headers: str) -> Response:
        sent = {"Accept": "application/json", **{name.replace("_", "-"): value for name, value in headers.items()}}
        if bearer:
            sent["Authorization"] = f"Bearer {bearer}"
        if body is not None and not isinstance(body, str):
            body, sent["Content-Type"] = json.dumps(body), "application/json"
        with self.visitor() as browser:
            if self.admin_port and path.startswith(API):
                browser.route(("127.0.0.1", self.admin_port))
            return browser.request(method, path, body, sent)

    def api(self, method: str, path: str, body: Any = None) -> Any:
        return accepted(self.send(method, API + path, body, self.secrets["master-key"]))

    def state(self) -> str:
        """What /status says, or "" when nothing answers."""
        try:
            return str(self.send("GET", "/status").json()["status"]) if self.answers else ""
        except (*NO_ANSWER, ValueError):
            return ""

    @property
    def is_ready(self) -> bool:
        return self.state() == "up"

    def clusters(self) -> list[Json]:
        return list(self.api("GET", "/members")["clusters"])

    def is_degraded(self) -> bool:
        return any(cluster["degraded"] for cluster in self.clusters())

    def complains_of_disk(self) -> bool:
        return bool(re.search("space|full|read-only|cannot be (saved|written)", self.warnings(), re.IGNORECASE))

    def note_saving(self) -> None:
        """Only a faulty disk excuses a joiner that has not saved."""
        if self.disk_fault:
            self._is_unsaved = self._is_unsaved or bool(self.unjoined)
        elif self._is_unsaved and self.state() in ("up", "standby"):
            details = self.api("GET", "/status").get("warning_details", [])
            self._is_unsaved = any(each["code"] == "cluster_join_unsaved" for each in details)

    def unjoined_on_disk(self) -> set[Scope]:
        """formats/identity.md: a node records all of its clusters together, once it has saved their state."""
        return {Scope.SITE, Scope.ALL} if self.unjoined or self._is_unsaved else set()

    def warnings(self) -> str:
        return "\n".join(self.api("GET", "/status")["warnings"])
