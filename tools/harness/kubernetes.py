"""A real kube-apiserver with its etcd, and Helm, from conda-forge. It checks and stores objects; no pod runs."""

import json
import ssl
import urllib.request
from typing import Any, Optional

from . import rsa_keys
from .peers import conda_package
from .process import Run, run_tool, wait_until

TOKEN = "test-token"


class ApiServer:
    def __init__(self, run: Run) -> None:
        self.run = run
        self.bin = conda_package("kubernetes-server=1.34.3", "etcd=3.4.16", "kubernetes-helm=4.2.0")
        self.port = run.ports.next()
        self.url = f"https://127.0.0.1:{self.port}"
        self.authority = run.dir / "certificates" / "apiserver.crt"

    def start(self, *flags: str) -> "ApiServer":
        run = self.run
        client, peer = (f"http://127.0.0.1:{run.ports.next()}" for _ in range(2))
        etcd = [f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}"]
        etcd += [f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"]
        run.process("etcd", [self.bin / "etcd", f"--data-dir={run.dir / 'etcd'}", *etcd]).start()
        key = run.path("accounts.key", rsa_keys.take())
        options = {
            "etcd-servers": client,
            "bind-address": "127.0.0.1",
            "advertise-address": "127.0.0.1",
            "endpoint-reconciler-type": "none",
            "secure-port": self.port,
            "cert-dir": self.authority.parent,
            "token-auth-file": run.path("tokens.csv", f"{TOKEN},admin,1,system:masters\n"),
            "service-account-key-file": key,
            "service-account-signing-key-file": key,
            "service-account-issuer": self.url,
            "service-cluster-ip-range": "10.0.0.0/24",
        }
        arguments = [f"--{name}={value}" for name, value in options.items()]
        server = run.process("kube-apiserver", [self.bin / "kube-apiserver", *arguments, *flags]).start()
        wait_until(self._is_ready, 180, server.tail, every=0.5)
        return self

    def _is_ready(self) -> bool:
        try:
            return bool(self.call("/api/v1/namespaces/default"))
        except OSError:
            return False

    def call(self, path: str, body: Any = None, method: Optional[str] = None) -> Any:
        """By default GET, or POST with a body. A status of 400 or above raises urllib's HTTPError."""
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
        request = urllib.request.Request(
            self.url + path, json.dumps(body).encode() if body else None, headers, method=method
        )
        context = ssl.create_default_context(cafile=self.authority)
        with urllib.request.urlopen(request, timeout=60, context=context) as response:
            return json.load(response)

    def helm(self, *words: object) -> str:
        server = ["--kube-apiserver", self.url, "--kube-token", TOKEN, "--kube-ca-file", self.authority]
        home = {"HOME": str(self.run.dir), "KUBECONFIG": str(self.run.dir / "no-kubeconfig")}
        return str(run_tool([self.bin / "helm", *server, *words], timeout=180, env=home))
