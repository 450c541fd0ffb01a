"""As much of KubeVirt as the console's pages need: its CRDs, and the screen of a real QEMU at the path of its API.

No controller of KubeVirt runs, so a scenario writes the status of virtual machines itself."""

import json
import re
import select
import socket
import socketserver
import ssl
import subprocess
import threading
from contextlib import contextmanager, suppress
from pathlib import Path

import storage_crds
from lab.lab import Lab
from lab.network import HUB_ADDRESS

KINDS = ["VirtualMachine", "VirtualMachineInstance", "VirtualMachineInstanceMigration"]
GROUP = "subresources.kubevirt.io"
API_PORT, WEBSOCKET_PORT = 9443, 5701


def install_crds(lab: Lab):
    source = Path(storage_crds.DIRECTORY, "validations_generated.go").read_text()
    for kind in KINDS:
        crd = storage_crds.parse(storage_crds.kubevirt_crd(kind, source))
        lab.site.kubectl("create", "-f", "-", input=json.dumps(crd))
    lab.site.kubectl("wait", "--for=condition=Established", *[f"crd/{kind.lower()}s.kubevirt.io" for kind in KINDS])


@contextmanager
def screen(lab: Lab):
    """Serves the firmware's screen of one QEMU as that of every virtual machine, through the site's aggregator."""
    qemu = subprocess.Popen([
        "qemu-system-x86_64", "-accel", "tcg", "-m", "64", "-nic", "none", "-display", "none",
        "-vnc", f"127.0.0.1:1,websocket={WEBSOCKET_PORT}"], stdin=subprocess.DEVNULL)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(lab.hub.data / "pki/server.pem", lab.hub.data / "pki/server.key")
    server = socketserver.ThreadingTCPServer((HUB_ADDRESS, API_PORT), lambda client, *_: _serve(client, tls))
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    objects = json.dumps({"apiVersion": "v1", "kind": "List", "items": _api_service()})
    try:
        lab.site.kubectl("apply", "-f", "-", input=objects)
        lab.site.kubectl("wait", "--for=condition=Available", f"apiservice/v1.{GROUP}", "--timeout=2m")
        yield
    finally:
        lab.site.kubectl("delete", "-f", "-", input=objects)
        server.shutdown()
        server.server_close()
        qemu.kill()
        qemu.wait()


def _api_service() -> list[dict]:
    service = {"name": "virt-api", "namespace": "default"}
    return [
        {"apiVersion": "v1", "kind": "Service", "metadata": service,
         "spec": {"type": "ExternalName", "externalName": HUB_ADDRESS}},
        {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": f"v1.{GROUP}"},
         "spec": {"group": GROUP, "version": "v1", "groupPriorityMinimum": 1000, "versionPriority": 15,
                  "insecureSkipTLSVerify": True, "service": service | {"port": API_PORT}}},
    ]


def _serve(plain: socket.socket, tls: ssl.SSLContext):
    with suppress(OSError), tls.wrap_socket(plain, server_side=True) as client:
        head = client.recv(65536)
        if b"/vnc " not in head or b"plain.kubevirt.io" not in head:
            body = json.dumps({"kind": "APIResourceList", "groupVersion": f"{GROUP}/v1", "resources": []})
            status = "200 OK" if head.startswith(f"GET /apis/{GROUP}/v1".encode()) else "404 Not Found"
            client.sendall(f"HTTP/1.0 {status}\r\nContent-Type: application/json\r\n\r\n{body}".encode())
            return
        with socket.create_connection(("127.0.0.1", WEBSOCKET_PORT)) as qemu:
            # QEMU knows one path and one subprotocol.
            qemu.sendall(re.sub(rb"^GET \S+", b"GET /", head).replace(b"plain.kubevirt.io", b"binary"))
            while True:
                source = client if client.pending() else select.select([client, qemu], [], [])[0][0]
                if not (data := source.recv(65536)):
                    return
                (qemu if source is client else client).sendall(data)
