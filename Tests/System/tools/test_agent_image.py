"""The hosts' program `agent-image`, with real images in a mount namespace of its own. Needs root."""

import subprocess
import tempfile
import unittest
from pathlib import Path

import pytest

from corbel_dev.lab.shell import PROJECT

PROGRAM = PROJECT / "Sources/Host/ImageBuilder/Assets/agent-image"
# A host in slot A. No systemd runs here, so `systemctl` only prints its arguments.
HOST = """
for directory in /run /var/lib; do mount -n -t tmpfs tmpfs $directory; done
mkdir -p /run/upper /run/work /var/lib/corbel
mount -n -t tmpfs -o size=1m tmpfs /var/lib/corbel
mount -n -t overlay -o lowerdir=/usr/bin,upperdir=/run/upper,workdir=/run/work none /usr/bin
echo corbel.slot=A > /run/cmdline
mount -n --bind /run/cmdline /proc/cmdline
ln -sf echo /usr/bin/systemctl
cp "$0/os/usr/bin/corbel-agent" /usr/bin/
echo ready
exec cat
"""
# Prints its name, and runs its arguments.
AGENT = '#!/bin/sh\necho {}\nexec "$@"\n'
RESTART = ["restart --no-block corbel-agent"]


class AgentImageTests(unittest.TestCase):
    def setUp(self):
        self.directory = directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ["os", "one", "two", "three"]:
            subprocess.run(
                ["install", "-D", "/dev/stdin", directory / name / "usr/bin/corbel-agent"],
                input=AGENT.format(name),
                text=True,
                check=True,
            )
            subprocess.run(["mksquashfs", directory / name, directory / f"{name}.img"], check=True, capture_output=True)
        self.host = self.enterContext(
            subprocess.Popen(
                ["unshare", "--mount", "sh", "-ec", HOST, directory], stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
        )
        assert self.host.stdout.readline() == b"ready\n"

    def inside(self, *words, check: bool = True) -> list[str]:
        return subprocess.run(
            ["nsenter", f"--target={self.host.pid}", "--mount", *words],
            check=check,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
        ).stdout.splitlines()

    def image(self, *words) -> list[str]:
        return self.inside("sh", PROGRAM, *words)

    def start(self, *command, timeout: int = 600) -> tuple[str, dict[str, str]]:
        """Returns which agent has run, and what it was told. Like systemd, this ends all its processes with it."""
        # The first process of a namespace would ignore SIGKILL.
        (name,) = self.inside(
            "unshare",
            "--pid",
            "--fork",
            "sh",
            "-c",
            '"$@"; exit',
            "sh",
            "env",
            f"CORBEL_AGENT_START_TIMEOUT={timeout}",
            "sh",
            PROGRAM,
            "start",
            *command,
            check=False,
        )
        lines = self.inside("cat", "/run/corbel-agent/report")
        return name, {key: value for key, value in (line.split("=", 1) for line in lines) if value}

    def put_on_trial(self, name: str):
        if name != "os":
            self.image("add", name, self.directory / f"{name}.img")
        assert self.image("try", name, f"task-{name}") == RESTART

    def install(self, name: str):
        self.put_on_trial(name)
        self.image("commit")

    def test_an_agent_stays_only_once_it_is_committed(self):
        assert self.start() == ("os", {"image": "os"})
        self.put_on_trial("one")
        assert self.start() == ("one", {"image": "one", "trial": "started"})
        assert self.image("exec") == ["os"]
        self.image("confirm")
        assert self.start() == ("one", {"image": "one", "trial": "confirmed"})
        for _ in range(2):
            self.image("commit")
        assert (self.start(), self.image("exec")) == (("one", {"image": "one"}), ["one"])
        self.put_on_trial("os")
        assert self.start()[0] == "os"
        assert self.image("revert") == RESTART
        assert self.start() == ("one", {"image": "one"})

    def test_an_agent_that_keeps_ending_is_replaced_even_after_its_confirmation(self):
        self.install("one")
        self.put_on_trial("two")
        self.image("confirm")
        assert [self.start()[0] for _ in range(7)] == 5 * ["two"] + 2 * ["one"]
        report = self.start()[1]
        assert report["task"] == "task-two"
        assert "has ended 5 times" in report["failure"]
        with pytest.raises(subprocess.CalledProcessError):
            self.image("commit")
        self.put_on_trial("two")
        assert self.start() == ("two", {"image": "two", "trial": "started"})

    def test_an_agent_that_hangs_is_killed(self):
        self.put_on_trial("one")
        assert self.start("sleep", "infinity", timeout=1)[0] == "one"
        name, report = self.start()
        assert name == "os"
        assert "within 1 seconds" in report["failure"]

    def test_a_restart_does_not_extend_the_timeout(self):
        self.put_on_trial("one")
        self.start("sh", "-c", "until [ -s /run/corbel-agent/deadline ]; do :; done")
        self.inside("sed", "-i", "s/.*/0/", "/run/corbel-agent/deadline")
        assert [self.start("sleep", "infinity")[0], self.start()[0]] == ["one", "os"]

    def test_the_watchdog_ends_a_trial(self):
        self.put_on_trial("one")
        self.image("confirm")
        for result, agent in [("signal", "one"), ("watchdog", "os")]:
            self.inside("env", f"SERVICE_RESULT={result}", "sh", PROGRAM, "stopped")
            assert self.start()[0] == agent

    def test_the_agent_of_the_os_image_stands_in_for_a_committed_one_that_fails(self):
        self.install("one")
        assert [self.start()[0] for _ in range(9)] == 9 * ["one"]
        assert self.start() == ("os", {"image": "os", "failing": "one"})
        assert self.start()[0] == "one"
        for command, agents in [("false", ["one", "os"]), ("stage", ["one"])]:
            assert self.inside("sh", PROGRAM, "exec", command, check=False) == agents

    def test_a_full_disk_ends_a_trial(self):
        self.put_on_trial("one")
        self.inside("cp", "/dev/zero", "/var/lib/corbel/filler", check=False)
        name, report = self.start()
        assert (name, report["task"]) == ("os", "task-one")

    def test_a_damaged_agent_is_never_started(self):
        self.install("one")
        self.inside("sh", "-c", "echo >> /var/lib/corbel/agents/one/corbel-agent")
        assert self.start() == ("os", {"image": "os", "damaged": "one"})
        self.image("add", "one", self.directory / "one.img")
        assert self.start()[0] == "one"

    def test_each_slot_has_its_agent_and_others_are_removed(self):
        self.install("three")
        self.install("one")
        self.image("add", "two", self.directory / "two.img")
        self.image("select", "two", "B")
        assert self.start() == ("one", {"image": "one", "other": "two"})
        assert self.inside("env", "CORBEL_NEXT_SLOT=B", "sh", PROGRAM, "exec") == ["two"]
        assert self.inside("ls", "/var/lib/corbel/agents") == ["one", "two"]
