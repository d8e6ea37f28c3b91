"""A node's front door, with TLS or without: the address says which. Certificates are not looked at."""
import http.client
import socket
import ssl

from .process import run_tool


class TlsAddress(tuple):
    """(host, port) where TLS is spoken."""


def scheme(address):
    return "https" if isinstance(address, TlsAddress) else "http"


def context(*protocols):
    made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    made.check_hostname, made.verify_mode = False, ssl.CERT_NONE
    made.set_ecdh_curve("prime256v1")  # a system may prefer one that takes ten times as long
    made.set_alpn_protocols(protocols)
    return made


_HTTP1 = context("http/1.1")


def connect(address, timeout):
    connection = socket.create_connection(address, timeout)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return _HTTP1.wrap_socket(connection) if isinstance(address, TlsAddress) else connection


def http_connection(address, timeout):
    connection = http.client.HTTPConnection(*address, timeout=timeout)
    connection.sock = connect(address, timeout)
    return connection


def certificate(run, name, *names):
    """A TLS profile with a certificate of its own authority, NAME.crt and NAME.pem in the run's folder."""
    profile = {"certFile": str(run.dir / f"{name}.crt"), "keyFile": str(run.dir / f"{name}.pem")}
    run_tool(["openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-x509", "-days", "2",
              "-subj", f"/CN={name}", "-addext", "subjectAltName=" + ",".join(f"DNS:{each}" for each in names),
              "-keyout", profile["keyFile"], "-out", profile["certFile"]])
    return profile
