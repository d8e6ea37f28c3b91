"""Nodes of a cluster without a gateway (bench/state_node.cpp), which take commands on a Unix socket."""
import json
import socket
import time

from .process import Failure, wait_until


class BareNode:
    """`program` is kith-bench-state. It keeps its node key, so that it is the same node when it starts again, and then
    knows those who are in `seeds` by then. With a `lan` (netns.py) it runs on the host of its name."""

    def __init__(self, run, program, name, seeds=(), journal=None, lan=None):
        self.name, self.seeds = name, seeds
        host = lan.address(name) if lan else "127.0.0.1"
        self.membership, data = (f"/ip4/{host}/tcp/{run.ports.next()}" for _ in range(2))
        self._socket = run.dir / f"{name}.sock"
        argv = [program, name, self.membership, data, run.dir / f"{name}.key", self._socket, journal or "-"]
        self.process = run.process(name, lan.command(name, argv) if lan else argv)
        self._argv = self.process.argv
        self._connection, self._answers = None, None
        self.began = 0

    def start(self):
        """Its beginning is noted; answers as soon as it takes commands, which may be long after."""
        self._socket.unlink(missing_ok=True)
        self.began = time.monotonic_ns()
        self.process.argv = self._argv + [seed.membership for seed in self.seeds]
        self.process.start()
        self._connection = wait_until(self._connect, 120, f"{self.name} takes commands", every=0.005)
        self._answers = self._connection.makefile("r")
        return self

    def _connect(self):
        if not self.process.alive():
            raise Failure(f"{self.name} ended with {self.process.exit_code}\n{self.process.tail()}")
        connection = socket.socket(socket.AF_UNIX)
        try:
            connection.connect(str(self._socket))
            return connection
        except OSError:
            connection.close()
            return None

    def tell(self, *words):
        self._connection.sendall((" ".join(map(str, words)) + "\n").encode())

    def answer(self):
        line = self._answers.readline()
        if not line:
            raise Failure(f"{self.name} does not answer\n{self.process.tail()}")
        answer = json.loads(line)
        if "error" in answer:
            raise Failure(f"{self.name}: {answer['error']}")
        return answer

    def ask(self, *words):
        self.tell(*words)
        return self.answer()

    def status(self):
        return self.ask("status")

    def wait(self, condition, what, timeout=120, every=0.02):
        return wait_until(lambda: (lambda status: status if condition(status) else None)(self.status()), timeout,
                          lambda: f"{self.name}: {what}; {self.status()}", every)

    def wait_ready(self):
        """The status; ready_at counts from its start, in seconds."""
        status = self.wait(lambda status: status["ready_at"] > 0, "ready")
        status["ready_after"] = (status["ready_at"] - self.began) / 1e9
        return status

    def kill(self):
        """kill -9. What it was asked stays without an answer."""
        self.process.kill()
        self._answers.close()
        self._connection.close()

    def stop(self):
        self.ask("stop")
        self._connection.close()
        self.process.wait_exit(60)


def settle(nodes):
    """Waits until each is ready and has a link to all others."""
    for node in nodes:
        node.wait(lambda status: status["ready_at"] > 0 and status["peers"] == len(nodes) - 1,
                  f"ready, with {len(nodes) - 1} peers")
