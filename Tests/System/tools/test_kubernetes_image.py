"""The hosts' program `kubernetes-image`, with real images in a mount namespace of its own. Needs root."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import pytest

from corbel_dev.lab import programs
from corbel_dev.lab.shell import PROJECT

from .test_import_images import debian_containerd

PROGRAM = PROJECT / "Sources/Host/ImageBuilder/Assets/kubernetes-image"
# A host in slot A. No systemd runs here, so `systemctl` only logs, and fails for the verb in /run/failing.
HOST = """
for directory in /run /var/lib; do mount -n -t tmpfs tmpfs $directory; done
for directory in /etc /usr/bin; do
    mkdir -p /run/upper$directory /run/work$directory
    mount -n -t overlay -o lowerdir=$directory,upperdir=/run/upper$directory,workdir=/run/work$directory none $directory
done
echo corbel.slot=A > /run/cmdline
mount -n --bind /run/cmdline /proc/cmdline
ln -sf /run/corbel-kubernetes/active/usr/bin/kubelet /usr/bin/kubelet
rm -f /usr/bin/systemctl
cat > /usr/bin/systemctl << 'END'
#!/bin/sh
[ "$1" != show ] || exec cat /run/containerd.pid
echo "$*"; ! grep -qsx "$1" /run/failing
END
echo 0 > /run/containerd.pid
ln -sf "$1/usr/bin/containerd" /usr/bin/containerd
ln -sf true /usr/bin/ctr
chmod +x /usr/bin/systemctl
mkdir -p /etc/containerd
echo 'sandbox_image = "registry.k8s.io/pause:3.9"' > /etc/containerd/config.toml
cp -r "$0" /var/lib/cache
echo ready
exec cat
"""
RESTART = ["daemon-reload", "stop kubelet", "restart containerd", "restart corbel-images", "restart kubelet"]


class KubernetesImageTests(unittest.TestCase):
    def setUp(self):
        self.directory = directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "cache").mkdir()
        for name, pause in [("one", "3.10"), ("two", "3.10.1"), ("three", "3.10.1")]:
            for path, text in {
                "bin/kubelet": name,
                "lib/systemd/system/kubelet.service": name,
                f"lib/systemd/system/kubelet.service.d/{name}.conf": "",
                "share/corbel/pause-image": f"registry.k8s.io/pause:{pause}\n",
            }.items():
                file = directory / name / "usr" / path
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(text)
            subprocess.run(
                ["mksquashfs", directory / name, directory / "cache" / name], check=True, capture_output=True
            )
        self.host = self.enterContext(
            subprocess.Popen(
                ["unshare", "--mount", "sh", "-ec", HOST, directory / "cache", debian_containerd()],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
            )
        )
        assert self.host.stdout.readline() == b"ready\n"

    def inside(self, *words) -> list[str]:
        result = subprocess.run(
            ["nsenter", f"--target={self.host.pid}", "--mount", *words], capture_output=True, text=True
        )
        if result.returncode:
            raise RuntimeError(result.stderr)
        return result.stdout.splitlines()

    def image(self, *words) -> list[str]:
        return self.inside("sh", PROGRAM, *words)

    def add(self, name: str, *kept: str):
        self.image("add", name, f"/var/lib/cache/{name}", *kept)

    def add_with_runtime(self, name: str, *kept: str, **scripts: str):
        """Adds an image with the real containerd 2 and runc, apart from the programs that `scripts` replace."""
        tree = self.directory / name
        shutil.copytree(programs.runtime(), tree / "usr/bin", dirs_exist_ok=True)
        for program, text in scripts.items():
            (tree / "usr/bin" / program).write_text(text)
        self.inside("mksquashfs", tree, f"/var/lib/cache/{name}", "-noappend", "-noD", "-noF")
        self.add(name, *kept)

    def assert_runs(self, name: str, pause: str):
        units = "/run/systemd/system.attached"
        for file in ["/usr/bin/kubelet", f"{units}/multi-user.target.wants/kubelet.service"]:
            assert self.inside("cat", file) == [name]
        assert self.inside("ls", f"{units}/kubelet.service.d") == [f"{name}.conf"]
        assert f'pause:{pause}"' in self.inside("cat", "/etc/containerd/config.toml")[0]
        assert self.inside("cat", "/var/lib/corbel/boot/A/kubernetes") == [name]

    def test_a_boot_activates_the_image_of_its_slot(self):
        assert self.image("boot") == []
        for name, slot in [("one", "A"), ("two", "B")]:
            self.add(name)
            self.image("select", name, slot)
        self.inside("rm", "-r", "/var/lib/cache")
        assert self.image("boot") + self.image("activate", "one") == []
        self.assert_runs("one", "3.10")

    def test_services_restart_once_for_each_change_even_after_an_interruption(self):
        self.add("one")
        self.add("two", "one")
        assert self.image("activate", "one") == RESTART
        self.inside("sh", "-c", "echo stop > /run/failing")
        with pytest.raises(RuntimeError):
            self.image("activate", "two")
        self.inside("rm", "/run/failing")
        assert [self.image("activate", "two"), self.image("activate", "two")] == [RESTART, []]
        self.assert_runs("two", "3.10.1")
        assert self.image("activate", "one") == RESTART
        self.assert_runs("one", "3.10")

    def test_containerd_follows_the_image_and_only_a_downgrade_stops_containers(self):
        drop_in = "/run/systemd/system.attached/containerd.service.d/10-corbel-image.conf"
        self.add("one")
        self.add_with_runtime("two", "one")
        assert self.image("activate", "two") == RESTART
        program = self.inside("cat", drop_in)[-1].removeprefix("ExecStart=")
        # containerd waits for its configuration, so it has a process but does nothing. Opening the pipe waits for that.
        self.inside("mkfifo", self.directory / "config")
        running = self.enterContext(
            subprocess.Popen(
                ["nsenter", f"--target={self.host.pid}", "--mount", program, "--config", self.directory / "config"]
            )
        )
        self.enterContext(open(self.directory / "config", "w"))
        self.addCleanup(running.kill)
        self.inside("sh", "-c", f"echo {running.pid} > /run/containerd.pid")
        self.add_with_runtime("three", "one")
        assert self.image("activate", "three") == RESTART
        assert self.image("activate", "one") == ["stop kubelet", "stop cri-containerd-*.scope", *RESTART]
        with pytest.raises(RuntimeError):
            self.inside("cat", drop_in)

    def test_a_runtime_that_does_not_run_is_never_activated(self):
        self.add("one")
        self.image("activate", "one")
        self.add_with_runtime("two", runc="#!/lib/another-loader")
        for verb in ["mount", "activate"]:
            with pytest.raises(RuntimeError, match="runc does not run on this OS"):
                self.image(verb, "two")
        self.assert_runs("one", "3.10")

    def test_only_images_that_a_slot_or_the_caller_names_are_kept(self):
        self.add("one")
        self.image("select", "one", "B")
        self.add("two")
        self.image("mount", "two")
        self.add("three", "two")
        assert self.inside("ls", "/var/lib/corbel/kubernetes") == ["one", "three", "two"]
        self.add("three")
        assert self.inside("ls", "/var/lib/corbel/kubernetes") == ["one", "three"]
        with pytest.raises(RuntimeError, match="does not have the Kubernetes image"):
            self.image("activate", "two")

    def test_a_system_with_its_own_kubernetes_uses_no_image(self):
        self.add("one")
        self.image("select", "one", "A")
        self.inside("ln", "-sf", "true", "/usr/bin/kubelet")
        self.image("boot")
        with pytest.raises(RuntimeError, match="contains Kubernetes itself"):
            self.image("activate", "one")
        with pytest.raises(RuntimeError):
            self.inside("ls", "/run/corbel-kubernetes")
