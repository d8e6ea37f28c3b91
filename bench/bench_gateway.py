"""Gateway: CPU, latency and memory, compared with NGINX, HAProxy and Apache

Each proxy has one core, and relays 1 KiB responses over 64 connections. Kith checks a session and a policy, sets
identity headers and logs. NGINX and HAProxy only proxy, and the better one is shown. Apache does Kith's job with
mod_auth_openidc and Redis, whose CPU counts too. Latency is measured at 70 % of the slowest proxy's highest rate.

Details:

Kith has the file of the journey Protect.
The upstream and the load generator share the other core, and connections are kept alive.
Figures are medians of the rounds, and CPU is the scheduler's account of all threads.

- tls: TLS 1.3 with ECDSA P-256, on established connections.
- handshake: sequential connections, each with a full X25519 handshake and one request. Kith also issues a ticket.
- p99: h2load sends at 70 % of the highest rate that wrk has just found for the slowest proxy. If one does not keep up,
  the round is repeated for all. h2load sends on all connections at once, so the latency is that of a queue of up to 64
  requests, and follows their CPU cost.
- idle connection: the growth of the process over 2,000 connections that carried one request each.
"""
import concurrent.futures
import http.client
import os
import re
import resource
import socket
import ssl
import statistics
import time
from collections.abc import Sequence
from typing import Any

from gateway_proxies import LOAD_CORE, Stage
from harness import front
from harness.process import Failure, run_tool

CONNECTIONS, IDLE = 64, 2000
TITLES = {
    "cpu_us_per_request_plain": "CPU per plain request",
    "cpu_us_per_request_tls": "CPU per TLS request",
    "cpu_us_per_tls_handshake": "CPU per TLS handshake",
    "cpu_us_per_request_64k": "CPU per 64 KiB response",
    "p99_us_at_70_percent": "Latency, p99",
    "bytes_per_idle_tls_connection": "Memory per idle TLS connection",
    "requests_per_cpu_second_vs_apache_oidc_redis": "Authenticated requests per core",
}

TLS_CLIENT = front.context()
try:
    TLS_CLIENT.set_ecdh_curve("X25519")  # a slower curve would hide all that the three do differently
except ssl.SSLError:
    pass  # Debian 12's Python cannot name this curve, which is its OpenSSL's first choice anyway


class Load:
    """What wrk saw, and what the proxy took for it."""

    def __init__(self, proxy, seconds, connections=CONNECTIONS, path="/page", tls=False):
        command = ["taskset", "-c", LOAD_CORE, "wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--latency"]
        for header in proxy.headers(tls):
            command += ["-H", header]
        before = proxy.cpu_seconds()
        told = run_tool(command + [proxy.url(path, tls)], timeout=seconds + 60)
        used = proxy.cpu_seconds() - before
        if "Non-2xx" in told or re.search(r"Socket errors: (?!connect 0, read \d+, write 0, timeout \d+)", told):
            raise Failure(f"{proxy.name}, {path}: {told}")
        requests = int(re.search(r"(\d+) requests in", told).group(1))
        self.cpu_us = 1e6 * used / requests
        self.rate = float(re.search(r"Requests/sec:\s+([\d.]+)", told).group(1))


def p99_us(bench, proxy, rate, seconds):
    """Of all requests at a fixed rate, in µs from sending one to the end of its answer. None if the rate is missed."""
    log = bench.run.dir / "h2load.log"
    log.unlink(missing_ok=True)
    command = ["taskset", "-c", LOAD_CORE, "h2load", "--h1", "-t1", f"-c{CONNECTIONS}", f"-D{seconds}",
               f"--rps={rate / CONNECTIONS:.3f}", f"--log-file={log}"]
    for header in proxy.headers():
        command += ["-H", re.sub("^Host:", ":authority:", header)]
    run_tool(command + [proxy.url()], timeout=seconds + 60)
    times = sorted(int(took) for _, status, took in map(str.split, log.read_text().splitlines()) if status == "200")
    if len(times) < 0.9 * rate * seconds:
        bench.say(f"{proxy.name} answered {len(times)} of {rate * seconds:.0f} requests")
        return None
    return times[len(times) * 99 // 100]


def p99_round(bench: Any, proxies: Sequence[Any], seconds: int) -> list[int]:
    """A shared machine changes its speed, so each round finds its own rate, and again if that is too high by then."""
    for _ in range(3):
        rate = 0.7 * min(Load(proxy, 1).rate for proxy in proxies)
        figures = [p99_us(bench, proxy, rate, seconds) for proxy in proxies]
        if None not in figures:
            return figures
    raise Failure("three times in a row, a proxy did not keep up with 70 % of its own rate")


def tls_cpu_us(stage, proxy, seconds):
    """For a request, from the middle of a load: with a slow curve its handshakes take a third of a turn."""
    with concurrent.futures.ThreadPoolExecutor() as beside:
        load = beside.submit(Load, proxy, seconds + 2, tls=True)
        time.sleep(1.5)
        cpu, answered = proxy.cpu_seconds(), stage.answered()
        time.sleep(seconds)
        cpu, answered = proxy.cpu_seconds() - cpu, stage.answered() - answered
        load.result()
    return 1e6 * cpu / answered


def new_tls_connection(proxy):
    """After a full handshake and one request. Not by wrk, which resumes wherever it was given a ticket."""
    connection = TLS_CLIENT.wrap_socket(socket.create_connection(("127.0.0.1", proxy.tls), 10))
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    connection.sendall("\r\n".join(["GET /page HTTP/1.1", *proxy.headers(tls=True), "", ""]).encode())
    answer = http.client.HTTPResponse(connection)
    answer.begin()
    if (answer.status, len(answer.read())) != (200, 1024):
        raise Failure(f"{proxy.name} answered {answer.status} with TLS")
    return connection


def handshake_cpu_us(proxy, seconds):
    before, end, made = proxy.cpu_seconds(), time.monotonic() + seconds, 0
    while time.monotonic() < end:
        new_tls_connection(proxy).close()
        made += 1
    return 1e6 * (proxy.cpu_seconds() - before) / made


def idle_bytes(proxy):
    """What one more TLS connection that waits costs the proxy."""
    connections = []

    def more(count):
        connections.extend(new_tls_connection(proxy) for _ in range(count))
        return proxy.resident_bytes()
    try:
        before = more(100)
        return (more(IDLE) - before) / IDLE
    finally:
        for connection in connections:
            connection.close()


def measure(bench):
    rounds, seconds = (1, 1) if bench.small else (7, 2)  # short turns: the machine's speed changes within seconds
    _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))  # those we start have it from us
    most = min(10000, files // 2 - 500)
    stage = Stage(bench, most)
    os.sched_setaffinity(0, {LOAD_CORE})  # a part of the load is made here
    proxies = stage.kith, stage.nginx, stage.haproxy
    rows = []

    def row(name, unit, figures, goal, better="lower"):
        """figures: lists by proxy. The peer is the best of the others."""
        middle = {proxy.name: statistics.median(values) for proxy, values in figures.items()}
        ours = middle.pop("kith")
        peer = (min if better == "lower" else max)(middle, key=middle.get)
        rows.append({"name": name, "unit": unit, "better": better, "goal": goal, "ours": ours, "peer_name": peer,
                     "peer": middle[peer]})
        bench.say(f"{name}: kith {ours:,.1f}, " + ", ".join(f"{who} {value:,.1f}" for who, value in middle.items()))

    def in_turns(measured, among=proxies):
        figures = {proxy: [] for proxy in among}
        for _ in range(rounds):
            for proxy in among:
                figures[proxy].append(measured(proxy))
        return figures

    for proxy in proxies:
        Load(proxy, 1)
    row("cpu_us_per_request_plain", "µs", in_turns(lambda proxy: Load(proxy, seconds).cpu_us), 1.0)
    row("cpu_us_per_request_tls", "µs", in_turns(lambda proxy: tls_cpu_us(stage, proxy, seconds)), 0.95)
    row("cpu_us_per_tls_handshake", "µs", in_turns(lambda proxy: handshake_cpu_us(proxy, seconds)), 1.0)
    row("cpu_us_per_request_64k", "µs", in_turns(lambda proxy: Load(proxy, seconds, path="/big").cpu_us), 1.0)
    latencies = [p99_round(bench, proxies, seconds) for _ in range(rounds)]
    row("p99_us_at_70_percent", "µs", dict(zip(proxies, zip(*latencies))), 1.0)
    row("bytes_per_idle_tls_connection", "B", {proxy: [idle_bytes(proxy)] for proxy in proxies}, 1.0)
    row("requests_per_cpu_second_vs_apache_oidc_redis", "1/s",
        in_turns(lambda proxy: 1e6 / Load(proxy, seconds).cpu_us, (stage.kith, stage.apache)), 25, "higher")
    for connections in (1, 10, 100) if bench.small else (1, 10, 100, 1000, most):
        for proxy in proxies:
            load = Load(proxy, 2 * seconds, connections)
            bench.point("CPU per request", "µs", "connections", proxy.name, connections, load.cpu_us)
            bench.point("Rate with one core", "requests/s", "connections", proxy.name, connections, load.rate)
    return rows
