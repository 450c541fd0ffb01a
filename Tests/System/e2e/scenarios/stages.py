"""Stages run in their phases, a failing step rolls its update back, an optional one does not, and a key is revoked."""

import base64
import json

from corbel_dev.lab import systems
from corbel_dev.lab.api import field
from corbel_dev.lab.host import Host

from .. import checks
from ..scenario import NEXT_SYSTEM, Scenario

IS_SMALL = True
SYSTEMS = [NEXT_SYSTEM]
BOOT = ["rootfs", "initramfs", "fs", "network", "boot.before", "boot", "boot.after"]
KEY = base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + bytes(range(32))).decode()


def record(stage: str) -> dict:
    """Returns a step that logs its stage, the first process, and whether containerd or kubelet has started."""
    started = "$(cat /proc/[0-9]*/comm 2> /dev/null | grep -cx -e containerd -e kubelet || true)"
    return {"commands": [f"echo {stage} $(cat /proc/1/comm) {started} >> /run/phases"]}


def values(**stages: list[dict]) -> dict:
    return {"values": json.dumps({"stages": stages})}


def run(test: Scenario):
    (host,) = test.provision(1)
    lab = test.lab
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
    test.check("the host has not rebooted for that", checks.slots(host) == "AB", checks.slots(host))

    test.say("a step that fails")
    bad = {"name": "mount the shelf", "commands": ["touch /etc/half-done", "false"]}
    update = test.propose(lab.change("1.1.2", os=values(**good | {"fs": [bad]})))
    test.approve(update, "--downtime")
    test.expect_phase(update, "Halted")
    halted = [item for item in field(test.current(update), "status", "conditions") if item["type"] == "Halted"]
    reason = halted[0]["message"]
    test.check("the rollout names the stage and the step", 'stage fs, step "mount the shelf"' in reason, reason)
    test.check("the host has rebooted with it, and then without", checks.slots(host) == "ABBB", checks.slots(host))
    check_phases(test, host)
    test.check("what the step wrote to /etc is gone", not host.path("/etc/half-done").exists())
    checks.expect_rejoined(test, [host])


def has_key(host: Host) -> bool:
    file = host.path("/root/.ssh/authorized_keys")
    return file.exists() and KEY in file.read_text()


def check_phases(test: Scenario, host: Host):
    lines = [line.split() for line in host.run("cat", "/run/phases").splitlines()]
    test.check("the stages have run in order", [line[0] for line in lines] == BOOT, lines)
    early = [stage for stage, first, _ in lines if first not in ["init", "systemd"]]
    test.check("rootfs and initramfs ran before systemd", early == BOOT[:2], early)
    test.check("all ran before containerd and kubelet", all(line[2] == "0" for line in lines))
