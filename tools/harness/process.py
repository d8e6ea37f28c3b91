"""A Run owns a temporary folder, ports and child processes; leaving it ends every child, by its pid."""
import atexit
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

SANITIZER_REPORT = re.compile(r"(ERROR|WARNING): (Address|Leak|Thread)Sanitizer|\S+:\d+:\d+: runtime error: ")


def inherited_environment():
    """Without the variables that declare model providers: a test must never call a developer's own accounts."""
    endings = ("_API_KEY", "_BASE_URL", "_API_VERSION", "_MODELS")
    return {name: value for name, value in os.environ.items() if not name.endswith(endings)}


class Failure(Exception):
    """An expectation about the processes did not hold; the message says which."""


def wait_until(condition, timeout, what, every=0.02):
    """Polls until condition() is true and returns its value; a Failure after `timeout` seconds."""
    deadline = time.monotonic() + timeout
    while True:
        began = time.monotonic()
        value = condition()
        if value:
            return value
        if time.monotonic() >= deadline:
            raise Failure(f"not within {timeout:g} s: {what() if callable(what) else what}")
        # A condition that starts a program would otherwise take a core from the nodes that it waits for.
        time.sleep(max(every, min(time.monotonic() - began, 0.5)))


class Ports:
    """Free ports below the range from which the kernel takes the ports of outgoing connections, so that
    the port of a node that is down is not taken meanwhile."""
    first, end = 20000, 32000
    # A class's Run and a test's are open together, and a port that one has given may not be bound yet.
    _given = set()
    _lock = threading.Lock()

    @classmethod
    def take_part(cls, place, parts):
        """From now on, of so many equal parts the one with this number (from 0): others use the rest."""
        size = (cls.end - cls.first) // parts
        cls.first += place * size
        cls.end = cls.first + size

    def __init__(self):
        self._own = set()

    def next(self, count=1):
        """The first of so many in a row."""
        firsts = range(self.first, self.end - count + 1)
        with self._lock:
            for port in random.SystemRandom().sample(firsts, min(200, len(firsts))):
                row = range(port, port + count)
                if self._given.isdisjoint(row) and all(map(self._is_free, row)):
                    self._given.update(row)
                    self._own.update(row)
                    return port
        raise Failure(f"no free port between {self.first} and {self.end}")

    def release(self):
        with self._lock:
            self._given.difference_update(self._own)
            self._own.clear()

    @staticmethod
    def _is_free(port):
        """Without SO_REUSEADDR: a server that does not set it cannot bind beside a connection in TIME_WAIT."""
        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            with socket.socket(type=kind) as probe:
                try:
                    probe.bind(("0.0.0.0", port))
                except OSError:
                    return False
        return True


class Process:
    def __init__(self, name, argv, log, env=None, cwd=None):
        self.name = name
        self.argv = [str(part) for part in argv]
        self.log = pathlib.Path(log)
        self.env = env
        self.cwd = cwd
        self.pass_fds = ()  # descriptors that it gets from us
        self._child = None

    def start(self):
        if self.alive():
            raise Failure(f"{self.name} runs already")
        with open(self.log, "ab") as out:
            self._child = subprocess.Popen(
                self.argv, stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT,
                env={**inherited_environment(), **(self.env or {})}, cwd=self.cwd, start_new_session=True,
                pass_fds=self.pass_fds)
        return self

    @property
    def pid(self):
        return self._child.pid if self._child else None

    def resident_bytes(self):
        with open(f"/proc/{self.pid}/smaps_rollup") as rollup:  # `status` counts some pages late
            return 1024 * next(int(line.split()[1]) for line in rollup if line.startswith("Rss:"))

    def alive(self):
        return self._child is not None and self._child.poll() is None

    @property
    def exit_code(self):
        """None while it runs; -9 after kill -9."""
        return self._child.poll() if self._child else None

    def signal(self, number):
        if self.alive():
            self._child.send_signal(number)

    def kill(self):
        """kill -9, and waits until the kernel has closed everything."""
        self.signal(signal.SIGKILL)
        if self._child:
            self._child.wait()

    def wait_exit(self, timeout):
        try:
            return self._child.wait(timeout)
        except subprocess.TimeoutExpired:
            raise Failure(f"{self.name} still runs after {timeout:g} s\n{self.tail()}") from None

    def stop(self, timeout=30):
        """SIGTERM; the exit status."""
        self.signal(signal.SIGTERM)
        return self.wait_exit(timeout) if self._child else None

    def log_text(self):
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    def sanitizer_report(self):
        """The beginning of the first report in its log, or ""."""
        text = self.log_text()
        if "Sanitizer" not in text and "runtime error" not in text:
            return ""
        found = SANITIZER_REPORT.search(text)
        return "\n".join(text[found.start():].splitlines()[:80]) if found else ""

    def tail(self, lines=25):
        text = "\n".join(self.log_text().splitlines()[-lines:])
        return f"--- the end of the log of {self.name} ---\n{text}\n"


class Run:
    """with Run() as run: ... Everything started through it ends with it."""
    open = set()

    def __init__(self, keep=False):
        self.keep = keep or bool(os.environ.get("KITH_KEEP"))
        self.ports = Ports()
        self.processes = []
        self.dir = None

    def __enter__(self):
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="kith-"))
        self.dir.chmod(0o755)  # NGINX's workers run as another user
        Run.open.add(self)
        atexit.register(self.close)  # Ctrl-C passes over a test's clean-ups
        return self

    def __exit__(self, *_):
        self.close()

    def process(self, name, argv, env=None, cwd=None):
        made = Process(name, argv, self.dir / f"{name}.log", env, cwd)
        self.processes.append(made)
        return made

    def path(self, name, text=None, mode=None):
        path = self.dir / name
        if text is not None:
            path.write_text(text)
        if mode is not None:
            path.chmod(mode)
        return path

    def tails(self, lines=25):
        return "".join(process.tail(lines) for process in self.processes if process.log.exists())

    def close(self):
        """A Failure when a sanitizer has reported anything, also at a process's exit."""
        Run.open.discard(self)
        atexit.unregister(self.close)
        for process in reversed(self.processes):
            process.signal(signal.SIGTERM)
        deadline = time.monotonic() + 3
        for process in reversed(self.processes):
            while process.alive() and time.monotonic() < deadline:
                time.sleep(0.02)
            process.kill()
        self.ports.release()
        # tools/runner sets the variable; the logs of a benchmark are large and are left unread.
        watched = self.processes if "ASAN_OPTIONS" in os.environ else []
        reports = [f"{process.name}: {report}" for process in watched if (report := process.sanitizer_report())]
        if self.dir and not self.keep:
            shutil.rmtree(self.dir, ignore_errors=True)
        elif self.dir:
            print(f"kept: {self.dir}", file=sys.stderr)
        if reports:
            raise Failure("a sanitizer reported on " + "\n".join(reports))


def terminate_as_exit():
    """SIGTERM ends this program as Ctrl-C does: through the `with` blocks, so that no child stays."""
    def leave(*_):
        raise SystemExit(143)
    signal.signal(signal.SIGTERM, leave)


def run_tool(argv, text=None, timeout=60, env=None):
    """Runs a short command with `text` as its input; its standard output."""
    done = subprocess.run([str(part) for part in argv], input=text or "", capture_output=True, text=True,
                          timeout=timeout, env={**inherited_environment(), **(env or {})})
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, argv))}: exit status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout
