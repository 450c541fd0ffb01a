"""What a cluster consists of, without its keys, identities, generated values and data."""

import difflib
import json
import os
import re
from pathlib import Path

from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import SITE_NAMESPACE, Lab
from corbel_dev.lab.shell import run

from . import processes

#: Texts, by the names of what they describe.
State = dict[str, str]

DIRECTORIES = ["/etc", "/run/systemd/network", "/run/systemd/resolved.conf.d", "/run/chrony-dhcp"]
FILES = ["/var/lib/kubelet/config.yaml", "/var/lib/kubelet/kubeadm-flags.env"]
# Keys and identities, of which only the existence is compared.
GENERATED = re.compile(r"/etc/(kubernetes/(pki/|[\w-]+\.conf)|ssh/ssh_host|machine-id|hostid|iscsi/init|nvme/host)")
# The backups of kubeadm, of stages and of the shadow suite, and the list of the CAs that Corbel has installed.
BACKUPS = re.compile(r"/etc/(kubernetes/tmp|corbel/(originals|site-cas)|\w+-$|\.pwd\.lock)")
# The stratum says how the clock was last set. `kubeadm init` also publishes the resolver that it has found on its host,
# which every other host finds by itself.
OBSERVED = re.compile(r'local stratum | *"resolvConf: ')
KINDS = "configmaps,daemonsets,deployments,services,roles,rolebindings,clusterroles,clusterrolebindings,nodes"
CERTIFICATE_MAPS = {"cluster-info", "extension-apiserver-authentication", "kube-root-ca.crt"}
PORTS = {"kube-apiserver": 6443, "etcd": 2379, "etcd's peers": 2380}


def of(lab: Lab) -> State:
    state = _objects(lab)
    for host in lab.hosts.values():
        state |= {f"{host.name}: {name}": text for name, text in (_files(host) | _programs(host)).items()}
    return state


def difference(expected: State, found: State) -> str:
    """Returns a unified diff; empty if the states are equal."""
    lines = []
    for name in sorted(expected.keys() | found.keys()):
        texts = [state.get(name, "(absent)").splitlines() for state in (expected, found)]
        texts = [[line for line in text if not OBSERVED.match(line)] for text in texts]
        if changes := list(difflib.unified_diff(*texts, n=0, lineterm=""))[2:]:
            lines += [name, *[f"  {line[:200]}" for line in changes if line[0] != "@"][:10]]
    return "\n".join(lines)


def _files(host: Host) -> State:
    root = str(host.path("/"))
    paths = [host.path(file) for file in FILES]
    for directory in DIRECTORIES:
        paths += [Path(parent, name) for parent, _, names in os.walk(host.path(directory)) for name in names]
    state = {}
    for path in paths:
        if BACKUPS.match(name := str(path).removeprefix(root)):
            continue
        if path.is_symlink():
            state[name] = f"link to {path.readlink()}"
        else:
            content = "" if GENERATED.match(name) else path.read_text(errors="replace")
            state[name] = f"mode {path.stat().st_mode:o}, owner {path.stat().st_uid}\n{content}"
    return state


def _programs(host: Host) -> State:
    state = {"sysctl": host.run("cat", "/proc/sys/net/ipv4/tcp_keepalive_time")}
    for process in processes.running(host):
        # The scheduler decides where applications run.
        if process.program in processes.APPLICATIONS:
            continue
        arguments, environment = (
            host.path(f"/proc/{process.id}/{file}").read_text() for file in ["cmdline", "environ"]
        )
        variables = [entry for entry in environment.split("\0") if re.match("(?i)shop=|.*_proxy=", entry)]
        state[process.program] = "\n".join(arguments.split("\0") + sorted(variables))
    # kube-proxy reads its settings from a file, and only when it starts.
    sockets = [line.split()[3] for line in host.run("ss", "-Hltnp").splitlines() if "kube-proxy" in line]
    state["kube-proxy's ports"] = "\n".join(sorted(sockets))
    for name, port in PORTS.items() if "etcd" in state else []:
        script = f"openssl s_client -connect {host.address}:{port} | openssl x509 -noout -ext subjectAltName"
        state[f"the certificate for {name}"] = run("sh", "-c", script, input="").replace(", ", "\n")
    return state


def _objects(lab: Lab) -> State:
    state = {}
    for item in json.loads(lab.site.kubectl("get", KINDS, "--all-namespaces", "--output=json"))["items"]:
        metadata = item.pop("metadata")
        if metadata.get("namespace") == SITE_NAMESPACE or metadata["name"] in CERTIFICATE_MAPS:
            continue
        item["labels"] = metadata.get("labels")
        item["status"] = item.get("status", {}).get("capacity", {}).get("pods")
        for allocated in ["clusterIP", "clusterIPs"]:
            item.get("spec", {}).pop(allocated, None)
        item["data"] = {key: text.splitlines() for key, text in item.get("data", {}).items()}
        key = f"{item['kind']} {metadata.get('namespace', '')}/{metadata['name']}"
        state[key] = json.dumps(item, indent=1, sort_keys=True)
    return state
