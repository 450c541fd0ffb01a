"""Tools/install, with functions in place of the programs that would change this machine."""

import unittest

import pytest

from corbel_dev.lab.shell import PROJECT, LabError, run


def call(commands: str) -> str:
    return run(
        "bash", "-c", f". Tools/install; exec 3>&1; as_root() {{ echo $* >&3; }}; SUDO=as_root; {commands}", cwd=PROJECT
    )


class InstallTests(unittest.TestCase):
    def test_only_a_server_that_it_has_installed_is_disabled(self):
        for installed, is_disabled in [("etcd-server", False), ("none", True)]:
            commands = call(f"dpkg-query() {{ [ $4 = {installed} ] && echo installed; }}; packages etcd-server mtools")
            assert "mtools" in commands
            assert ("systemctl disable etcd" in commands) == is_disabled

    def test_it_refuses_a_missing_or_old_swift(self):
        call("swift() { echo Swift version 6.10; }; require_swift")
        for body, found in [("false", "none"), ("echo Swift version 6.0.3", "6.0.3")]:
            with pytest.raises(LabError, match=f"the PATH has {found}"):
                call(f"swift() {{ {body}; }}; require_swift")

    def test_demo_and_tests_refuse_another_system_before_they_build(self):
        other = (
            "mount -t tmpfs run /run; echo ID=fedora PRETTY_NAME=Fedora > /run/release; "
            "mount --bind /run/release /etc/os-release; ANY_SYSTEM= MAKEFLAGS= make"
        )
        for target in ["demo", "test"]:
            with pytest.raises(LabError, match="runs Fedora, but"):
                run("unshare", "--mount", "sh", "-ec", f"{other} {target}", cwd=PROJECT, timeout=60)


@pytest.mark.parametrize(("system", "version", "warns"), [("debian", "13", False), ("ubuntu", "24.04", True)])
def test_it_accepts_related_systems(tmp_path, system, version, warns):
    (tmp_path / "release").write_text(f"ID={system} VERSION_ID={version}")
    script = f"mount --bind {tmp_path}/release /etc/os-release; ANY_SYSTEM= Tools/install 2>&1"
    assert ("warning" in run("unshare", "--mount", "sh", "-ec", script, cwd=PROJECT)) == warns
