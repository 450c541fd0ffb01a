"""Under traffic, a hub of the previous release is upgraded and rolled back, and then its agents are upgraded too."""

import json
import os
from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.api import field, name
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, FIRST_VERSION, SITE_NAMESPACE, control_plane, pool, resource
from corbel_dev.lab.shell import CORBEL, PROJECT, LabError
from corbel_dev.lab.shell import run as execute

from .. import checks, exposure, processes
from ..scenario import PROVISIONING, Scenario

ON_REQUEST = True
STARTS_ITS_HUB = True
# `make e2e` builds these programs, unless PREVIOUS names the directory `bin` of a release.
PREVIOUS = Path(os.environ.get("PREVIOUS") or PROJECT / ".build/previous/bin").absolute()
# It states a version like the real agent, and then does something else instead of running.
BROKEN_AGENT = """#!/bin/sh
[ "$1" = version ] || {}
echo '{}'
"""


def prepare(directory: Path):
    systems.system(FIRST_VERSION, release=PREVIOUS)
    systems.write_programs(directory / "bin")


def run(test: Scenario):
    lab = test.lab
    hosts = start_previous_release(test, 4)
    members, spare = hosts[:3], hosts[3]
    test.create_cluster([control_plane(members)])
    checks.expect_spread(test)
    found = exposure.search(test, exposure.keys(members[0]))
    test.check("the search finds the CA keys that 0.1.0 publishes", f"default/{CLUSTER}-join" in found, found)
    lab.site.kubectl("create", "secret", "generic", "till", "--from-literal=pin=1234")
    before = processes.Snapshot(members)
    release = execute(systems.agent(), "version", "-o", "json").strip()
    with test.under_traffic():
        backup = lab.directory / "before-upgrade.tar.age"
        lab.hub.corbel("backup", "create", "--data-dir", lab.hub.data, "--to", backup)
        upgrade_hub(test, hosts)
        roll_back_hub(test, hosts, backup)
        upgrade_hub(test, hosts)
        refuse_unsigned_agent(test, members)
        for version, action, reason in [
            ("1.0.2", "exit 1", "has ended 5 times"),
            ("1.0.3", "exec sleep infinity", "has not reached its cluster"),
        ]:
            program = lab.directory / "broken-agent"
            execute("install", "/dev/stdin", program, input=BROKEN_AGENT.format(action, release))
            roll_back(test, members, lab.agent_change(version, lab.publish_agent(program)), reason)
        image = lab.publish_agent(lab.directory / "bin/corbel-agent")
        update = test.propose(lab.agent_change("1.0.4", image))
        plan = update["spec"]["plan"]
        test.check("the plan restarts only the agents", plan["impact"] == "AgentRestart", plan["impact"])
        test.check("its forecast is safe", test.expect_forecast(update).get("safe") is True)
        test.roll_out(update)
        expect_agent(test, members, image)
        expect_migration(test, members[0])
        test.expect_green(checks.names(members))
    restarted = before.restarted()
    test.check("only the agents have restarted", restarted == {"corbel-agent"}, restarted)
    with exposure.watching_keys(test, members[0]):
        add_spare(test, members, spare, image)
        keep_agent(test, hosts, members[1], image)
    trust_another_key(test, hosts)


def start_previous_release(test: Scenario, count: int) -> list[Host]:
    lab, system = test.lab, systems.system(FIRST_VERSION, release=PREVIOUS)
    lab.hub.program = PREVIOUS / "corbel"
    lab.start_hub(system=system)
    test.say(lab.hub.corbel("version").replace("\n", "; "))
    hosts = [lab.add_host(system, trusted_key=systems.signing_key().with_suffix(".pub")) for _ in range(count)]
    test.expect("the hosts register", lambda: (len(lab.registered_hosts()) == len(hosts), ""))
    return hosts


def upgrade_hub(test: Scenario, hosts: list[Host]):
    hub = test.lab.hub
    before = hub.api.get("/version/corbel")["version"]
    hub.stop()
    hub.program = CORBEL
    hub.start()
    after = hub.api.get("/version/corbel")["version"]
    test.check("the hub states another version", before != after, f"{before}, then {after}")
    expect_hub(test, hosts, "new")
    test.check("it advises to pin the container images", "pinImages" in hub.corbel("cluster", "check", CLUSTER))


def roll_back_hub(test: Scenario, hosts: list[Host], backup: Path):
    """Follows docs/how-to/upgrade-the-hub.md."""
    hub = test.lab.hub
    hub.stop()
    hub.program = PREVIOUS / "corbel"
    key = hub.data.rename(hub.data.with_suffix(".newer")) / "pki/recovery.key"
    hub.corbel("backup", "restore", "--from", backup, "--data-dir", hub.data, "--recovery-key", key)
    hub.start()
    expect_hub(test, hosts, "old")


def expect_hub(test: Scenario, hosts: list[Host], age: str):
    hub = test.lab.hub
    for host in hosts:
        test.expect(f"the {age} hub reaches {host.name}", lambda: (bool(hub.corbel("host", "logs", host.name)), ""))
    test.expect(
        "the cluster passes its check", lambda: ("Result: passed" in hub.corbel("cluster", "check", CLUSTER), "")
    )
    test.expect_green(checks.names(hosts[:3]))
    test.check(f"the {age} hub proposes no update by itself", not test.lab.updates())


def refuse_unsigned_agent(test: Scenario, hosts: list[Host]):
    """Hosts check a signature themselves. An agent that does not report its keys leaves the plan no way to."""
    lab, before = test.lab, processes.Snapshot(hosts)
    image = lab.publish_agent(lab.directory / "bin/corbel-agent", key=systems.signing_key("stranger"))
    update = test.propose(lab.agent_change("1.0.1", image))
    test.approve(update)
    test.expect_phase(update, "Halted")
    messages = [host.get("message", "") for host in test.current(update)["status"]["hosts"]]
    test.check(
        "hosts refuse an agent that a stranger has signed", any("may sign" in text for text in messages), messages
    )
    test.check("nothing has restarted", not before.restarted(), before.restarted() or "")
    abort(test, update)


def roll_back(test: Scenario, hosts: list[Host], change: list[dict], reason: str):
    update = test.propose(change)
    test.approve(update)
    test.expect_phase(update, "Halted")
    failed = [host for host in test.current(update)["status"]["hosts"] if host["phase"] in ["Reverted", "Failed"]]
    is_explained = [(host["phase"], reason in host.get("message", "")) for host in failed] == [("Reverted", True)]
    test.check(f"one host has returned to its agent, since the new one {reason}", is_explained, failed)
    expect_agent(test, hosts, None)
    abort(test, update)
    checks.expect_rejoined(test, hosts)


def abort(test: Scenario, update: dict):
    test.lab.hub.corbel("rollout", "abort", name(update))
    test.expect("the update is aborted", lambda: (field(test.current(update), "status", "phase") == "Aborted", ""))


def expect_agent(test: Scenario, hosts: list[Host], image: str | None):
    """Expects that the hosts run the agent of an image, or else that of the OS image, and that the hub knows it."""
    digest = image and image.rpartition("@")[2]
    path = f"/var/lib/corbel/agents/{digest[7:]}/corbel-agent" if image else "/usr/bin/corbel-agent"
    for host in hosts:

        def runs():
            program = host.run("sh", "-c", "readlink /proc/$(systemctl show -P MainPID corbel-agent)/exe").strip()
            return (program, field(checks.edge_host(test, host), "status", "agentImage")) == (path, digest), program

        test.expect(f"{host.name} runs the agent of {'the agent' if image else 'its OS'} image", runs)


def expect_migration(test: Scenario, host: Host):
    lab = test.lab

    def has_moved():
        left = lab.site.kubectl("get", "corbel,cluster-api,secrets,roles", "--output=name").split()
        return left == ["secret/till"] and field(lab.cluster(), "status", "siteNamespace") == SITE_NAMESPACE, left

    test.expect(f"Corbel's objects move to {SITE_NAMESPACE}, and the application's Secret stays", has_moved)
    exposure.check_hidden(test, "a CA key", exposure.keys(host))
    test.check("the hub advises a rotation", "rotate-ca" in lab.hub.attempt("cluster", "check", CLUSTER).stdout)
    for what, command in {
        "deleting that namespace": f"delete namespace {SITE_NAMESPACE}",
        "a leader of 0.1.0": "-n kube-system label lease corbel-controllers a=b --field-manager=leader-election",
    }.items():
        try:
            seen = lab.site.kubectl(*command.split(), "--dry-run=server")
        except LabError as error:
            seen = str(error)
        test.check(f"the site refuses {what}", "corbel.layout" in seen, seen.splitlines()[-1])


def add_spare(test: Scenario, members: list[Host], spare: Host, image: str):
    spec = test.lab.cluster()["spec"] | {"pools": [control_plane(members), pool("workers", "worker", [spare])]}
    test.lab.hub.apply(resource("EdgeCluster", CLUSTER, spec))
    test.expect_green(seconds=PROVISIONING)
    expect_agent(test, [spare], image)
    first = spare.run(
        "sh", "-c", "for unit in corbel-agent kubelet; do systemctl show -P ExecMainStartTimestampMonotonic $unit; done"
    ).split()
    test.check("the spare got that agent before its kubelet started", int(first[0]) < int(first[1]), first)


def keep_agent(test: Scenario, hosts: list[Host], host: Host, image: str):
    test.say(f"{host.name} loses power")
    host.cut_power()
    host.power_on()
    checks.expect_rejoined(test, [host])
    expect_agent(test, [host], image)
    test.say(f"the agent's file on {host.name} is damaged")
    host.run("sh", "-ec", "cd /var/lib/corbel/agents/*; rm corbel-agent; systemctl restart corbel-agent")
    expect_agent(test, [host], image)
    test.expect_green(checks.names(hosts))


def trust_another_key(test: Scenario, hosts: list[Host]):
    lab, key = test.lab, systems.signing_key("stranger")
    image = lab.publish_agent(lab.directory / "bin/corbel-agent", key=key)
    update = test.propose(lab.agent_change("1.0.5", image))
    findings = test.expect_forecast(update).get("findings", [])
    is_blocked = any(finding["reason"] == "ImageNotTrusted" for finding in findings)
    test.check("the plan blocks an agent that a stranger has signed", is_blocked, findings)
    replace = ["host", "replace-image-key", "--old", systems.signing_key(), "--new", key]
    checks.check_refused(test, "a key is not withdrawn from a cluster unasked", lab.hub.attempt(*replace), CLUSTER)
    lab.hub.attempt(*replace, "--yes")

    def is_safe():
        plan = json.loads(lab.hub.attempt("plan", CLUSTER, "-o", "json").stdout)["clusters"][0]
        return field(plan, "forecast", "safe") is True, plan["findings"]

    test.expect("the plan is safe once the hosts trust that key", is_safe)
    test.roll_out(update)
    expect_agent(test, hosts, image)
    kept = [len(list(host.path("/var/lib/corbel/trusted-keys").iterdir())) for host in hosts]
    test.check("no host trusts the old key", set(kept) == {1}, kept)
