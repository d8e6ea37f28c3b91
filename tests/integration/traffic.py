"""Steady requests on kept connections, by HTTP/1.1 and HTTP/2 (Python's h2): SCHEME PORT HOST PATH. Ends when its
standard input does, and tells as JSON what it saw.

A request fails when it gets no answer or another than 200. It is made again, as browsers and balancers do it, when the
server has ended a kept connection without a word of answer to it (RFC 9110 section 9.2.2), or has said that it did not
look at it (RFC 9113 sections 6.8 and 8.7)."""
import asyncio
import json
import sys
import time

import h2.config
import h2.connection
import h2.errors
import h2.events

from harness import front

HTTP1, HTTP2, STREAMS = 6, 2, 4  # connections, connections, and requests at a time on each of these
PAUSE = 0.004
GOAWAY = 7  # a frame's type


class Ended(Exception):
    """The connection is over, and the request was not looked at."""


class Traffic:
    def __init__(self, scheme, port, host, path):
        self.scheme, self.port, self.host, self.path = scheme, port, host, path
        self.going = True
        self.requests = self.again = 0
        self.longest = 0.0
        self.failures = []

    async def open(self, protocol):
        tls = front.context(protocol) if self.scheme == "https" else None
        return await asyncio.open_connection("127.0.0.1", self.port, ssl=tls)

    def note(self, began, problem):
        self.requests += 1
        self.longest = max(self.longest, time.monotonic() - began)
        if problem:
            self.failures.append(f"{time.strftime('%H:%M:%S')} {problem}")

    async def http1(self):
        """One person after the other on one connection."""
        connection, used = None, False
        while self.going:
            began, problem = time.monotonic(), None
            while True:
                try:
                    if connection is None:
                        connection, used = await self.open("http/1.1"), False
                    status, goes_on = await self.ask(*connection)
                    problem = None if status == 200 else f"HTTP/1.1: status {status}"
                    used = True
                    if not goes_on:
                        connection[1].close()
                        connection = None
                except Ended:
                    connection[1].close()
                    connection = None
                    if used:
                        self.again += 1
                        continue
                    problem = "HTTP/1.1: a new connection ended without an answer"
                except (OSError, asyncio.IncompleteReadError) as error:
                    connection, problem = None, f"HTTP/1.1: {error!r}"
                break
            self.note(began, problem)
            await asyncio.sleep(PAUSE)

    async def ask(self, reader, writer):
        """(status, whether the connection goes on)"""
        writer.write(f"GET {self.path} HTTP/1.1\r\nHost: {self.host}\r\n\r\n".encode())
        try:
            first = await reader.read(1)
        except ConnectionError:
            first = b""
        if not first:
            raise Ended
        head = (first + await reader.readuntil(b"\r\n\r\n")).decode().lower()
        length = int(head.split("content-length: ")[1].split("\r\n")[0])
        await reader.readexactly(length)
        return int(head.split()[1]), "connection: close" not in head

    async def http2(self):
        """Connection after connection, each with as many requests at a time."""
        while self.going:
            began = time.monotonic()
            try:
                reader, writer = await self.open("h2")
            except OSError as error:
                self.note(began, f"HTTP/2: {error!r}")
                await asyncio.sleep(PAUSE)
                continue
            await Http2(self, reader, writer).run()
            writer.close()


class Http2:
    def __init__(self, traffic, reader, writer):
        self.traffic, self.reader, self.writer = traffic, reader, writer
        self.http = h2.connection.H2Connection(h2.config.H2Configuration(header_encoding="utf-8"))
        self.answers = {}  # by stream: what its request waits for
        self.status = {}
        self.last = None  # the last one that the server looks at, once it has said so
        self.over = False

    async def run(self):
        self.http.initiate_connection()
        self.send()
        hearing = asyncio.create_task(self.hear())
        await asyncio.gather(*(self.ask_on() for _ in range(STREAMS)))
        hearing.cancel()

    def send(self):
        self.writer.write(self.http.data_to_send())

    async def ask_on(self):
        while self.traffic.going and self.last is None and not self.over:
            began = time.monotonic()
            stream = self.http.get_next_available_stream_id()
            self.answers[stream] = asyncio.get_running_loop().create_future()
            self.http.send_headers(stream, [(":method", "GET"), (":scheme", self.traffic.scheme),
                                            (":path", self.traffic.path), (":authority", self.traffic.host)],
                                   end_stream=True)
            self.send()
            try:
                problem = await self.answers[stream]
            except Ended:
                self.traffic.again += 1
                return
            finally:
                del self.answers[stream]
            self.traffic.note(began, problem)
            await asyncio.sleep(PAUSE)

    def answer(self, stream, problem):
        waiting = self.answers.get(stream)
        if waiting and not waiting.done():
            waiting.set_exception(problem) if isinstance(problem, Exception) else waiting.set_result(problem)

    async def hear(self):
        try:
            while True:
                head = await self.reader.readexactly(9)
                frame = head + await self.reader.readexactly(int.from_bytes(head[:3], "big"))
                if head[3] == GOAWAY:  # h2 takes it for the end, and there are answers to come
                    self.hear_last_call(int.from_bytes(frame[9:13], "big"))
                    continue
                for event in self.http.receive_data(frame):
                    self.take(event)
                self.send()
        except (OSError, asyncio.IncompleteReadError):
            pass
        self.over = True
        for stream in list(self.answers):
            unseen = self.last is not None and stream > self.last
            self.answer(stream, Ended() if unseen else f"HTTP/2: the connection ended within request {stream}, {self.last}")

    def take(self, event):
        if isinstance(event, h2.events.ResponseReceived):
            self.status[event.stream_id] = dict(event.headers)[":status"]
        elif isinstance(event, h2.events.DataReceived):
            self.http.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        elif isinstance(event, h2.events.StreamEnded):
            status = self.status.pop(event.stream_id)
            self.answer(event.stream_id, None if status == "200" else f"HTTP/2: status {status}")
        elif isinstance(event, h2.events.StreamReset):
            refused = event.error_code == h2.errors.ErrorCodes.REFUSED_STREAM
            self.answer(event.stream_id, Ended() if refused else f"HTTP/2: reset with {event.error_code}")

    def hear_last_call(self, last):
        self.last = last
        for stream in list(self.answers):
            if stream > last:
                self.answer(stream, Ended())


async def main(scheme, port, host, path):
    traffic = Traffic(scheme, int(port), host, path)
    people = [asyncio.create_task(traffic.http1()) for _ in range(HTTP1)]
    people += [asyncio.create_task(traffic.http2()) for _ in range(HTTP2)]
    await asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)
    traffic.going = False
    await asyncio.wait_for(asyncio.gather(*people), 60)
    print(json.dumps({"requests": traffic.requests, "again": traffic.again, "failed": len(traffic.failures),
                      "failures": traffic.failures[:20], "longest_ms": round(traffic.longest * 1000)}))


asyncio.run(main(*sys.argv[1:]))
