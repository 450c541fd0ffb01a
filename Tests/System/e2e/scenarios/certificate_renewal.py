"""Certificates are renewed on request, while etcd and all workloads keep running, and after they have expired."""

import json
import ssl
import time
from contextlib import suppress

from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.lab.network import API_PORT
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.shell import run as run_here

from .. import checks, etcd, processes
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


def run(test: Scenario):
    hosts = [host] = test.provision(1)

    def expiry() -> str:
        return field(test.lab.cluster(), "status", "certificates", "expires", default="")

    test.expect("the hub knows when the first certificate expires", lambda: (bool(expiry()), expiry()))
    expired, before = expiry(), processes.Snapshot(hosts)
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
    test.expect_green()
    renew_expired(test, host)
    test.expect_green()
    etcd.expect_members(test, hosts)
    check_cluster(test, hosts)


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
