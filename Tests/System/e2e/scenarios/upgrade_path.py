"""Under traffic, three control-plane hosts go from the packaged Kubernetes and etcd to the default versions."""

import json

from corbel_dev.lab import programs, releases, systems
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.versions import VERSIONS

from .. import checks, etcd
from ..scenario import Scenario
from .kubernetes_upgrade import upgrade
from .provision import check_cluster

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
    check_shortcut(test)
    patch_etcd(test, hosts)
    for old, new in zip([KUBERNETES, *KUBERNETES_IMAGES], KUBERNETES_IMAGES):
        upgrade(test, test.propose(change_to(test, new)), hosts, hosts, old, new)
        expect_etcd(test, hosts, releases.etcd_version(new))
        check_cluster(test, hosts, new)
    pin = lab.site.get("/api/v1/namespaces/default/secrets/till")["data"]
    test.check("an encrypted Secret from the first day can be read", pin == {"pin": "MTIzNA=="})
    test.check_api_servers_exited(hosts)
    test.check("no host has rebooted", [checks.boot_id(host) for host in hosts] == boots)
    test.say(lab.hub.corbel("snapshot", "create", CLUSTER, timeout=600))


def change_to(test: Scenario, version: str) -> list[dict]:
    """Returns the change to a version of Kubernetes, with the etcd that its kubeadm chooses."""
    test.lab.hub.publish(systems.kubernetes(version))
    return test.lab.change(version, k8s={"pack": {"name": "edge-k8s", "version": version}, "values": ""})


def check_shortcut(test: Scenario):
    change = change_to(test, KUBERNETES_IMAGES[0])
    plan = test.lab.hub.attempt("plan", CLUSTER, "-f", "-", input=documents(change))
    text = " ".join((plan.stdout + plan.stderr).split())
    test.check(f"the plan asks for etcd {ETCD} first", f"etcd must run {ETCD} or later" in text, text)


def patch_etcd(test: Scenario, hosts: list[Host]):
    """Follows that plan's remedy."""
    test.lab.hub.corbel("image", "push", releases.image(ETCD_IMAGE), ETCD_IMAGE)
    # Before 3.5.20, etcd did not store that a learner was promoted. etcd 3.6 repairs that from the last Raft snapshot,
    # and does not start without one. A cluster in use has one after 10,000 writes, but this one is minutes old.
    local = {"imageTag": f"{ETCD}-0", "extraArgs": [{"name": "snapshot-count", "value": "500"}]}
    values = {"cluster": {"config": {"clusterConfiguration": {"etcd": {"local": local}}}}}
    update = test.propose(test.lab.change("1.0.1", k8s={"values": json.dumps(values)}))
    with test.under_traffic():
        test.roll_out(update)
        test.expect_green()
    expect_etcd(test, hosts, ETCD)


def expect_etcd(test: Scenario, hosts: list[Host], version: str):
    def runs():
        found = [item["Status"]["version"] for item in etcd.etcdctl(hosts[0], "endpoint", "status", "--cluster")]
        return found == len(hosts) * [version], found

    test.expect(f"every member runs etcd {version}", runs)
    etcd.expect_members(test, hosts)
