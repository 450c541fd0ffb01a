"""A host repairs its damaged Kubernetes image, site properties, certificates and CAs by itself."""

from corbel_dev.lab.lab import control_plane

from .. import checks
from ..scenario import Scenario

IS_SMALL = True
SERVER = "192.0.2.53"


def run(test: Scenario):
    [host] = test.start_hosts(1)
    test.create_cluster([control_plane([host])], site={"nameservers": [SERVER]})
    store = "/var/lib/corbel/kubernetes"
    [digest] = host.run("ls", store).split()
    cached = host.run("find", "/var/lib/corbel/content", "-type", "f", "-samefile", f"{store}/{digest}").split()
    # kubelet still runs from the image, so its files are replaced instead of overwritten.
    for file in map(host.path, [f"{store}/{digest}", *cached, "/var/lib/corbel/site-properties.json"]):
        file.unlink()
        file.write_bytes(bytes(4096))
    host.cut_power()
    host.power_on()
    checks.expect_rejoined(test, [host])
    test.check("the host has its image again", host.run("sha256sum", f"{store}/{digest}").startswith(digest))
    servers = host.run("resolvectl", "dns")
    test.check("it has kept its DNS server", SERVER in servers, servers)

    test.say("certificates, CAs, keys and a kubeconfig are empty after a power cut")
    names = ["pki/apiserver.crt", "pki/etcd/server.key", "scheduler.conf"]
    names += ["pki/ca.crt", "pki/etcd/ca.key", "pki/sa.key"]
    copy = host.path("/etc/kubernetes/pki/sa.key.last-good")
    test.expect("the host has a copy of its keys", lambda: (copy.exists(), ""))
    host.run("truncate", "--size=0", *[f"/etc/kubernetes/{name}" for name in names])
    host.cut_power()
    host.power_on()
    checks.expect_rejoined(test, [host])
    test.expect_green()
    checks.expect_web(test, [host])
