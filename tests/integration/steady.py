"""What people do all the time while a node is reloaded or restarted."""
import json
import pathlib
import re
import signal
import subprocess
import threading
import time

from harness import front, websocket
from harness.testing import program

HOST = "localhost:8080"


class Traffic:
    """Requests all the time (traffic.py), until told() asks how they went."""

    def __init__(self, address, path="/public/echo"):
        script = pathlib.Path(__file__).parent / "traffic.py"
        self._child = subprocess.Popen(
            ["/usr/bin/python3", script, front.scheme(address), str(address[1]), HOST, path],  # with Debian's h2
            env={"PYTHONPATH": str(pathlib.Path(front.__file__).parents[1])}, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def told(self):
        return json.loads(self._child.communicate(timeout=90)[0])


def quick_application(run):
    """Starts one that can answer millions, at /whoami for who is logged in. Returns what puts it in a configuration."""
    port = run.ports.next()
    run.process(f"quick-{port}", [program("kith-demo-app"), port]).start()

    def change(config, _=None):
        config["http"]["accessLog"] = {"disabled": True}
        config["apps"].append({**config["apps"][0], "name": "quick", "routePatterns": ["/whoami"],
                               "upstream": f"http://127.0.0.1:{port}"})
    return change


class Flood:
    """As many requests for the quick application as there can be (wrk), none of which is made again."""

    def __init__(self, run, address, cookie, connections=16):
        self._wrk = run.process(f"wrk-{run.ports.next()}", [
            "wrk", "-t1", f"-c{connections}", "-d20m", "--timeout", "30s", "-H", f"Host: {HOST}", "-H", f"Cookie: {cookie}",
            "-H", "Accept: application/json",  # or who is not known would be sent to log in, which wrk counts as good
            f"{front.scheme(address)}://127.0.0.1:{address[1]}/whoami"]).start()

    def told(self):
        self._wrk.signal(signal.SIGINT)
        self._wrk.wait_exit(30)
        text = self._wrk.log_text()
        return {"requests": int(re.search(r"(\d+) requests in", text)[1]),
                "rate": float(re.search(r"Requests/sec: +(\S+)", text)[1]),
                "failures": re.findall(r"(?:Socket errors|Non-2xx).*", text)}


class Page(threading.Thread):
    """Keeps a stream open, and opens it anew as soon as it ends, as a page in a browser does."""

    def __init__(self, address, cookie):
        super().__init__(daemon=True)
        self.address, self.cookie = address, cookie
        self.opened = self.heard = 0
        self.problems = []
        self._going = True
        self.start()

    def run(self):
        while self._going:
            try:
                stream = self.open()
                self.opened += 1
            except (OSError, ValueError, IndexError) as problem:
                self.problems.append(f"{time.strftime('%H:%M:%S')} {problem!r}")
                time.sleep(0.05)
                continue
            try:
                while self._going:
                    self.hear(stream)
                    self.heard += 1
            except OSError:
                pass  # it has ended
            stream.close()

    def told(self):
        self._going = False
        self.join(30)
        return {"opened": self.opened, "heard": self.heard, "problems": self.problems}


class Chat(Page):
    """A WebSocket."""

    def open(self):
        chat = websocket.Client(self.address, HOST, "/ws", self.cookie)
        if chat.status != 101:
            raise ValueError(f"status {chat.status}")
        return chat

    @staticmethod
    def hear(chat):
        chat.send("hello")
        if chat.receive() != "hello":
            raise ConnectionError("closed")
        time.sleep(0.02)


class Ticker(Page):
    """An event stream."""

    def open(self):
        with front.connect(self.address, 30) as connection:
            connection.sendall(f"GET /sse?n=100000&ms=20 HTTP/1.1\r\nHost: {HOST}\r\nCookie: {self.cookie}\r\n\r\n".encode())
            stream = connection.makefile("rb")  # which keeps the connection open
        status = int(stream.readline().split()[1])
        if status != 200:
            raise ValueError(f"status {status}")
        return stream

    @staticmethod
    def hear(stream):
        if not stream.readline():
            raise ConnectionError("ended")


class Events(threading.Thread):
    """Reads server-sent events until they end."""

    def __init__(self, address, count, milliseconds, cookie=""):
        super().__init__(daemon=True)
        self.address, self.count, self.cookie = address, count, cookie
        self.path = f"/public/sse?n={count}&ms={milliseconds}"
        self.text = b""
        self.start()

    def run(self):
        with front.connect(self.address, 120) as connection:
            connection.sendall(f"GET {self.path} HTTP/1.1\r\nHost: {HOST}\r\nCookie: {self.cookie}\r\n"
                               "Connection: close\r\n\r\n".encode())
            while data := connection.recv(65536):
                self.text += data

    def heard(self):
        return len(re.findall(rb"data: event \d+\n", self.text))
