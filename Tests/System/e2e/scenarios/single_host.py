"""A default cluster meets the CIS benchmark, renews its certificates, and repairs damaged files by itself."""

import json
import ssl
import time
from contextlib import suppress

from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, control_plane
from corbel_dev.lab.network import API_PORT
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.shell import run as run_here

from .. import checks, cis, etcd, processes
from ..scenario import Scenario
from .provision import check_cluster

IS_SMALL = True
RESTARTED = {"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"}
# The hosts share the machine's clock, so kubeadm issues certificates that last for a second. As after a year without
# power, kubelet's kubeconfig names a rotated certificate that has expired too.
EXPIRE = r"""
cd /etc/kubernetes
sed 's/"kind": "ClusterConfiguration"/&, "certificateValidityPeriod": "1s"/' corbel/kubeadm.json > /run/short.json
kubeadm certs renew all --config /run/short.json
mv kubelet.conf /run/kubelet.conf
kubeadm init phase kubeconfig kubelet --config /run/short.json
for part in certificate key; do
    sed -n "s/.*client-$part-data: //p" kubelet.conf | base64 -d
done > /var/lib/kubelet/pki/kubelet-client-current.pem
mv /run/kubelet.conf kubelet.conf
sync
"""
CERTIFICATES = [
    "/etc/kubernetes/pki/apiserver.crt",
    "/etc/kubernetes/pki/apiserver-etcd-client.crt",
    "/etc/kubernetes/pki/etcd/server.crt",
    "/etc/kubernetes/pki/etcd/peer.crt",
    "/var/lib/kubelet/pki/kubelet-client-current.pem",
]
DAY = 86400
SERVER = "192.0.2.53"


def run(test: Scenario):
    hosts = [host] = test.start_hosts(1)
    test.create_cluster([control_plane(hosts)], site={"nameservers": [SERVER]})
    cis.check(test, host)
    renew_on_request(test, host)
    test.expect_green()
    renew_expired(test, host)
    test.expect_green()
    etcd.expect_members(test, hosts)
    check_cluster(test, hosts)
    repair_files(test, host)


def renew_on_request(test: Scenario, host: Host):
    def expiry() -> str:
        return field(test.lab.cluster(), "status", "certificates", "expires", default="")

    test.expect("the hub knows when the first certificate expires", lambda: (bool(expiry()), expiry()))
    expired, before = expiry(), processes.Snapshot([host])
    served = ssl.get_server_certificate((host.address, API_PORT), timeout=10)

    request = {"spec": {"certificates": {"renewAfter": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}}}
    test.lab.hub.api.kubectl("patch", "edgecluster", CLUSTER, "--type", "merge", "-p", json.dumps(request))

    def renewed():
        task = test.host_machines()[host.name]["status"].get("task", {})
        return task.get("id", "").startswith("renew-certificates-") and task["phase"] == "Done", task

    test.expect(f"{host.name} renews its certificates", renewed)
    test.check(
        "the API server presents a new certificate",
        ssl.get_server_certificate((host.address, API_PORT), timeout=10) != served,
    )
    restarted = before.restarted()
    test.check(
        "only API server, controller manager, scheduler and kubelet have restarted", restarted == RESTARTED, restarted
    )
    # kubeadm backdates kubelet's certificate by five minutes, so in a cluster this young it is not yet a later one.
    test.expect("the hub reports a new expiry", lambda: (expiry() != expired, expiry()))
    failures = checks.waits(test.lab.cluster(), "CertificateRenewalFailed")
    test.check("the cluster reports no failed renewal", not failures, failures or "")


def renew_expired(test: Scenario, host: Host):
    test.say("the certificates expire while the site is off, and the hub is down when it returns")
    # The agent would renew them before the power is cut.
    host.run("systemctl", "stop", "corbel-agent")
    host.run("sh", "-ec", EXPIRE)
    test.expect("the certificates have expired", lambda: (not valid(host, 0), valid(host, 0) or ""), 30)
    host.cut_power()
    test.lab.hub.kill()
    host.power_on()

    def renewed():
        left = sorted(set(CERTIFICATES) - set(valid(host, 300 * DAY)))
        return not left, left or ""

    test.expect(f"{host.name} renews them by itself", renewed, 420)
    checks.expect_rejoined(test, [host])
    test.lab.hub.start()

    def reported():
        expires = field(test.lab.cluster(), "status", "certificates", "expires", default="")
        return expires > time.strftime("%Y-%m-%d", time.gmtime(time.time() + 300 * DAY)), expires

    test.expect("the hub shows no expired certificate", reported)


def valid(host: Host, seconds: int) -> list[str]:
    """Returns the `CERTIFICATES` that exist, and are valid for this long."""
    found = []
    for file in CERTIFICATES:
        with suppress(LabError):
            # kubelet's is an absolute link, which resolves only on the host.
            run_here("openssl", "x509", "-noout", "-checkend", seconds, input=host.run("cat", file))
            found.append(file)
    return found


def repair_files(test: Scenario, host: Host):
    test.say("the Kubernetes image and the site properties are damaged")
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
