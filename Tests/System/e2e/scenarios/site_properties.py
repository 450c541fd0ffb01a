"""A host gets a proxy with a password, a CA, DNS and NTP before and after it joins, and undoes a wrong address."""

import base64
import json
import subprocess
from contextlib import contextmanager

from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import control_plane, resource
from corbel_dev.lab.network import HUB_ADDRESS
from corbel_dev.lab.shell import LabError
from corbel_dev.lab.shell import run as run_command

from .. import checks, processes
from ..scenario import Scenario

IS_SMALL = True
PROXY_PORT = 3128
USER, PASSWORD = "shop", "kept-from-every-log"
# A heartbeat, a trial that fails, and the heartbeat after it.
TRIAL = 240


def run(test: Scenario):
    [host] = test.start_hosts(1)
    ca = test.lab.directory / "site-ca.pem"
    run_command(
        "openssl",
        "req",
        "-x509",
        "-newkey",
        "rsa:2048",
        "-nodes",
        "-keyout",
        "/dev/null",
        "-subj",
        "/CN=site",
        "-out",
        ca,
    )
    site = {
        "proxy": {"httpProxy": f"http://{HUB_ADDRESS}:{PROXY_PORT}", "credentialsFrom": {"name": "proxy"}},
        "caCertificates": [ca.read_text()],
        "nameservers": ["192.0.2.53"],
        "ntpServers": ["192.0.2.123"],
    }
    with proxy(test) as log:
        test.say("without a cluster, the host gets a task at once")
        test.lab.hub.apply(edge_host(host, {"proxy": {"httpProxy": f"http://{HUB_ADDRESS}:9"}}))
        expect_condition(test, host, "RolledBack")
        test.lab.hub.apply(edge_host(host, {"nameservers": site["nameservers"]}))
        expect_condition(test, host, "Applied")

        test.say("as a member, it waits for an approved update")
        test.create_cluster([control_plane([host])])
        before = processes.Snapshot([host])
        update = test.propose([secret(), edge_host(host, site)])
        test.check("nothing has changed yet", not is_proxied(host) and not before.restarted())
        test.roll_out(update, "--downtime")
        check_settings(test, host, ca.read_text())
        test.expect(
            "the proxy carries the agent's connections",
            lambda: (f"CONNECT {HUB_ADDRESS}:{test.lab.hub.port}" in log.read_text() and is_proxied(host), ""),
        )
        restarted = before.restarted()
        test.check("no pod has restarted", restarted <= {"containerd", "kubelet"}, restarted)
        check_password_is_hidden(test, host)

        plan = test.lab.hub.attempt("plan", "-f", "-", input=json.dumps(edge_host(host, site | port("192.0.2.99"))))
        refusal = plan.stdout + plan.stderr
        test.check(
            "a plan refuses another address for a member",
            plan.returncode == 1 and "must keep its address" in refusal,
            refusal,
        )

        update = test.propose([edge_host(host, site | port("198.51.100.11"))])
        test.approve(update, "--downtime")
        test.expect_phase(update, "Halted")
        test.roll_out(test.propose([edge_host(host, site)]), "--downtime")
        addresses = host.run("ip", "-brief", "address", "show", "eth0")
        test.check(
            "the host has only its old address", host.address in addresses and "198.51" not in addresses, addresses
        )

        host.cut_power()
        host.power_on()
        test.expect("the host's agent is back through the proxy", lambda: (is_proxied(host), ""))
        check_settings(test, host, ca.read_text())
        test.expect_green()


def edge_host(host: Host, site: dict) -> dict:
    return resource("EdgeHost", host.name, {"approved": True, "site": site})


def secret() -> dict:
    data = {key: base64.b64encode(text.encode()).decode() for key, text in [("username", USER), ("password", PASSWORD)]}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "proxy"}, "data": data}


def port(address: str) -> dict:
    return {"interfaces": [{"name": "eth0", "addresses": [f"{address}/24"]}]}


@contextmanager
def proxy(test: Scenario):
    """Runs a proxy that requires a password, at the hub's address. Yields the path of its log."""
    configuration, log = test.lab.directory / "tinyproxy.conf", test.lab.directory / "tinyproxy.log"
    configuration.write_text(
        f'Listen {HUB_ADDRESS}\nPort {PROXY_PORT}\nTimeout 600\nLogFile "{log}"\n'
        f"LogLevel Connect\nBasicAuth {USER} {PASSWORD}\n"
    )
    with subprocess.Popen(["tinyproxy", "-d", "-c", configuration]) as process:
        try:
            yield log
        finally:
            process.kill()


def is_proxied(host: Host) -> bool:
    try:
        return "corbel-agent" in host.run("ss", "-Htnp", "dport", "=", f":{PROXY_PORT}")
    except LabError:
        return False


def expect_condition(test: Scenario, host: Host, reason: str):
    def reported():
        conditions = field(checks.edge_host(test, host), "status", "conditions", default=[])
        found = next((condition for condition in conditions if condition["type"] == "SiteApplied"), {})
        return found.get("reason") == reason, found.get("message", "")

    test.expect(f"the condition SiteApplied has the reason {reason}", reported, TRIAL)


def check_settings(test: Scenario, host: Host, ca: str):
    servers = host.run("resolvectl", "dns")
    test.check("systemd-resolved has the DNS server", "192.0.2.53" in servers, servers)
    # chronyd does not run in a container.
    test.expect(
        "chrony is configured with the time server",
        lambda: ("server 192.0.2.123 " in host.run("cat", "/run/chrony-dhcp/corbel.conf"), ""),
        TRIAL,
    )
    test.check("the system trusts the CA", ca in host.run("cat", "/etc/ssl/certs/ca-certificates.crt"))
    for service in ["containerd", "kubelet"]:

        def has_proxy():
            pid = host.run("systemctl", "show", "--property=MainPID", "--value", service).strip()
            environment = host.run("cat", f"/proc/{pid}/environ") if pid != "0" else ""
            return f"HTTPS_PROXY=http://{USER}:{PASSWORD}@" in environment and f"{host.address}/24" in environment, ""

        test.expect(f"{service} has the proxy, except for the site's hosts", has_proxy)


def check_password_is_hidden(test: Scenario, host: Host):
    places = {
        "the EdgeHost": json.dumps(checks.edge_host(test, host)),
        "the updates": json.dumps(test.lab.updates()),
        "the hub's log": test.lab.hub.log.read_text(),
        "the journal": host.run("journalctl", "--no-pager"),
        "the units": host.run("systemctl", "show", "containerd", "kubelet", "corbel-agent"),
    }
    leaks = [place for place, text in places.items() if PASSWORD in text]
    test.check("the password is in no status, log or unit", not leaks, leaks)
