"""The site's etcd, as etcdctl on one of its hosts reports it."""

import json

from corbel_dev.lab import distribution, shell
from corbel_dev.lab.host import Host

from .scenario import Scenario

PKI = "/etc/kubernetes/pki/etcd" if distribution.IS_KUBEADM else f"/var/lib/rancher/{distribution.NAME}/server/tls/etcd"
CA, CLIENT = ("ca", "healthcheck-client") if distribution.IS_KUBEADM else ("server-ca", "client")
DQLITE = "/var/snap/k8s/common/var/lib/k8s-dqlite/cluster"


def etcdctl(host: Host, *words: str, **options):
    return json.loads(run(host, *words, **options))


def run(host: Host, *words: str, **options) -> str:
    """For the commands of etcdctl that print no JSON."""
    return host.run(
        "etcdctl",
        "--endpoints",
        f"https://{host.address}:2379",
        "--cacert",
        f"{PKI}/{CA}.crt",
        "--cert",
        f"{PKI}/{CLIENT}.crt",
        "--key",
        f"{PKI}/{CLIENT}.key",
        "--write-out",
        "json",
        *words,
        timeout=30,
        **options,
    )


def put_repeatedly(host: Host, count: int):
    """Writes one empty key many times. Starting etcdctl for each write would take minutes."""
    pki = host.path(PKI)
    identity = ["--cacert", pki / f"{CA}.crt", "--cert", pki / f"{CLIENT}.crt", "--key", pki / f"{CLIENT}.key"]
    options = ["--silent", "--show-error", "--fail", "--noproxy", "*", "--parallel", "--data", '{"key": "bGFi"}']
    shell.run("curl", *identity, *options, f"https://{host.address}:2379/v3/kv/put?[1-{count}]", timeout=600)


def expect_members(test: Scenario, hosts: list[Host]):
    """Expects that etcd consists of these hosts, and that each of them votes and is healthy."""
    if distribution.NAME == "canonical":
        return test.expect("dqlite has the members of these hosts, and no other", lambda: _are_in_dqlite(hosts))
    wanted = sorted(host.name for host in hosts)

    def healthy():
        members = etcdctl(hosts[0], "member", "list")["members"]
        voters = sorted(_host(member) for member in members if not member.get("isLearner"))
        if voters != wanted or len(members) != len(wanted):
            return False, members
        unhealthy = [item for item in etcdctl(hosts[0], "endpoint", "health", "--cluster") if not item["health"]]
        return not unhealthy, unhealthy or ""

    test.expect(f"etcd has the healthy members {', '.join(wanted)}, and no other", healthy)


def _host(member: dict) -> str:
    name = member.get("name", "")
    return name if distribution.IS_KUBEADM else name.rpartition("-")[0]


def _are_in_dqlite(hosts: list[Host]):
    lines = (
        hosts[0]
        .run(
            "/run/corbel-kubernetes/active/usr/bin/dqlite",
            "-s",
            f"file://{DQLITE}.yaml",
            "-c",
            f"{DQLITE}.crt",
            "-k",
            f"{DQLITE}.key",
            "k8s",
            ".cluster",
            timeout=30,
        )
        .split()
    )
    return {line.split("|")[1] for line in lines} == {f"{host.address}:9000" for host in hosts}, lines
