"""Boots the lab's OS image up to systemd, in one slot after the other, and checks what the machine keeps."""

import json
import tempfile
import unittest
from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.lab import FIRST_VERSION
from corbel_dev.lab.shell import run

# Starts the image $1 with the additional files of slot $2, whose init is a shell that runs the commands in $3.
BOOT = """
mkdir -p image root data
mount -o loop,ro -t squashfs "$1" image
mount -t overlay -o "lowerdir=$2:image" overlay root
mount -t proc proc root/proc
for directory in dev run; do mount -t tmpfs tmpfs root/$directory; done
cp -a /dev/null /dev/urandom root/dev
mkdir root/run/corbel-data root/dev/shm
mount --bind data root/run/corbel-data
echo "corbel.slot=$2" > root/run/cmdline
mount --bind root/run/cmdline root/proc/cmdline
chroot root /usr/lib/corbel/start-system /label CORBEL_DATA -ec "$3"
"""
UNITS = "/etc/systemd/system"
COMMIT = "rm /run/corbel/slot-changes/on-trial"
FAILURES = "cat /run/corbel/stages/persistent-paths"


class Machine:
    def __init__(self, test: unittest.TestCase):
        self.directory = Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.versions = 0
        for slot in "AB":
            self.write_slot(slot)

    def write_slot(self, slot: str, files: dict[str, str] = None, **documents):
        """Gives a slot a new image with these files, and what the cluster has for its boot."""
        if files is None:
            files = {}
        self.versions += 1
        run("rm", "-rf", self.directory / slot)
        for path, text in (files | {"/label": str(self.versions)}).items():
            self.write(slot + path, text)
        (self.directory / slot / "usr/sbin").mkdir(parents=True)
        (self.directory / slot / "usr/sbin/init").symlink_to("/bin/sh")
        self.write(f"data/boot/{slot}/stages.json", json.dumps(documents))

    def write(self, path: str, text: str):
        run("install", "-D", "/dev/stdin", self.directory / path, input=text)

    def boot(self, slot: str, commands: str) -> list[str]:
        image = systems.system(FIRST_VERSION).image
        return run(
            "unshare",
            "--mount",
            "--net",
            "--uts",
            "--pid",
            "--fork",
            "sh",
            "-ec",
            BOOT,
            "sh",
            image,
            slot,
            f"{FAILURES}; {commands}",
            cwd=self.directory,
        ).splitlines()


def stage_that_writes(*paths: str) -> dict:
    return {"initramfs": [{"files": [{"path": path, "content": "stage\n"} for path in paths]}]}


class PersistentPathTests(unittest.TestCase):
    def setUp(self):
        self.machine = Machine(self)
        self.boot = self.machine.boot

    def test_files_and_units_survive_an_upgrade_a_rollback_and_another_upgrade(self):
        files = f"/etc/pwx/.private.json {UNITS}/px.service"
        self.boot("A", f"echo 1 | tee {files} {UNITS}/old.service; ln -s ../px.service {UNITS}/multi-user.target.wants")
        self.boot("B", f"echo 2 | tee -a {files}; rm {UNITS}/old.service; {COMMIT}")
        self.boot("A", f"echo 3 | tee -a {files}; test ! -e {UNITS}/old.service")
        self.machine.write_slot("B")
        assert self.boot("B", f"cat {files} {UNITS}/multi-user.target.wants/px.service") == 3 * ["1", "2", "3"]

    def test_a_rollback_undoes_the_unit_of_a_stage(self):
        self.boot("A", "true")
        self.machine.write_slot("B", profile=stage_that_writes(f"{UNITS}/bad.service"))
        self.boot("B", f"test -e {UNITS}/bad.service; {COMMIT}")
        self.boot("A", f"test ! -e {UNITS}/bad.service")

    def test_a_failed_trial_leaves_the_units_of_the_good_slot_as_they_were(self):
        disabled = f"{UNITS}/multi-user.target.wants/containerd.service"
        self.boot("A", f"touch {UNITS}/px.service; rm {disabled}")
        self.boot("B", f"test ! -L {disabled}; mv {UNITS}/px.service {UNITS}/bad.service")
        self.boot("A", f"test -e {UNITS}/px.service -a ! -e {UNITS}/bad.service")

    def test_a_persistent_file_in_a_persistent_directory_has_one_copy(self):
        self.machine.write_slot("A", persistentPaths=["/etc/ceph", "/etc/ceph/key"])
        self.boot("A", "mkdir /etc/ceph; echo old > /etc/ceph/key")
        self.boot("A", "echo new > /etc/ceph/key")
        assert [self.boot(slot, "cat /etc/ceph/key") for slot in "BA"] == [["new"], ["new"]]

    def test_paths_that_the_upgrade_itself_names_are_kept_from_then_on(self):
        self.boot("A", "mkdir -m 700 /etc/ceph; echo 1 | tee /etc/ceph/key /etc/exports /etc/other")
        self.machine.write_slot("B", persistentPaths=["/etc/ceph", "/etc/exports"])
        self.boot("B", "echo 2 | tee -a /etc/ceph/key /etc/exports; test ! -e /etc/other")
        assert self.boot("A", "cat /etc/ceph/key /etc/exports; stat -c %a /etc/ceph") == [*"1212", "700"]

    def test_bind_mounts_make_a_directory_of_the_image_writable_or_say_that_it_is_missing(self):
        self.machine.write("data/user-data.json", json.dumps({"install": {"bind_mounts": ["/usr/src", "/data"]}}))
        self.boot("A", "echo 1 > /usr/src/module")
        assert self.boot("B", "cat /usr/src/module") == [
            "cannot make /data persistent: create this directory in the OS image",
            "1",
        ]

    def test_a_new_image_replaces_only_unchanged_defaults(self):
        self.machine.write_slot("A", {f"/etc/pwx/d/{name}": "old\n" for name in "abc"})
        self.machine.write_slot("B", {f"/etc/pwx/d/{name}": "new\n" for name in "ab"})
        self.boot("A", "echo own > /etc/pwx/d/a")
        assert self.boot("B", "cat /etc/pwx/d/*") == ["own", "new"]
        assert self.boot("A", "cat /etc/pwx/d/*") == ["own", "old", "old"]

    def test_each_machine_has_lasting_names_of_its_own(self):
        show = "cat /etc/iscsi/initiatorname.iscsi /etc/nvme/hostnqn /etc/nvme/hostid; hostid"
        names = self.boot("A", show)
        assert self.boot("B", show) == names
        assert len(set(names + Machine(self).boot("A", show))) == 8

    def test_a_boot_removes_only_the_network_configuration_of_pods(self):
        own = {"/etc/cni/net.d/image.conf": ""}
        stages = stage_that_writes("/etc/cni/net.d/stage.conf")
        stages["initramfs"][0]["if"] = "[ ! -e /etc/has-booted ]"
        self.machine.write_slot("A", own, profile=stages)
        self.boot("A", "touch /etc/has-booted /etc/cni/net.d/05-cilium.conflist")
        assert self.boot("A", "ls /etc/cni/net.d") == ["image.conf", "stage.conf"]
        self.machine.write("data/boot/A/stages.json", "{}")
        assert self.boot("A", "ls /etc/cni/net.d") == ["image.conf"], "a removed step is undone"

    def test_the_boot_after_a_reset_has_only_the_cni_plugins_of_the_image(self):
        show = "sha256sum /opt/cni/bin/*"
        plugins = self.boot("A", f"{show}; tee /opt/cni/bin/loopback /opt/cni/bin/cilium-cni < /dev/null")
        assert self.boot("A", f"{show}; touch /var/lib/corbel/system/discard-cni-plugins") != plugins
        assert self.boot("A", show) == plugins

    def test_only_files_that_nothing_keeps_or_writes_again_count_as_discarded(self):
        self.machine.write_slot("A", profile=stage_that_writes("/etc/motd"), persistentPaths=["/etc/kept"])
        commands = f"touch /etc/pwx/a {UNITS}/a /etc/kept '/etc/kept not'; /usr/lib/corbel/persistent-paths discarded"
        assert self.boot("A", commands) == ["/etc/kept not"]
