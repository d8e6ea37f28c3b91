"""Debian's pebble as an ACME authority. It, its DNS server and all that it validates are on loopback."""

import http.client
import json
import re
import ssl

from . import dns
from .front import certificate
from .process import Run, wait_until

DOMAINS = (f"app.{dns.ZONE}", f"www.{dns.ZONE}")


class Pebble:
    """It validates DOMAINS at http_port and tls_port. With external_keys, by id, each account needs one of them.

    With dns_port it asks that server for names, and starts none.
    """

    def __init__(
        self,
        run: Run,
        http_port: int,
        tls_port: int,
        seconds: int = 86400,
        external_keys: dict[str, str] | None = None,
        dns_port: int | None = None,
    ) -> None:
        port, self._management_port = run.ports.next(), run.ports.next()
        own = certificate(run, "pebble", "localhost")
        self.directory, self.ca_file = f"https://localhost:{port}/dir", own["certFile"]
        self._names = None if dns_port else dns.Dnsmasq(run)
        dns_port = self._names.port if self._names else dns_port
        settings = {
            "listenAddress": f"127.0.0.1:{port}",
            "managementListenAddress": f"127.0.0.1:{self._management_port}",
            "certificate": own["certFile"],
            "privateKey": own["keyFile"],
            "httpPort": http_port,
            "tlsPort": tls_port,
            "certificateValidityPeriod": seconds,
            "externalAccountBindingRequired": bool(external_keys),
            "externalAccountMACKeys": external_keys or {},
        }
        config = run.path("pebble.json", json.dumps({"pebble": settings}))
        self.process = run.process(
            "pebble",
            ["pebble", "-strict", "-config", config, "-dnsserver", f"127.0.0.1:{dns_port}"],
            # Every order is validated anew. A fifth of the nonces is refused, as a server may do.
            env={"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": "20"},
        )

    def start(self) -> None:
        if self._names:
            self._names.start([], {name: ["127.0.0.1"] for name in DOMAINS})
        self.process.start()
        wait_until(self._root, 30, self.process.tail, every=0.1)

    def _root(self) -> str:
        context = ssl.create_default_context(cafile=self.ca_file)
        context.check_hostname = False
        connection = http.client.HTTPSConnection("127.0.0.1", self._management_port, timeout=10, context=context)
        try:
            connection.request("GET", "/roots/0")
            return connection.getresponse().read().decode()
        except OSError:
            return ""
        finally:
            connection.close()

    def trusting(self) -> ssl.SSLContext:
        """A client that believes what this run of it has issued, and nothing else."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(cadata=self._root())
        return context

    def orders(self) -> int:
        return self.process.log_text().count("Added order ")

    def authorization_reads(self) -> int:
        return self.process.log_text().count("POST /authZ/")

    def serials(self) -> list[int]:
        """Of the certificates that it has issued, the oldest first."""
        return [int(text, 16) for text in re.findall(r"Issued certificate serial (\w+)", self.process.log_text())]
