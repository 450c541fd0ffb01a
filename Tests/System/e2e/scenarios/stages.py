"""Stages run in their phases, and a key is revoked. Stages that fail, or that cut their host off, are rolled back."""

import base64
import json

from corbel_dev.lab import systems
from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import FIRST_VERSION, PROFILE, control_plane, edge_cluster, first_wait
from corbel_dev.lab.network import HUB_ADDRESS

from .. import checks
from ..scenario import NEXT_SYSTEM, PROVISIONING, Scenario

IS_SMALL = True
SYSTEMS = [NEXT_SYSTEM]
BOOT = ["rootfs", "initramfs", "fs", "network", "boot.before", "boot", "boot.after"]
KEY = base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + bytes(range(32))).decode()
CUT_OFF = {"commands": [f"ip route replace blackhole {HUB_ADDRESS}"]}
SHORT_TRIAL = {"validateTimeout": "80s", "validateLimit": "80s"}


def record(stage: str) -> dict:
    """Returns a step that logs its stage, the first process, and whether containerd or kubelet has started."""
    started = "$(cat /proc/[0-9]*/comm 2> /dev/null | grep -cx -e containerd -e kubelet || true)"
    return {"commands": [f"echo {stage} $(cat /proc/1/comm) {started} >> /run/phases"]}


def values(**stages: list[dict]) -> dict:
    return {"values": json.dumps({"stages": stages})}


def run(test: Scenario):
    (host,) = test.start_hosts(1)
    lab = test.lab
    fail_to_join(test, host)
    test.create_cluster([control_plane([host])])
    joined = len(host.boots) - 1

    def slots() -> str:
        return checks.slots(host)[joined:]

    good = {stage: [record(stage)] for stage in BOOT if stage != "network"}
    good["boot"].insert(0, {"name": "may fail", "optional": True, "commands": ["false"]})
    good["after-upgrade-chroot"] = [{"commands": ["grep IMAGE_VERSION /usr/lib/os-release > /etc/prepared"]}]
    access = {"reconcile": [{"authorized_keys": {"root": [f"ssh-ed25519 {KEY}"]}}]}

    test.say("a new OS image with stages in both layers, and an optional step that fails")
    system = systems.system(**NEXT_SYSTEM)
    change = lab.system_change(system)
    profile = next(item for item in change if item["kind"] == "ClusterProfile")
    for layer in profile["spec"]["layers"]:
        layer |= {"os": values(**good, **access), "k8s": values(network=[record("network")])}.get(layer["name"], {})
    test.roll_out(test.propose(change), "--downtime")
    check_phases(test, host)
    prepared = host.run("cat", "/etc/prepared")
    test.check("after-upgrade-chroot has changed /etc of the new OS image", system.version in prepared, prepared)
    test.check("root has the key", has_key(host))

    test.say("the key is removed")
    test.roll_out(test.propose(lab.change("1.1.1", os=values(**good))))
    test.check("root no longer has it", not has_key(host))
    test.check("the host has not rebooted for that", slots() == "AB", slots())

    test.say("a step that fails")
    bad = {"name": "mount the shelf", "commands": ["touch /etc/half-done", "false"]}
    reason = halt(test, lab.change("1.1.2", os=values(**good | {"fs": [bad]})))
    test.check("the rollout names the stage and the step", 'stage fs, step "mount the shelf"' in reason, reason)
    test.check("the host has rebooted with it, and then without", slots() == "ABBB", slots())
    check_phases(test, host)
    test.check("what the step wrote to /etc is gone", not host.path("/etc/half-done").exists())
    checks.expect_rejoined(test, [host])

    test.say("a step that cuts the host off from the hub")
    change = lab.change("1.1.3", os=values(**good | {"boot.after": [CUT_OFF]}))
    change[-1]["spec"]["update"] = SHORT_TRIAL
    reason = halt(test, change)
    test.check("the host has returned to its previous stages", "with its previous stages" in reason, reason)
    checks.expect_rejoined(test, [host])


def fail_to_join(test: Scenario, host: Host):
    test.say("a step cuts off a joining host")
    profile = {"name": PROFILE, "version": FIRST_VERSION, "layers": [{"name": "os"} | values(boot=[CUT_OFF])]}
    test.lab.hub.apply(edge_cluster([control_plane([host])], profiles=[profile], update=SHORT_TRIAL))

    def is_reported():
        cluster = test.lab.cluster()
        return "with its previous stages" in json.dumps(cluster.get("status")), first_wait(cluster)

    test.expect("the host returns, and says why it has not joined", is_reported, PROVISIONING)


def halt(test: Scenario, change: list[dict]) -> str:
    """Returns why the update of a change has halted."""
    update = test.propose(change)
    test.approve(update, "--downtime")
    test.expect_phase(update, "Halted")
    conditions = field(test.current(update), "status", "conditions")
    return next(item["message"] for item in conditions if item["type"] == "Halted")


def has_key(host: Host) -> bool:
    file = host.path("/root/.ssh/authorized_keys")
    return file.exists() and KEY in file.read_text()


def check_phases(test: Scenario, host: Host):
    lines = [line.split() for line in host.run("cat", "/run/phases").splitlines()]
    test.check("the stages have run in order", [line[0] for line in lines] == BOOT, lines)
    early = [stage for stage, first, _ in lines if first not in ["init", "systemd"]]
    test.check("rootfs and initramfs ran before systemd", early == BOOT[:2], early)
    test.check("all ran before containerd and kubelet", all(line[2] == "0" for line in lines))
