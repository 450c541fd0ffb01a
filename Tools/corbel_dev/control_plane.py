"""A real etcd and kube-apiserver for tests, on free ports of the loopback interface. It has no nodes.

Python tests use `running`. Others run this file: it prints the path of the administrator's kubeconfig once the server
is ready, and removes everything when its standard input closes."""

import base64
import http.client
import json
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

PROGRAMS = Path(__file__).resolve().parents[2] / ".build/tools/control-plane"
START_SECONDS = 120


class ControlPlane:
    """`directory` has the logs, and the CA (`ca.crt`, `ca.key`) for both the server and its clients."""

    def __init__(self, directory: Path, stack: ExitStack):
        self.directory = directory
        self.kubeconfig = directory / "admin.kubeconfig"
        self._stack = stack
        self._processes: dict[str, subprocess.Popen] = {}
        self._port = self.reserve_port()

    def start(self, controllers: list[str]):
        self._write_certificates()
        self._write_kubeconfig()
        self._start_api_server(self._start_etcd())
        self._wait_until_ready()
        if controllers:
            self._start(
                "kube-controller-manager",
                "--kubeconfig=admin.kubeconfig",
                "--secure-port=0",
                "--leader-elect=false",
                "--cluster-signing-cert-file=ca.crt",
                "--cluster-signing-key-file=ca.key",
                f"--controllers={','.join(controllers)}",
            )

    def _write_certificates(self):
        self._write_certificate("ca", "/CN=kubernetes", "-addext", "keyUsage=critical,keyCertSign")
        leaf = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=critical,CA:FALSE"]
        self._write_certificate("server", "/CN=kube-apiserver", *leaf, "-addext", "subjectAltName=IP:127.0.0.1")
        self._write_certificate("admin", "/O=system:masters/CN=admin", *leaf)

    def _write_certificate(self, name: str, subject: str, *options: str):
        subprocess.run(
            [
                "openssl",
                "req",
                "-x509",
                "-newkey",
                "ec",
                "-pkeyopt",
                "ec_paramgen_curve:P-256",
                "-noenc",
                "-subj",
                subject,
                "-keyout",
                f"{name}.key",
                "-out",
                f"{name}.crt",
                *options,
            ],
            cwd=self.directory,
            check=True,
            capture_output=True,
        )

    def _write_kubeconfig(self):
        def data(name: str) -> str:
            return base64.b64encode((self.directory / name).read_bytes()).decode()

        cluster = {"server": f"https://127.0.0.1:{self._port}", "certificate-authority-data": data("ca.crt")}
        user = {"client-certificate-data": data("admin.crt"), "client-key-data": data("admin.key")}
        self.kubeconfig.write_text(
            json.dumps(
                {
                    "apiVersion": "v1",
                    "kind": "Config",
                    "current-context": "test",
                    "clusters": [{"name": "test", "cluster": cluster}],
                    "users": [{"name": "admin", "user": user}],
                    "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}],
                }
            )
        )

    def _start_etcd(self) -> str:
        """Returns the URL for clients."""
        url, peer = (f"http://127.0.0.1:{self.reserve_port()}" for _ in range(2))
        self._start(
            "etcd",
            "--data-dir=etcd",
            "--unsafe-no-fsync",
            "--heartbeat-interval=20",
            "--election-timeout=200",
            f"--listen-client-urls={url}",
            f"--advertise-client-urls={url}",
            f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}",
            f"--initial-cluster=default={peer}",
        )
        return url

    def _start_api_server(self, etcd: str):
        self.api_server_flags = [
            f"--etcd-servers={etcd}",
            "--bind-address=127.0.0.1",
            f"--secure-port={self._port}",
            # The endpoints of the Service `kubernetes` cannot have a loopback address.
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            "--tls-cert-file=server.crt",
            "--tls-private-key-file=server.key",
            "--client-ca-file=ca.crt",
            "--authorization-mode=Node,RBAC",
            "--service-cluster-ip-range=10.96.0.0/24",
            "--allow-privileged",
            "--service-account-issuer=https://kubernetes.default.svc",
            "--service-account-key-file=server.crt",
            "--service-account-signing-key-file=server.key",
        ]
        self._start("kube-apiserver", *self.api_server_flags)

    def reserve_port(self) -> int:
        """The kernel gives the port to nobody else, but a server that sets SO_REUSEADDR can listen on it."""
        reservation = self._stack.enter_context(socket.socket())
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        return reservation.getsockname()[1]

    def _start(self, name: str, *arguments: str):
        if not (PROGRAMS / name).exists():
            raise RuntimeError(f"{PROGRAMS / name} is missing. Run `make tools`.")
        with open(self.directory / f"{name}.log", "w") as log:
            # With setpriv, the kernel ends the program even if this process is killed.
            process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", PROGRAMS / name, *arguments],
                cwd=self.directory,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        self._stack.enter_context(process)
        self._stack.callback(process.kill)
        self._processes[name] = process

    def _wait_until_ready(self):
        deadline = time.monotonic() + START_SECONDS
        while not self._is_ready():
            for name, process in self._processes.items():
                if process.poll() is not None:
                    raise self._failure(name, f"exited with {process.returncode}")
            if time.monotonic() > deadline:
                raise self._failure("kube-apiserver", f"is not ready after {START_SECONDS} s")
            time.sleep(0.1)

    def _is_ready(self) -> bool:
        tls = ssl.create_default_context(cafile=self.directory / "ca.crt")
        tls.load_cert_chain(self.directory / "admin.crt", self.directory / "admin.key")
        connection = http.client.HTTPSConnection("127.0.0.1", self._port, context=tls, timeout=5)
        try:
            connection.request("GET", "/readyz")
            return connection.getresponse().status == 200
        except OSError:
            return False
        finally:
            connection.close()

    def _failure(self, name: str, problem: str) -> RuntimeError:
        return RuntimeError(f"{name} {problem}:\n{(self.directory / f'{name}.log').read_text()[-4000:]}")


@contextmanager
def running(controllers: list[str]) -> Iterator[ControlPlane]:
    """Runs a control plane. kube-controller-manager runs only the named controllers, and not at all without any."""
    with tempfile.TemporaryDirectory(prefix="corbel-control-plane-") as directory, ExitStack() as stack:
        control_plane = ControlPlane(Path(directory), stack)
        control_plane.start(controllers)
        yield control_plane


def main():
    try:
        with running(controllers=sys.argv[1:]) as control_plane:
            print(control_plane.kubeconfig, flush=True)
            sys.stdin.read()
    except RuntimeError as error:
        sys.exit(f"error: {error}")


if __name__ == "__main__":
    main()
