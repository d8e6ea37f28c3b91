"""Thousands of slow clients from one process: PORT HOST COUNT KINDS. Ends when its standard input does, and tells as
JSON how many there were, and how many of them the server has ended.

  head   sends a request line and then a header now and then, without an end
  body   announces a long body and sends a byte of it now and then
  read   asks for a long answer and takes a little of it now and then

Whoever is ended begins anew, so that there are always as many."""
import json
import resource
import select
import socket
import struct
import subprocess
import sys
import time

PAUSE = 2.0  # between two signs of life of a client
AT_A_TIME = 10  # new ones per round: others are to come in between
HARD = struct.pack("ii", 1, 0)  # leave nothing behind in the kernel
BEGINNINGS = {
    "head": "GET /public/echo HTTP/1.1\r\nHost: {host}\r\n",
    "body": "POST /public/upload HTTP/1.1\r\nHost: {host}\r\nContent-Length: 1000000\r\n\r\nx",
    "read": "GET /public/download?n=4000000 HTTP/1.1\r\nHost: {host}\r\n\r\n",
}


class Client:
    def __init__(self, port, kind, beginning):
        self.kind = kind
        self.socket = socket.socket()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, HARD)
        if kind == "read":
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        self.socket.setblocking(False)
        self.socket.connect_ex(("127.0.0.1", port))
        self.beginning = beginning

    def live(self):
        """A sign of life. False when the server has ended the connection."""
        try:
            if self.beginning:
                self.socket.send(self.beginning)
                self.beginning = b""
            elif self.kind == "read":
                return self.socket.recv(16) != b""
            else:
                self.socket.send(b"X-A: b\r\n" if self.kind == "head" else b"x")
                return self.socket.recv(4096) != b""
        except BlockingIOError:
            pass
        except OSError:
            return False
        return True


class Crowd:
    def __init__(self, port, host, count, kinds):
        self.port, self.count, self.kinds = port, count, kinds
        self.beginnings = {kind: text.format(host=host).encode() for kind, text in BEGINNINGS.items()}
        self.clients, self.begun, self.ended = [], 0, 0

    def begin(self):
        kind = self.kinds[self.begun % len(self.kinds)]
        self.begun += 1
        return Client(self.port, kind, self.beginnings[kind])

    def run(self):
        at, told = 0, False
        while not select.select([sys.stdin], [], [], PAUSE / self.count)[0]:
            for _ in range(min(AT_A_TIME, self.count - len(self.clients))):
                self.clients.append(self.begin())
            if len(self.clients) == self.count and not told:
                print("all are there", flush=True)
                told = True
            # Each has its turn once in a PAUSE, and by itself: they know nothing of each other.
            due = int(time.monotonic() / PAUSE * self.count)
            for turn in range(max(at, due - self.count), due):
                place = turn % self.count
                if place < len(self.clients) and not self.clients[place].live():
                    self.ended += 1
                    self.clients[place].socket.close()
                    self.clients[place] = self.begin()
            at = due
        return {"begun": self.begun, "ended": self.ended}


class SlowClients:
    """A crowd in a process of its own. There are `count` of them when the constructor returns."""

    def __init__(self, port, count, kinds=("head",), host="localhost:8080", core=None):
        command = [sys.executable, __file__, str(port), host, str(count), *kinds]
        if core is not None:
            command[:0] = ["taskset", "-c", str(core)]
        self._child = subprocess.Popen(command, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self._child.stdout.readline()
        self._told = None

    def end(self):
        """What it tells; once more, too."""
        if self._told is None:
            self._told = json.loads(self._child.communicate(timeout=60)[0])
        return self._told


if __name__ == "__main__":
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    print(json.dumps(Crowd(int(sys.argv[1]), sys.argv[2], int(sys.argv[3]), sys.argv[4:]).run()))
