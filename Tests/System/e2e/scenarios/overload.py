"""The only control-plane host runs out of CPU. It keeps its lease while its API is slow, and always its virtual IP."""

import time

from corbel_dev.lab.host import Host

from ..scenario import Scenario

ON_REQUEST = True
LEASE = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/corbel-controllers"


def run(test: Scenario):
    [host] = test.provision(1)
    site = test.lab.site

    def lease(key: str) -> int:
        return site.get(LEASE, timeout=30)["spec"][key]

    term = lease("leaseTransitions")
    for number in range(3):
        host.run("systemd-run", f"--unit=load-{number}", "sh", "-c", "while :; do :; done")
    for cores in [0.3, 0.12]:
        test.say(f"the host has {cores} cores for a minute")
        host.limit_cpu(cores)
        time.sleep(60)
    host.limit_cpu(None)
    host.run("systemctl", "stop", "load-*")
    duration = lease("leaseDurationSeconds")
    test.check("the leader has the longest lease", duration == 60, f"{duration} s")
    test.check("it has kept that lease", lease("leaseTransitions") == term)

    term = lease("leaseTransitions")
    ends = agent_log(host).count("stopped leading")
    signal_api_server(host, "STOP")
    test.expect("a stalled API server ends the term", lambda: (agent_log(host).count("stopped leading") > ends, ""))
    signal_api_server(host, "CONT")
    test.expect("the host leads again", lambda: (lease("leaseTransitions") > term, ""))
    term = lease("leaseTransitions")
    host.run("systemctl", "restart", "corbel-agent")
    test.expect("a new agent leads", lambda: (lease("leaseTransitions") > term, ""))
    test.check("it has never released the virtual IP", "released the site's endpoint" not in agent_log(host))


def agent_log(host: Host) -> str:
    return host.run("journalctl", "--unit=corbel-agent", "--output=cat")


def signal_api_server(host: Host, signal: str):
    host.run("sh", "-c", f"kill -{signal} $(grep -slx kube-apiserver /proc/[0-9]*/comm | cut -d / -f 3)")
