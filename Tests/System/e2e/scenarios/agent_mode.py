"""An ordinary Debian gets the agent, runs a cluster through an update with a reboot, and is left as it was."""

import json

from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, FIRST_VERSION, PROFILE, control_plane, resource

from .. import checks
from ..scenario import Scenario

IS_SMALL = True
PATH = "/srv/edge"
NO_SYSTEM = {"options": {"system": {"uri": "NA"}}}
STAGES = {"stages": {"boot": [{"name": "mark", "commands": ["touch /run/staged"]}]}}


def run(test: Scenario):
    lab = test.lab
    host = lab.add_plain_machine()
    # Until then, the host's first process may still see the files of the lab's own machine.
    test.expect(
        "the machine runs Debian",
        lambda: (
            "active" in host.run("sh", "-c", "[ -x /root/corbel-agent ] && systemctl is-active multi-user.target"),
            "",
        ),
    )
    before = system_files(host)
    hub = {"url": lab.hub.url, "ca": lab.hub.ca.read_text(), "token": lab.hub.corbel("token", "create").strip()}
    host.run(
        "/root/corbel",
        "agent",
        "install",
        "--path",
        PATH,
        "--user-data",
        "-",
        input=json.dumps({"corbel": {"name": host.name, "hub": hub}}),
    )
    test.expect("the hub registers it", lambda: (host.name in lab.registered_hosts(), ""))

    profile = lab.hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-{FIRST_VERSION}")["spec"] | {"version": "2.0.0"}
    profile["layers"] = [layer for layer in profile["layers"] if layer["name"] != "monitoring"]
    profile["layers"][0]["values"] = yaml(NO_SYSTEM)
    lab.hub.apply(resource("ClusterProfile", f"{PROFILE}-2.0.0", profile))
    test.create_cluster([control_plane([host])], profiles=[{"name": PROFILE, "version": "2.0.0"}])
    test.check(f"Kubernetes is below {PATH}", any(host.path(f"{PATH}/data/kubernetes").iterdir()))
    test.check(
        "the machine has its name, and has not rebooted", host.run("uname", "-n") == "debian\n" and len(host.boots) == 1
    )
    refusal = host.run("sh", "-c", "! /root/corbel agent remove 2>&1")
    test.check("the agent of a member cannot be removed", "is in a cluster" in refusal, refusal)

    update = test.propose(lab.change("2.1.0", os={"values": yaml(NO_SYSTEM | STAGES)}))
    notes = " ".join(update["spec"]["plan"].get("irreversible", []))
    test.check("the plan says what cannot be rolled back", "stages" in notes and "no second slot" in notes, notes)
    test.roll_out(update, "--downtime")
    test.check("the stage has run after one reboot", host.path("/run/staged").exists() and len(host.boots) == 2)
    checks.expect_web(test, [host])

    lab.hub.corbel("delete", "edgecluster", CLUSTER, "--timeout", "10m")
    lab.site = None
    checks.expect_reset(test, host)
    test.expect("the agent is removed", lambda: (True, host.run("/root/corbel", "agent", "remove")))
    changed = before ^ system_files(host)
    test.check("the system has the files that it had", not changed, sorted(changed) or "")
    running = host.run("systemctl", "list-units", "--state=active,activating", "--no-legend", "corbel*", "kubelet*")
    test.check("none of Corbel's units runs", not running, running)


def yaml(values: dict) -> str:
    """Indented, since two closing braces would end a macro."""
    return json.dumps(values, indent=1)


def system_files(host: Host) -> set[str]:
    places = ["/usr", "/opt", "/srv", "/etc/systemd", "/etc/containerd", "/etc/sysctl.d", "/etc/fstab", "/etc/hostname"]
    return set(host.run("find", *places, "!", "-type", "d", "-printf", "%p %s\n").splitlines())
