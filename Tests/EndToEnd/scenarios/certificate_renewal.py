"""A user requests new certificates. Kubernetes restarts with them, and etcd and all workloads keep running."""

import json
import ssl
import time

import checks
import etcd
import processes
from lab.api import field
from lab.lab import CLUSTER
from lab.network import API_PORT
from scenario import Scenario
from scenarios.provision import check_cluster

RESTARTED = {"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet"}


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
        ssl.get_server_certificate((host.address, API_PORT), timeout=10) != served)
    restarted = before.restarted()
    test.check("only API server, controller manager, scheduler and kubelet have restarted", restarted == RESTARTED, restarted)
    # kubeadm backdates kubelet's certificate by five minutes, so in a cluster this young it is not yet a later one.
    test.expect("the hub reports a new expiry", lambda: (expiry() != expired, expiry()))
    failures = checks.waits(test.lab.cluster(), "CertificateRenewalFailed")
    test.check("the cluster reports no failed renewal", not failures, failures or "")
    test.expect_green()
    etcd.expect_members(test, hosts)
    check_cluster(test, hosts)
