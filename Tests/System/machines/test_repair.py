"""What a machine does about its disk, and without its agent. Whoever reads that a disk is damaged may replace it."""

import os
import subprocess

import pytest

from corbel_dev.lab.shell import PROJECT

SCRIPT = PROJECT / "Sources/Host/ImageBuilder/Assets/init.sh"


@pytest.mark.parametrize("automatic, thorough, is_damaged", [(0, 0, False), (1, 0, False), (4, 1, False), (4, 4, True)])
def test_check(automatic, thorough, is_damaged):
    """The statuses are those of e2fsck: 1 if it has corrected all errors, 4 if it has not."""
    text = SCRIPT.read_text()
    check = text[text.index("# Status 1 means") : text.index("# From here on, the machine restarts")]
    before = f"""
        set -eu
        data_device=/dev/sda4
        warn() {{ echo "$*"; }}
        e2fsck() {{ if [ "$1" = -p ]; then return {automatic}; else return {thorough}; fi; }}
    """
    run = subprocess.run(["sh", "-c", before + check], check=True, stdout=subprocess.PIPE, text=True)
    assert run.stdout == ("/dev/sda4 is damaged\n" if is_damaged else "")


@pytest.mark.parametrize(
    "works, mounts", [("noatime", "noatime"), ("ro,noload", "noatime ro,noload"), ("tmpfs", "noatime ro,noload tmpfs")]
)
def test_mount(tmp_path, works, mounts):
    """A machine whose disk cannot be mounted as usual restarts after a while."""
    text = SCRIPT.read_text()
    mount = text[text.index("# Without its data") : text.index("# Only the agent can end a trial")]
    before = f"""
        set -eu
        data_device=/dev/sda4 data={tmp_path}
        warn() {{ :; }}
        sleep() {{ echo "$1" > {tmp_path}/pause; }}
        mount() {{ echo "$2" >> {tmp_path}/mounts; [ "$2" = {works} ]; }}
    """
    script = before + mount.replace("/proc/sysrq-trigger", f"{tmp_path}/restart") + "wait\n"
    subprocess.run(["sh", "-c", script], check=True)
    assert (tmp_path / "mounts").read_text().split() == mounts.split()
    restarts = works != "noatime"
    assert (tmp_path / "restart").exists() == restarts
    assert not restarts or (tmp_path / "pause").read_text() == "600\n"


@pytest.mark.parametrize("has_systemd", [False, True])
def test_hanging_boot(tmp_path, has_systemd):
    """A machine whose boot hangs restarts. A good system may run without its agent."""
    text = SCRIPT.read_text()
    watch = text[text.index("# From here on, the machine restarts") : text.index("# Without its data")]
    for path, name in {"/run/systemd/system": "systemd", "/proc/sysrq-trigger": "restart"}.items():
        watch = watch.replace(path, str(tmp_path / name))
    if has_systemd:
        (tmp_path / "systemd").mkdir()
    subprocess.run(["sh", "-c", "set -eu; sleep() { :; }\n" + watch + "wait\n"], check=True)
    assert (tmp_path / "restart").exists() != has_systemd


@pytest.mark.parametrize(
    "arguments, timeouts, agent, pauses, note",
    [
        ("", [90], ":", [], None),
        ("hung_task_panic=1", [], ":", [600, 5], "agent"),
        ("hung_task_panic=1", [300, 1], ":", [60, 5], "agent"),
        ("hung_task_panic=1", [90], "[ -e hung ] || touch hung corbel-trial-alive", [90, 90, 5], "agent"),
        ("hung_task_panic=1", [90], "rm corbel-trial", [90], "started"),
    ],
)
def test_trial(tmp_path, arguments, timeouts, agent, pauses, note):
    """A machine on trial restarts if its agent does not run, or hangs, for the timeout of the last task."""
    text = SCRIPT.read_text()
    watch = text[text.index("# Only the agent can end a trial") : text.index("exec /usr/lib/corbel/start-system")]
    for directory in ["/run/", "/proc/", "/var/lib/corbel/"]:
        watch = watch.replace(directory, "")
    (tmp_path / "cmdline").write_text(f"corbel.slot=B {arguments}\n")
    (tmp_path / "journal").write_text("".join(f'0 {{"validateTimeoutSeconds":{seconds}}}\n' for seconds in timeouts))
    before = f"set -eu; data=.; touch pauses; sync() {{ :; }}; sleep() {{ echo $1 >> pauses; {agent}; wait; }}\n"
    subprocess.run(["sh", "-c", before + watch + "wait\n"], check=True, cwd=tmp_path, timeout=10)
    assert [int(word) for word in (tmp_path / "pauses").read_text().split()] == pauses
    assert (tmp_path / "sysrq-trigger").exists() == (note == "agent")
    assert not note or (tmp_path / "trial-boot").read_text() == f"{note}\n"


@pytest.mark.parametrize("slot, is_writable, restarts", [("A", True, False), ("A", False, True), ("B", True, True)])
def test_without_agent(tmp_path, slot, is_writable, restarts):
    """A machine whose agent does not run restarts if its data is read-only, or its system on trial."""
    text = SCRIPT.with_name("restart-if-stuck").read_text()
    places = {"/proc/uptime": "uptime", "/proc/cmdline": "cmdline", "/boot/efi/corbel": "", "/var/lib/corbel": "data"}
    for path, name in places.items():
        text = text.replace(path, str(tmp_path / name))
    (tmp_path / "uptime").write_text("600.00 1200.00\n")
    (tmp_path / "cmdline").write_text(f"corbel.slot={slot}\n")
    (tmp_path / "boot-0.env").write_text("sequence=1\ncommitted=A\na=successful\nb=\n")
    if is_writable:
        (tmp_path / "data").mkdir()
    systemctl = tmp_path / "systemctl"
    systemctl.write_text(f"#!/bin/sh\nif [ $1 = show ]; then echo 30; else touch {tmp_path}/restart; fi\n")
    systemctl.chmod(0o755)
    environment = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "SERVICE_RESULT": "exit-code"}
    subprocess.run(["sh", "-c", text], check=True, env=environment)
    assert (tmp_path / "restart").exists() == restarts
