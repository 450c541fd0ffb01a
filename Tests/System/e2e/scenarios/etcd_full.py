"""etcd is defragmented, recovers from NOSPACE, gets a larger quota while it is full, and outlasts a full disk."""

import json
import os
import time

from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CORBEL_API, PROFILE, control_plane, health, resource
from corbel_dev.lab.shell import LabError

from .. import checks, etcd
from ..scenario import Scenario

MIB = 1 << 20
QUOTA = 48 * MIB
VALUE = "x" * (MIB // 4)
# Hosts report an outage after two minutes, and kubelet restarts a crashing container with a growing delay.
OUTAGE = 600


def run(test: Scenario):
    hosts = provision(test)
    checks.expect_spread(test)
    check_reservations(test)
    fragment(test, hosts)
    fill_with_history(test, hosts)
    fill_with_live_data(test, hosts)
    fill_disk(test, hosts[1])


def values(quota: int) -> dict:
    arguments = [{"name": "quota-backend-bytes", "value": str(quota)}]
    return {
        "values": json.dumps(
            {
                "cluster": {
                    "config": {
                        "clusterConfiguration": {"etcd": {"local": {"extraArgs": arguments}}},
                        # kubelet's defaults, in place of the lab's.
                        "kubeletConfiguration": {
                            "imageGCHighThresholdPercent": 85,
                            "evictionHard": {"nodefs.available": "10%", "imagefs.available": "15%"},
                        },
                    }
                }
            },
            indent=2,
        )
    }


def provision(test: Scenario) -> list[Host]:
    profile = test.lab.hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-1.0.0")["spec"] | {"version": "1.0.1"}
    next(layer for layer in profile["layers"] if layer["name"] == "k8s").update(values(QUOTA))
    test.lab.hub.apply(resource("ClusterProfile", f"{PROFILE}-1.0.1", profile))
    hosts = test.start_hosts(3)
    test.create_cluster([control_plane(hosts)], profiles=[{"name": PROFILE, "version": "1.0.1"}])
    return hosts


def check_reservations(test: Scenario):
    for node in test.lab.nodes():
        whole, left = node["status"]["capacity"], node["status"]["allocatable"]
        cpu = 1000 * int(whole["cpu"]) - int(left["cpu"].removesuffix("m"))
        memory = (int(whole["memory"].removesuffix("Ki")) - int(left["memory"].removesuffix("Ki"))) // 1024
        test.check(f"{name(node)} keeps CPU and memory from pods", cpu == 200 and memory >= 512, f"{cpu}m, {memory}Mi")


def status(host: Host) -> dict:
    return etcd.etcdctl(host, "endpoint", "status")[0]["Status"]


def put(host: Host, key: str):
    etcd.etcdctl(host, "put", key, input=VALUE)


def fill(host: Host, key) -> tuple[bool, list[str]]:
    """Writes to the keys that `key` returns until etcd refuses, and returns whether it has an alarm."""
    try:
        while True:
            put(host, key())
    except LabError:
        errors = status(host).get("errors", [])
        return "NOSPACE" in str(errors), errors


def are_small(hosts: list[Host]):
    sizes = [status(host)["dbSize"] for host in hosts]
    return max(sizes) < QUOTA / 4, ", ".join(f"{size / MIB:.1f} MiB" for size in sizes)


def fragment(test: Scenario, hosts: list[Host]):
    test.say("a database that is mostly free space")
    while status(hosts[0])["dbSize"] < QUOTA / 2:
        put(hosts[0], "/history")
    with test.under_traffic():
        # kube-apiserver would do this within ten minutes.
        etcd.run(hosts[0], "compaction", "--physical", str(status(hosts[0])["header"]["revision"]))
        test.expect("the site defragments every member", lambda: are_small(hosts))


def expect_writable(test: Scenario):
    test.expect(
        "the API accepts a write at its virtual IP",
        lambda: (bool(test.lab.site.kubectl("create", "configmap", f"probe-{time.time_ns()}", timeout=10)), ""),
        OUTAGE,
    )


def fill_with_history(test: Scenario, hosts: list[Host]):
    test.say("history fills the quota")
    test.expect("etcd raises NOSPACE", lambda: fill(hosts[0], lambda: "/history"))
    expect_writable(test)
    test.expect("the history is gone from every member", lambda: are_small(hosts))


def fill_with_live_data(test: Scenario, hosts: list[Host]):
    test.say("live data fills the quota")

    def key():
        return f"/live/{time.time_ns()}"

    def reports(reason: str):
        findings = field(test.lab.cluster(), "status", "health", "reasons", default=[])
        messages = [finding["message"] for finding in findings if finding["reason"] == reason]
        return bool(messages), messages[0] if messages else health(test.lab.cluster())

    def stays_full():
        fill(hosts[0], key)
        return reports("DatastoreAlarm")

    def count():
        return etcd.etcdctl(hosts[0], "get", "/live/", "--prefix", "--keys-only")["count"]

    while status(hosts[0])["dbSizeInUse"] < 0.83 * QUOTA:
        put(hosts[0], key())
    test.expect("the hub warns before etcd is full", lambda: reports("DatastoreNearlyFull"))
    test.expect("the hub shows the alarm, and its remedy", stays_full, OUTAGE)
    test.check("no host has the virtual IP", not checks.virtual_ip_holders(hosts))
    before = count()
    update = test.propose(test.lab.change("1.0.2", k8s=values(8 * QUOTA)))
    test.roll_out(update, "--repair")
    expect_writable(test)
    test.check("no key is lost", count() == before, before)
    etcd.expect_members(test, hosts)
    test.expect_green(seconds=OUTAGE)


def fill_disk(test: Scenario, host: Host):
    test.say(f"a pod fills the disk of {host.name}, as root and through a hostPath")

    def running() -> list[str]:
        return host.run("sh", "-ec", "pidof etcd; systemctl show -P MainPID corbel-agent").split()

    def images() -> set[str]:
        return set(host.run("ctr", "--namespace", "k8s.io", "images", "list", "--quiet").split())

    def node() -> dict:
        return test.lab.site.get(f"/api/v1/nodes/{host.name}")

    processes, present = running(), images()
    # fallocate takes the space faster than kubelet can evict the pod.
    test.lab.site.kubectl("label", "--overwrite", "namespace/default", "pod-security.kubernetes.io/enforce=privileged")
    script = "for size in 1G 64M 1M 4K; do while fallocate -l $size /data/$((n += 1)); do :; done; done; sleep 3600"
    test.lab.site.kubectl(
        "create",
        "-f",
        "-",
        input=json.dumps(
            {
                "apiVersion": "v1",
                "kind": "Pod",
                "metadata": {"name": "filler"},
                "spec": {
                    "nodeName": host.name,
                    "restartPolicy": "Never",
                    "terminationGracePeriodSeconds": 0,
                    "volumes": [{"name": "data", "hostPath": {"path": "/var/filler", "type": "DirectoryOrCreate"}}],
                    "containers": [
                        {
                            "name": "filler",
                            "image": NGINX_IMAGE,
                            "command": ["sh", "-c", script],
                            "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                        }
                    ],
                },
            }
        ),
    )
    test.expect(
        "kubelet evicts the pod",
        lambda: (
            field(test.lab.site.get("/api/v1/namespaces/default/pods/filler"), "status", "reason") == "Evicted",
            "",
        ),
    )
    # More than the room in etcd's preallocated logs.
    for _ in range(140 * MIB // len(VALUE)):
        put(host, "/history")
    disk = os.statvfs(host.path("/var/lib/etcd"))
    test.check(
        "etcd has written 140 MiB to a disk that is full for workloads",
        disk.f_bavail == 0,
        f"{disk.f_bfree * disk.f_frsize // MIB} MiB of the reserve are left",
    )
    test.expect(
        "the agent reports the disk",
        lambda: ("of its disk" in str(test.lab.cluster()["status"]["health"]), health(test.lab.cluster())),
        OUTAGE,
    )
    test.check("neither etcd nor the agent has restarted", running() == processes, processes)
    test.check("the node is Ready", is_ready(node()))
    test.check("kubelet has removed no image that came with Kubernetes", images() >= present, present - images() or "")

    test.say("etcd and the agent restart on the full disk")
    host.run("sh", "-ec", "kill -KILL $(pidof etcd); systemctl restart corbel-agent")
    test.expect("both run again", lambda: (not set(running()) & {*processes, "0"}, ""))
    etcd.expect_members(test, list(test.lab.hosts.values()))
    test.check("the agent has never lacked space", "No space left" not in host.run("journalctl", "-u", "corbel-agent"))
