"""Under traffic, three control-plane hosts go from the packaged Kubernetes and etcd to the default versions."""

import json

from corbel_dev.lab import programs, releases, systems
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.versions import VERSIONS

from .. import checks, etcd
from ..scenario import Scenario
from .bad_settings import revert
from .kubernetes_upgrade import upgrade
from .provision import check_cluster
from .replace_host import LEASE

ON_REQUEST = True
KUBERNETES = programs.NEXT_KUBERNETES
KUBERNETES_IMAGES = [*VERSIONS.intermediate["kubernetes"], VERSIONS.version("kubernetes")]
ETCD = VERSIONS.intermediate["etcd"]
ETCD_IMAGE = f"registry.k8s.io/etcd:{ETCD}-0"

blocker = releases.blocker


def prepare(_):
    releases.image(ETCD_IMAGE)


def run(test: Scenario):
    lab = test.lab
    hosts = test.provision()
    boots = [checks.boot_id(host) for host in hosts]
    lab.site.kubectl("create", "secret", "generic", "till", "--from-literal=pin=1234")
    age(test, hosts)
    check_shortcut(test)
    patch_etcd(test, hosts)
    reverted = roll_back_etcd(test, hosts)
    for old, new in zip([KUBERNETES, *KUBERNETES_IMAGES], KUBERNETES_IMAGES):
        upgrade(test, test.propose(change_to(test, new)), hosts, hosts, old, new)
        expect_etcd(test, hosts, releases.etcd_version(new))
        check_cluster(test, hosts, new)
    pin = lab.site.get("/api/v1/namespaces/default/secrets/till")["data"]
    test.check("an encrypted Secret from the first day can be read", pin == {"pin": "MTIzNA=="})
    # An API server whose etcd is down may not exit in time.
    test.check_api_servers_exited([host for host in hosts if host.name not in reverted])
    test.check("no host has rebooted", [checks.boot_id(host) for host in hosts] == boots)
    test.say(lab.hub.corbel("snapshot", "create", CLUSTER, timeout=600))
    check_lease(test, hosts)


def check_lease(test: Scenario, hosts: list[Host]):
    """Moves the leader's connections to other hosts, as its own upgrade does, and then stalls their etcd members."""
    before = test.lab.site.get(LEASE)["spec"]
    [leader] = [host for host in hosts if host.name == before["holderIdentity"]]
    leader.run("sh", "-c", "kill -KILL $(pidof kube-apiserver)")
    ready = ["get", "--raw=/readyz", f"--server=https://{leader.address}:6443"]
    test.expect("the leader's API server is back", lambda: (True, test.lab.site.kubectl(*ready)))
    for host in hosts:
        if host is not leader:
            host.run("sh", "-c", "pid=$(pidof etcd); kill -STOP $pid; sleep 20; kill -CONT $pid")
            test.expect_green()
    after = test.lab.site.get(LEASE)["spec"]
    test.check("the leader has kept its lease", after["acquireTime"] == before["acquireTime"], after)


def age(test: Scenario, hosts: list[Host]):
    """Gives etcd the 10,000 writes of a cluster's first hours, after which each member has a Raft snapshot.

    Before 3.5.20, etcd did not store that a learner was promoted, and 3.6 needs such a snapshot to repair that."""
    etcd.put_repeatedly(hosts[0], 10_000)

    def has_snapshots():
        return all(any(host.path("/var/lib/etcd/member/snap").glob("*.snap")) for host in hosts), ""

    test.expect("each etcd member has a Raft snapshot", has_snapshots)


def etcd_values(**local) -> str:
    return json.dumps({"cluster": {"config": {"clusterConfiguration": {"etcd": {"local": local}}}}})


def change_to(test: Scenario, version: str, values: str = "") -> list[dict]:
    """Returns the change to a version of Kubernetes, with the etcd that its kubeadm chooses."""
    test.lab.hub.publish(systems.kubernetes(version))
    layer = {"pack": {"name": "edge-k8s", "version": version}, "values": values}
    return test.lab.change("1.0.2" if values else version, k8s=layer)


def check_shortcut(test: Scenario):
    change = change_to(test, KUBERNETES_IMAGES[0])
    plan = test.lab.hub.attempt("plan", CLUSTER, "-f", "-", input=documents(change))
    text = " ".join((plan.stdout + plan.stderr).split())
    test.check(f"the plan's first step is etcd {ETCD}", f"1. etcd {ETCD} (the update below)" in text, text)


def patch_etcd(test: Scenario, hosts: list[Host]):
    """Follows that plan's remedy."""
    test.lab.hub.corbel("image", "push", releases.image(ETCD_IMAGE), ETCD_IMAGE)
    update = test.propose(test.lab.change("1.0.1", k8s={"values": etcd_values(imageTag=f"{ETCD}-0")}))
    with test.under_traffic():
        test.roll_out(update)
        test.expect_green()
    expect_etcd(test, hosts, ETCD)


def roll_back_etcd(test: Scenario, hosts: list[Host]) -> list[str]:
    """Tries etcd 3.6 with a flag that only 3.5 has, and returns the names of the hosts that have rolled back."""
    values = etcd_values(extraArgs=[{"name": "enable-v2", "value": "false"}])
    update = test.propose(change_to(test, KUBERNETES_IMAGES[0], values))
    with test.under_traffic():
        test.approve(update)
        test.expect_phase(update, "Halted")
        expect_etcd(test, hosts, ETCD)
    phases = checks.host_phases(test.current(update))
    reverted = [host for host, phase in phases.items() if phase == "Reverted"]
    test.check("one host has rolled back", len(reverted) == 1, phases)
    text = " ".join(test.lab.hub.corbel("explain", CLUSTER).split())
    test.check("`corbel explain` names etcd", "etcd member" in text and "stays upgraded" not in text, text)
    revert(test)
    return reverted


def expect_etcd(test: Scenario, hosts: list[Host], version: str):
    def runs():
        found = [item["Status"]["version"] for item in etcd.etcdctl(hosts[0], "endpoint", "status", "--cluster")]
        return found == len(hosts) * [version], found

    test.expect(f"every member runs etcd {version}", runs)
    etcd.expect_members(test, hosts)
