"""A host comes up whatever goes wrong. The tests use a real boot loader, a real kernel and real partitions."""

import re
import subprocess

import pytest

from machine import eventually

BOOT_SECONDS = 300


def registered(site, name):
    eventually(f"{name} has registered", BOOT_SECONDS, lambda: site.get("edgehosts", name))


def task(site, cluster, host):
    machine = site.get("hostmachines", f"{cluster}-{host}") or {}
    return machine.get("status", {}).get("task", {})


def phase(site, cluster, host):
    return task(site, cluster, host).get("phase")


def ended(site, cluster, host):
    """Waits for the host's task to end, and returns it."""
    def look():
        return phase(site, cluster, host) in ["Done", "Failed", "Reverted", "Refused"] and task(site, cluster, host)

    return eventually(f"the task of {host} has ended", 4 * BOOT_SECONDS, look, every=3)


def image(directory, files):
    """Creates a file system with these files, by their paths."""
    root = directory / "root"
    for path, content in files.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_bytes(content)
    image = directory / "image"
    subprocess.run(["mksquashfs", root, image, "-quiet", "-no-progress", "-noappend"], check=True)
    return image


@pytest.mark.uefi
def test_no_kernel(site, machine, tmp_path):
    registered(site, "no-kernel")
    eventually("the agent logs to the console", BOOT_SECONDS, lambda: "registered with the hub" in machine.output())
    # After a boot, only the system itself starts kubelet.
    eventually("kubelet has been started", BOOT_SECONDS, lambda: "kubelet finds in /opt:" in machine.output())
    assert "kubelet lacks" not in machine.output() and "kubelet cannot" not in machine.output(), machine.output()
    digest = site.publish(image(tmp_path, {"etc/hostname": b"nothing that starts"}))
    site.order("alpha", "no-kernel", digest)
    end = ended(site, "alpha", "no-kernel")
    assert (end["phase"], end["reason"]) == ("Reverted", "BootFailed"), end
    # GRUB itself falls back to the good slot.
    assert machine.slots() == ["A", "B", "A"]
    assert "Corbel: slot B cannot be loaded" in machine.output()


def kernel_of(system):
    """Reads the kernel from the system's image, as the boot loader does."""
    read = subprocess.run(["grub-fstest", system, "cat", "(loop0)/boot/vmlinuz"], check=True, capture_output=True)
    return read.stdout


def test_kernel_panics(site, machine, tmp_path):
    registered(site, "kernel-panics")
    # There is no program that this kernel could run.
    site.order("beta", "kernel-panics", site.publish(image(tmp_path, {"boot/vmlinuz": kernel_of(site.image)})))
    end = ended(site, "beta", "kernel-panics")
    assert (end["phase"], end["reason"]) == ("Reverted", "BootFailed"), end
    # The slot was started as often as it had tries, and then no more.
    assert machine.slots() == ["A", "B", "B", "B", "A"]


def test_start_script_restarts(site, machine, tmp_path):
    """The new system has a script for the boot loader, which never gets as far as a kernel."""
    registered(site, "start-script-restarts")
    site.order("delta", "start-script-restarts", site.publish(image(tmp_path, {"boot/start.cfg": b"reboot\n"})))
    end = ended(site, "delta", "start-script-restarts")
    assert (end["phase"], end["reason"]) == ("Reverted", "BootFailed"), end
    # The script ran as often as the slot had tries.
    assert machine.output().count("slot B has its own") == 3
    assert machine.slots() == ["A", "A"]


def test_good_system_no_longer_starts(site, machine, tmp_path):
    """The committed system panics, and has two boots before the system in the other slot has its turn."""
    registered(site, "good-system-no-longer-starts")
    machine.cut_power()
    machine.write("CORBEL_B", image(tmp_path, {"boot/vmlinuz": kernel_of(site.image)}))
    machine.set_boot_variables(committed="B", a="successful", a_tries=9, b="successful", b_tries=3)
    machine.power_on()
    eventually("slot A has its turn", 4 * BOOT_SECONDS, lambda: machine.slots() == ["A", "B", "B", "A"])
    # When the machine has been up for five minutes, the agent sees to it that the next fallback takes one boot.
    eventually("slot B has fewer tries", 2 * BOOT_SECONDS, lambda: machine.boot_variables()["b_tries"] == "2", every=5)
    machine.cut_power()
    machine.power_on()
    eventually("slot A is started again", BOOT_SECONDS, lambda: machine.slots()[4:] == ["B", "A"])


def test_copied_disk(site, machine):
    """A machine that contains a copy of its disk waits until that is removed."""
    registered(site, "copied-disk")
    machine.cut_power()
    copy = machine.disk.with_name("copy")
    subprocess.run(["cp", "--sparse=always", machine.disk, copy], check=True)
    machine.other_disks = [copy]
    machine.power_on()
    eventually("both disks are named", BOOT_SECONDS, lambda: machine.output().count(", last used on ") >= 2)
    machine.cut_power()
    assert machine.output().count("booted slot=A") == 1, "no agent has started beside the copy"
    machine.other_disks = []
    machine.power_on()
    eventually("the agent is back", BOOT_SECONDS, lambda: machine.output().count("booted slot=A") == 2)


def test_power_cut(site, machine, tmp_path):
    """The power fails while the image is written, and as the new system starts. That one reports that it has no
    kubelet."""
    registered(site, "power-cut")
    other = tmp_path / "image"
    other.write_bytes(site.image.read_bytes() + bytes(4096))
    site.order("gamma", "power-cut", site.publish(other))
    eventually("the image is being written", 2 * BOOT_SECONDS, lambda: phase(site, "gamma", "power-cut") == "Writing")
    machine.cut_power()
    machine.power_on()
    eventually("the new system starts", 4 * BOOT_SECONDS, lambda: machine.slots()[-1] == "B")
    machine.cut_power()
    machine.power_on()
    end = ended(site, "gamma", "power-cut")
    assert end["phase"] == "Reverted" and "kubelet" in end["message"], end
    assert machine.slots() == ["A", "A", "B", "B", "A"]
    # What pods wrote under one system is available under the other, and after the rollback.
    for place in ["/var", "/opt"]:
        found = re.compile(f"kubelet finds in {place}: slot-A.* slot-B")
        eventually(f"what was written to {place} is found", BOOT_SECONDS, lambda: found.search(machine.output()))
