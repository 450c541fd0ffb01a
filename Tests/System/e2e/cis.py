"""The checks of the CIS Kubernetes Benchmark 1.11."""

import base64
import json
import re

from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.shell import PROJECT

from . import etcd, processes
from .scenario import Scenario

# The number of controls in each section. Section 5 is about workloads.
SECTIONS = {"1.1": 21, "1.2": 30, "1.3": 7, "1.4": 2, "2": 7, "3.1": 3, "3.2": 2, "4.1": 10, "4.2": 15, "4.3": 1}
PKI = "/etc/kubernetes/pki"
# The controls for the mode and for the owner, the files, and their most permissive mode.
FILES = [
    ("1.1.1 1.1.2", "/etc/kubernetes/manifests/kube-apiserver.yaml", 0o600),
    ("1.1.3 1.1.4", "/etc/kubernetes/manifests/kube-controller-manager.yaml", 0o600),
    ("1.1.5 1.1.6", "/etc/kubernetes/manifests/kube-scheduler.yaml", 0o600),
    ("1.1.7 1.1.8", "/etc/kubernetes/manifests/etcd.yaml", 0o600),
    ("1.1.10", "/etc/cni/net.d/*", 0o755),
    ("1.1.11", "/var/lib/etcd", 0o700),
    ("1.1.13 1.1.14", "/etc/kubernetes/*admin.conf", 0o600),
    ("1.1.15 1.1.16", "/etc/kubernetes/scheduler.conf", 0o600),
    ("1.1.17 1.1.18", "/etc/kubernetes/controller-manager.conf", 0o600),
    ("1.1.19", f"{PKI} {PKI}/* {PKI}/etcd/*", 0o755),
    ("1.1.20 4.1.7 4.1.8", f"{PKI}/*.crt {PKI}/etcd/*.crt", 0o644),
    ("1.1.21", f"{PKI}/*.key {PKI}/etcd/*.key {PKI}/corbel-encryption.json", 0o600),
    ("4.1.1 4.1.2", "/run/systemd/*/kubelet.service /run/systemd/*/kubelet.service.d/*", 0o600),
    ("4.1.5 4.1.6", "/etc/kubernetes/kubelet.conf", 0o600),
    ("4.1.9 4.1.10", "/var/lib/kubelet/config.yaml", 0o600),
]
SUITES = r"(TLS_ECDHE_(ECDSA|RSA)_WITH_AES_\d+_GCM_SHA\d+,?)+"
# For each program, controls and the patterns of flags. A flag that is not set is empty.
FLAGS = {
    "kube-apiserver": {
        "1.2.2": "token-auth-file=",
        "1.2.3 1.2.10 1.2.14": "enable-admission-plugins=DenyServiceExternalIPs,NodeRestriction",
        "1.2.4": "kubelet-client-certificate=.+ kubelet-client-key=.+",
        "1.2.6 1.2.7 1.2.8": "authorization-mode=Node,RBAC",
        "1.2.12 1.2.13": "disable-admission-plugins=",
        "1.2.15": "profiling=false",
        "1.2.16": "audit-log-path=/.+",
        "1.2.17 1.2.18 1.2.19": "audit-log-maxage=30 audit-log-maxbackup=10 audit-log-maxsize=100",
        "1.2.20": "request-timeout=",
        "1.2.21 1.2.22": "service-account-lookup=|true service-account-key-file=.+",
        "1.2.23 1.2.26": "etcd-certfile=.+ etcd-keyfile=.+ etcd-cafile=.+",
        "1.2.24 1.2.25": "tls-cert-file=.+ tls-private-key-file=.+ client-ca-file=.+",
        "1.2.29": f"tls-cipher-suites={SUITES}",
        "1.2.30": "service-account-extend-token-expiration=false",
    },
    "kube-controller-manager": {
        "1.3.1 1.3.2": "terminated-pod-gc-threshold=.+ profiling=false",
        "1.3.3 1.3.4": "use-service-account-credentials=true service-account-private-key-file=.+",
        "1.3.5 1.3.6 1.3.7": "root-ca-file=.+ feature-gates= bind-address=127.0.0.1",
    },
    "kube-scheduler": {"1.4.1 1.4.2": "profiling=false bind-address=127.0.0.1"},
    "etcd": {
        "2.1 2.2 2.3": "cert-file=.+ key-file=.+ client-cert-auth=true auto-tls=",
        "2.4 2.5 2.6": "peer-cert-file=.+ peer-key-file=.+ peer-client-cert-auth=true peer-auto-tls=",
        "2.7": f"trusted-ca-file={PKI}/etcd/ca.crt",
    },
}
# The same for the configuration that kubelet runs with.
KUBELET = {
    "4.2.1 4.2.2": "authentication.anonymous.enabled=False authorization.mode=Webhook",
    "4.2.3 4.2.4": "authentication.x509.clientCAFile=.+ readOnlyPort=0?",
    "4.2.5 4.2.6": "streamingConnectionIdleTimeout=[1-9].* makeIPTablesUtilChains=True",
    "4.2.8 4.2.10": "eventRecordQPS=[1-9].* rotateCertificates=True",
    "4.2.11": "featureGates.RotateKubeletServerCertificate=|True",
    "4.2.12": f"tlsCipherSuites={SUITES}",
    "4.2.13 4.2.14": "podPidsLimit=[1-9].* seccompDefault=True",
}
PASSWORD = "not-for-etcd"


def check(test: Scenario, host: Host):
    """Checks that a control-plane host meets the benchmark, apart from the documented exceptions."""
    results = [*files(host), *flags(host), *kubelet(test, host), *secrets(test, host), proxy(host)]
    for controls, holds, seen in results:
        test.check(f"CIS {controls}", holds, seen)
    document = (PROJECT / "docs/reference/hardening.md").read_text()
    exceptions = re.findall(r"^\| (\d[\d., ]+) \| (.+) \|$", document, re.MULTILINE)
    for controls, reason in exceptions:
        test.say(f"CIS {controls} is an exception: {reason}")
    covered = {control for row in results + exceptions for control in re.findall(r"[\d.]+", row[0])}
    wanted = {f"{section}.{number + 1}" for section, count in SECTIONS.items() for number in range(count)}
    test.check("every control is checked or has a reason", covered == wanted, sorted(covered ^ wanted) or "")


def files(host: Host):
    for controls, paths, allowed in FILES:
        found = [line.split() for line in host.run("sh", "-c", f"stat -Lc '%a %u:%g %n' {paths}").splitlines()]
        wrong = [entry for entry in found if int(entry[0], 8) & ~allowed or entry[1] != "0:0"]
        yield controls, not wrong, wrong or paths


def compare(table: dict[str, str], value):
    for controls, text in table.items():
        patterns = dict(word.split("=", 1) for word in text.split())
        holds = all(re.fullmatch(pattern, value(name)) for name, pattern in patterns.items())
        yield controls, holds, {name: value(name) for name in patterns}


def flags(host: Host):
    running = {process.program: process.id for process in processes.running(host)}
    for program, table in FLAGS.items():
        given = dict(re.findall(r"\0--([^=\0]+)=([^\0]*)", host.path(f"/proc/{running[program]}/cmdline").read_text()))
        yield from compare(table, lambda name: given.get(name, ""))


def kubelet(test: Scenario, host: Host):
    configuration = test.lab.site.get(f"/api/v1/nodes/{host.name}/proxy/configz")["kubeletconfig"]

    def value(name: str) -> str:
        found = field(configuration, *name.split("."), default="")
        return ",".join(found) if isinstance(found, list) else str(found)

    return compare(KUBELET, value)


def secrets(test: Scenario, host: Host):
    test.lab.site.kubectl("create", "secret", "generic", "cis", "-n", "default", f"--from-literal=password={PASSWORD}")
    test.lab.site.get("/api/v1/namespaces/default/secrets/cis")
    stored = base64.b64decode(etcd.etcdctl(host, "get", "/registry/secrets/default/cis")["kvs"][0]["value"])
    yield "1.2.27 1.2.28", stored.startswith(b"k8s:enc:aescbc:") and PASSWORD.encode() not in stored, stored[:27]
    lines = host.run("grep", '"name":"cis"', "/var/log/kubernetes/audit/audit.log").splitlines()
    logged = {(entry["verb"], entry["level"]) for entry in map(json.loads, lines)}
    yield "3.2.1 3.2.2", logged == {("create", "Metadata"), ("get", "Metadata")}, logged


def proxy(host: Host):
    addresses = [line.split()[3] for line in host.run("ss", "-Hltn", "sport = :10249").splitlines()]
    return "4.3.1", addresses == ["127.0.0.1:10249"], addresses
