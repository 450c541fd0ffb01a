"""The site's etcd, as etcdctl on one of its hosts reports it."""

import json

from lab.host import Host
from scenario import Scenario

PKI = "/etc/kubernetes/pki/etcd"


def etcdctl(host: Host, *words: str):
    return json.loads(host.run(
        "etcdctl", "--endpoints", f"https://{host.address}:2379", "--cacert", f"{PKI}/ca.crt",
        "--cert", f"{PKI}/healthcheck-client.crt", "--key", f"{PKI}/healthcheck-client.key",
        "--write-out", "json", *words, timeout=30))


def expect_members(test: Scenario, hosts: list[Host]):
    """Expects that etcd consists of these hosts, and that each of them votes and is healthy."""
    wanted = sorted(host.name for host in hosts)

    def healthy():
        members = etcdctl(hosts[0], "member", "list")["members"]
        voters = sorted(member.get("name", "") for member in members if not member.get("isLearner"))
        if voters != wanted or len(members) != len(wanted):
            return False, members
        unhealthy = [item for item in etcdctl(hosts[0], "endpoint", "health", "--cluster") if not item["health"]]
        return not unhealthy, unhealthy or ""

    test.expect(f"etcd has the healthy members {', '.join(wanted)}, and no other", healthy)
