"""A site moves to another network as the guide says: new addresses, a new endpoint, and a new URL of the hub."""

import json

from corbel_dev.lab import network, shell
from corbel_dev.lab.api import field, is_ready, name
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.host import Host
from corbel_dev.lab.hub import documents
from corbel_dev.lab.lab import CLUSTER

from .. import checks, etcd
from ..scenario import Scenario
from .site_properties import edge_host

NETWORK = "198.51.100.0/24"
HUB_ADDRESS = "198.51.100.1"
ENDPOINT = "198.51.100.10"
LEDGER = "written before the move"
FAILING = json.dumps({"stages": {"boot": [{"name": "fail", "commands": ["false"]}]}})


def run(test: Scenario):
    hosts = test.provision()
    start_ledger(test, hosts[0])
    check_pinned(test, hosts[0])
    roll_back(test, hosts)
    add_network(test, hosts)
    rename_hub(test, hosts)
    move(test, hosts)
    remove_network(test, hosts)


def add_network(test: Scenario, hosts: list[Host]):
    lab = test.lab
    test.say("the hosts get their second addresses, and the cluster its second endpoint")
    shell.run("ip", "address", "add", f"{HUB_ADDRESS}/24", "dev", network.BRIDGE)
    names = {"etcd": {"local": {"peerCertSANs": [address for host in hosts for address in both(host)]}}}
    values = json.dumps({"cluster": {"config": {"clusterConfiguration": names}}})
    profile, cluster = lab.change("1.0.3", os={"values": ""}, k8s={"values": values})
    cluster["spec"]["network"]["controlPlaneEndpoint"]["host"] = ENDPOINT
    update = test.propose([profile, cluster, *(edge_host(host, site(*both(host))) for host in hosts)])
    test.check("kubeconfigs keep the old endpoint until the update", network.VIRTUAL_IP in kubeconfig(test))
    with test.under_traffic():
        test.roll_out(update)
    test.expect("kubeconfigs have the new endpoint", lambda: (ENDPOINT in kubeconfig(test), ""))
    test.expect("a second update would end the old one", lambda: (name(lab.updates()[-1]) != name(update), ""))
    lab.connect()


def move(test: Scenario, hosts: list[Host]):
    lab = test.lab
    test.say("the nodes take their new addresses, and the old endpoint ends")
    update = test.propose([edge_host(host, site(*both(host)) | {"nodeAddresses": [NETWORK]}) for host in hosts])
    with test.under_traffic():
        test.roll_out(update)
    for host in hosts:
        host.address = both(host)[1]
    expect_addresses(test, hosts)
    snapshots = lab.site.kubectl("get", "etcdsnapshots", "--all-namespaces", "--output=name")
    test.check("etcd was saved first", name(update).removeprefix(CLUSTER) in snapshots, snapshots)
    test.check("no host has the old endpoint", not checks.virtual_ip_holders(hosts))


def remove_network(test: Scenario, hosts: list[Host]):
    lab = test.lab
    test.say("the old network ends")
    final = [edge_host(host, site(host.address) | {"nodeAddresses": [NETWORK]}) for host in hosts]
    test.roll_out(test.propose([*lab.change("1.0.4", k8s={"values": ""}), *final]))
    shell.run("ip", "address", "delete", f"{network.HUB_ADDRESS}/24", "dev", network.BRIDGE)
    # The tests' kubeconfig has that address. No host has a route to it.
    shell.run("ip", "address", "add", network.HUB_ADDRESS, "dev", "lo")
    test.expect_green()
    expect_addresses(test, hosts)
    checks.expect_web(test, hosts)
    expect_ledger(test)
    for host in hosts:
        left = host.run("sh", "-c", r"grep -rl '192\.0\.2\.' /etc/kubernetes /var/lib/kubelet/*.* --exclude-dir=tmp; :")
        served = host.run("cat", "/etc/kubernetes/pki/apiserver.crt")
        text = shell.run("openssl", "x509", "-noout", "-ext", "subjectAltName", input=served)
        test.check(f"{host.name} has no trace of the old network", "192.0.2." not in text and not left, left + text)


def both(host: Host) -> list[str]:
    """Returns a host's addresses in the old network and in the new one."""
    return [host.address, host.address.replace("192.0.2.", "198.51.100.")]


def site(*addresses: str) -> dict:
    return {"interfaces": [{"name": "eth0", "addresses": [f"{address}/24" for address in addresses]}]}


def moved(host: Host) -> dict:
    """Returns the EdgeHost with another address of the same network."""
    address = host.address.replace("192.0.2.1", "192.0.2.2")
    return edge_host(host, site(address) | {"nodeAddresses": [address]})


def kubeconfig(test: Scenario) -> str:
    return test.lab.hub.corbel("cluster", "kubeconfig", CLUSTER)


def check_pinned(test: Scenario, host: Host):
    change = [*test.lab.change("1.0.1", cni={"values": "pack: {pinsAddresses: true}"}), moved(host)]
    plan = test.lab.hub.attempt("plan", CLUSTER, "-f", "-", input=documents(change))
    output = plan.stdout + plan.stderr
    test.check("a layer that pins addresses is refused", plan.returncode == 1 and "pinsAddresses" in output, output)


def roll_back(test: Scenario, hosts: list[Host]):
    test.say("a host fails after it has booted with its new address")
    change = [*test.lab.change("1.0.2", os={"values": FAILING}), *map(moved, hosts)]
    update = test.propose(change)
    before = {host: len(host.boots) for host in hosts}
    test.approve(update)
    test.expect_phase(update, "Halted")
    boots = sorted(len(host.boots) - before[host] for host in hosts)
    test.check("only that host has rebooted, there and back", boots == [0, 0, 2], boots)
    expect_addresses(test, hosts)


def rename_hub(test: Scenario, hosts: list[Host]):
    hub = test.lab.hub
    url = f"https://{HUB_ADDRESS}:{hub.port}"
    hub.stop()
    hub.options += ["--tls-san", HUB_ADDRESS, "--host-url", url]
    hub.start()

    def followed():
        urls = {field(checks.edge_host(test, host), "status", "inventory", "hubURL") for host in hosts}
        return urls == {url} and url not in hub.corbel("hub", "status"), urls

    test.expect("all hosts use the hub's new URL", followed)


def expect_addresses(test: Scenario, hosts: list[Host]):
    """Expects that Kubernetes and etcd know each host by its `address`."""
    wanted = {host.name: host.address for host in hosts}

    def nodes():
        found = {name(node): node["status"]["addresses"][0]["address"] for node in test.lab.nodes() if is_ready(node)}
        return found == wanted, found

    def peers():
        found = {member["name"]: member["peerURLs"] for member in etcd.etcdctl(hosts[0], "member", "list")["members"]}
        return found == {host: [f"https://{address}:2380"] for host, address in wanted.items()}, found

    test.expect("the nodes are Ready at their addresses", nodes)
    test.expect("etcd's members have those as their peer URLs", peers)
    etcd.expect_members(test, hosts)


def start_ledger(test: Scenario, host: Host):
    """Starts an application with a local volume, and has it write there."""
    host.run("mkdir", "--mode=777", "/var/lib/ledger")
    place = {"key": "kubernetes.io/hostname", "operator": "In", "values": [host.name]}
    common = {"accessModes": ["ReadWriteOnce"], "storageClassName": "ledger"}
    volume = {
        "capacity": {"storage": "1Mi"},
        "local": {"path": "/var/lib/ledger"},
        "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [place]}]}},
    }
    container = {
        "name": "ledger",
        "image": NGINX_IMAGE,
        "command": ["sh", "-c", "trap exit TERM QUIT; sleep 86400 & wait"],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    claim = {"metadata": {"name": "data"}, "spec": common | {"resources": {"requests": {"storage": "1Mi"}}}}
    application = {
        "selector": {"matchLabels": {"app": "ledger"}},
        "template": {"metadata": {"labels": {"app": "ledger"}}, "spec": {"containers": [container]}},
        "volumeClaimTemplates": [claim],
    }
    objects = [
        {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "ledger"}, "spec": common | volume},
        {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "ledger"}, "spec": application},
    ]
    test.lab.site.kubectl("apply", "-f", "-", input=documents(objects))
    write = ["exec", "ledger-0", "--", "sh", "-c", f"echo {LEDGER} > /data/ledger"]
    test.expect("an application writes to its volume", lambda: (True, test.lab.site.kubectl(*write)))


def expect_ledger(test: Scenario):
    def read():
        text = test.lab.site.kubectl("exec", "ledger-0", "--", "cat", "/data/ledger")
        return LEDGER in text, text

    test.expect("the application finds its data", read)
