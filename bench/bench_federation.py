"""Federation: CPU for a SAML response, an LDAP bind and an LDAP search

A SAML response has two RSA-2048 signatures. Kith and slapd serve the same 10,000 users over LDAP. slapd checks a salted
SHA-1 for each bind. Kith computes scrypt for a user's first bind, and wins the repeated ones by its password cache.
With 100,000 users, the peer is Kith with 10,000.

Details:

CPU is the scheduler's account of all of the server's threads. Figures are medians of the rounds, taken in turns with
the peer.

- saml_response: a Response and its assertion, both signed, against two signatures of `openssl speed`.
- ldap_bind, ldap_search: a Company node with a file of users, against slapd with mdb, an index on uid and no log. 8
  connections without TLS each have one request outstanding. A search finds one user by uid and returns three
  attributes. Kith logs each bind.
- The repeated binds are of 10,000 different users. The first bind of a user in each `passwordCacheTTL` costs a scrypt,
  which is ldap_first_bind, at the strength of `kith hash-password`.
- The rows with 100k have 100,000 users, of whom every tenth is asked for, against Kith with 10,000.
"""

import json
import statistics
import time
from typing import Any, Callable

import federation_saml
from bench_provider import Row, cheapest_hash, row
from harness import journey_files, ldap
from harness.cluster import PASSWORD, password_hash
from harness.cpu import cpu_ns
from harness.ldap import BASE
from harness.process import Failure, Process

CONNECTIONS = 8
USERS, SERVICE = f"ou=users,{BASE}", f"cn=root,{BASE}"
STRONG_USERS = 16
TITLES = {
    "saml_response_cpu_us": "CPU per SAML response",
    "ldap_bind_cpu_us": "CPU per repeated bind",
    "ldap_search_cpu_us": "CPU per search",
    "ldap_bind_100k_cpu_us": "CPU per repeated bind, 100,000 users",
    "ldap_search_100k_cpu_us": "CPU per search, 100,000 users",
    "ldap_first_bind_cpu_us": "CPU per first bind",
}


class Server:
    """Its users are u0, u1 and so on. Requests name `asked` of them, evenly spread."""

    def __init__(self, process: Process, port: int, count: int, asked: int):
        self.process, self.port = process, port
        names = [f"u{number}" for number in range(0, count, count // asked)]
        self.binds = [ldap.bind_request(f"uid={name},{USERS}", PASSWORD) for name in names]
        self.searches = [ldap.search_request(BASE, ldap.equal("uid", name), "cn", "mail", "uid") for name in names]

    def cpu_us(self, requests: list[bytes], entries: int) -> float:
        """For each of the requests, all of which must succeed with so many entries."""
        clients = [ldap.Client(self.port) for _ in range(CONNECTIONS)]
        for client in clients:
            client.bind(SERVICE, "root")
        before = cpu_ns(self.process.pid)
        for first in range(0, len(requests), CONNECTIONS):
            busy = list(zip(clients, requests[first : first + CONNECTIONS]))
            for client, request in busy:
                client.send(request)
            for client, _ in busy:
                result = client.receive()
                if result.code != 0 or len(result.entries) != entries:
                    raise Failure(f"{self.process.name}: {result}")
        used = cpu_ns(self.process.pid) - before
        for client in clients:
            client.close()
        return float(used / len(requests) / 1000)

    def bind_cpu_us(self) -> float:
        return self.cpu_us(self.binds, 0)

    def search_cpu_us(self) -> float:
        return self.cpu_us(self.searches, 1)


def claims_of(number: int) -> dict[str, str]:
    return {"name": f"User {number}", "family_name": str(number), "email": f"u{number}@example.test"}


def start_kith(bench: Any, count: int, asked: int) -> Server:
    cheap, strong, port = cheapest_hash(), password_hash(PASSWORD, ln=15), bench.run.ports.next()
    users = [{"username": f"u{number}", "passwordHash": cheap, "claims": claims_of(number)} for number in range(count)]
    users += [{"username": f"strong{number}", "passwordHash": strong} for number in range(STRONG_USERS)]
    file = bench.run.path(f"users-{count}.jsonl", "".join(json.dumps(user) + "\n" for user in users))

    provider = {"uri": f"ldap://127.0.0.1:{port}", "baseDN": BASE, "connector": "local"}
    node = journey_files.company(bench.run, bench.program("kith"), name=f"ldap{count}")
    node.add(
        {
            "connectors": [
                {"name": "local", "type": "local", "enabled": True, "loginPath": "/local", "usersFile": str(file)}
            ]
        }
    )
    node.add({"ldapProvider": {**provider, "serviceAccounts": [{"dn": SERVICE, "password": "root"}]}})
    began = time.monotonic()
    node.start()
    bench.say(f"{count} users: ready in {time.monotonic() - began:.1f} s, {node.process.resident_bytes() >> 20} MiB")
    return Server(node.process, port, count, asked)


def start_slapd(bench: Any, count: int) -> Server:
    entries = {BASE: {"objectClass": ["domain"], "dc": ["example"]}}
    entries[USERS] = {"objectClass": ["organizationalUnit"], "ou": ["users"]}
    for number in range(count):
        claims = claims_of(number)
        names = {"uid": [f"u{number}"], "cn": [claims["name"]], "sn": [claims["family_name"]]}
        more = {"mail": [claims["email"]], "displayName": [claims["name"]], "userPassword": [ldap.ssha(PASSWORD)]}
        entries[f"uid=u{number},{USERS}"] = {"objectClass": ["inetOrgPerson"], **names, **more}
    slapd = ldap.Slapd(bench.run, "slapd", entries).start()
    return Server(slapd.process, slapd.port, count, count)


def measure_ldap(bench: Any) -> list[Row]:
    rounds, count = (1, 400) if bench.small else (5, 10_000)
    kith, slapd, large = (
        start_kith(bench, count, count),
        start_slapd(bench, count),
        start_kith(bench, 10 * count, count),
    )
    steps: list[Callable[[], float]] = [server.bind_cpu_us for server in (kith, slapd, large)]
    steps += [server.search_cpu_us for server in (kith, slapd, large)]
    turns = []
    for number in range(rounds + 1):  # the first fills the caches of both
        turns.append([step() for step in steps])
        order = "bind and search, each at Kith, slapd and Kith with ten times the users"
        bench.say(f"round {number}: {json.dumps([round(value, 1) for value in turns[-1]])} µs ({order})")
    medians = [float(statistics.median(values)) for values in zip(*turns[1:])]
    bind, peer_bind, large_bind, search, peer_search, large_search = medians
    first = kith.cpu_us([ldap.bind_request(f"uid=strong{n},{USERS}", PASSWORD) for n in range(STRONG_USERS)], 0)
    for server in (kith, slapd, large):
        server.process.stop()
    return [
        row("ldap_bind_cpu_us", "µs", bind, "slapd", peer_bind, goal=1.0),
        row("ldap_search_cpu_us", "µs", search, "slapd", peer_search, goal=1.0),
        row("ldap_bind_100k_cpu_us", "µs", large_bind, "10,000 users", bind, goal=1.0),
        row("ldap_search_100k_cpu_us", "µs", large_search, "10,000 users", search, goal=1.0),
        row("ldap_first_bind_cpu_us", "µs", first, "slapd", peer_bind),
    ]


def measure(bench: Any) -> list[Row]:
    return federation_saml.measure(bench) + measure_ldap(bench)
