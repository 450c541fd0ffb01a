"""A hub that has its own account: what root takes from it, and what becomes of its audit log."""

import json
import os
import shutil
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from corbel_dev.lab import programs
from corbel_dev.lab.cache import CACHE, cached
from corbel_dev.lab.lab import wait_until
from corbel_dev.lab.provider import Certificates
from corbel_dev.lab.shell import CORBEL, PROJECT, run

RECEIVER = """
global(maxMessageSize="512k" defaultNetstreamDriverCAFile="{tls.ca}"
       defaultNetstreamDriverCertFile="{tls.certificate}" defaultNetstreamDriverKeyFile="{tls.key}")
module(load="imtcp" streamDriver.name="gtls" streamDriver.mode="1" streamDriver.authMode="anon")
input(type="imtcp" address="127.0.0.1" port="{port}")
template(name="line" type="string" string="%msg%\\n")
if $app-name == "corbel-audit" then action(type="omfile" file="{file}" template="line")
"""


class HubAccountTests(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.directory.chmod(0o1777)
        self.data = self.directory / "hub"
        self.data.mkdir()
        shutil.chown(self.data, "nobody")
        self.kubeconfig = self.data / "admin.kubeconfig"
        hub = self.start(CORBEL, "serve", "--data-dir", self.data, "--listen", "127.0.0.1:0", stderr=subprocess.PIPE)
        next(line for line in hub.stderr if "try: kubectl" in line)

    def start(self, *words, **options) -> subprocess.Popen:
        process = self.enterContext(subprocess.Popen(words, text=True, **options))
        self.addCleanup(process.kill)
        return process

    def corbel(self, *words) -> str:
        return run(CORBEL, *words, env=os.environ | {"CORBEL_KUBECONFIG": str(self.kubeconfig)})

    def copy(self) -> dict:
        return json.loads(self.corbel("hub", "kubeconfig", "--data-dir", self.data, "-o", "json"))

    def test_root_runs_no_program_that_another_user_can_name(self):
        mark = self.directory / "ran"
        config = self.copy()
        plugin = {"apiVersion": "client.authentication.k8s.io/v1", "command": "touch", "args": [str(mark)]}
        config["users"][0]["user"]["exec"] = plugin | {"interactiveMode": "Never"}
        for name in ["admin.kubeconfig", "foreign", "everyone", "group", "hub/of-root", "hub/admin.kubeconfig"]:
            (self.directory / name).write_text(json.dumps(config))
        shutil.chown(self.directory / "foreign", "nobody")
        (self.directory / "everyone").chmod(0o666)
        shutil.chown(self.directory / "group", group="nogroup")
        (self.directory / "group").chmod(0o660)
        (self.directory / "link").symlink_to("hub/of-root")

        def runs(*options) -> bool:
            environment = {"HOME": str(self.directory), "PATH": os.defpath}
            subprocess.run([CORBEL, "host", "list", *options], cwd=self.directory, env=environment, capture_output=True)
            return mark.exists()

        assert not runs(), "the working directory"
        for name in ["foreign", "everyone", "group", "hub/of-root", "link", "./hub/../hub/admin.kubeconfig"]:
            assert not runs("--kubeconfig", name), name
        assert "exec" not in self.copy()["users"][0]["user"]
        assert runs("--kubeconfig", "admin.kubeconfig"), "root's own file"

    def test_a_backup_follows_no_link_with_the_rights_of_root(self):
        victim = self.directory / "victim/files/kept"
        victim.mkdir(parents=True)
        (self.data / "backup-scratch").symlink_to(self.directory / "victim")
        subprocess.run([CORBEL, "backup", "create", "--data-dir", self.data, "--to", self.directory / "hub.tar.age"])
        assert victim.exists()

    def test_a_page_of_another_site_cannot_write(self):
        pki = self.data / "pki"
        curl = ["curl", "-s", "--noproxy", "*", "--cacert", pki / "ca.pem", "-E", pki / "admin.pem"]
        curl += ["--key", pki / "admin.key", "--json", '{"metadata": {"name": "north"}}']
        server = self.copy()["clusters"][0]["cluster"]["server"]
        for path in ["/api/v1/namespaces", "/v2/default/content/blobs/uploads/", "/registration/v1alpha1/hosts"]:
            for header in ["Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site", "Origin: https://example.com"]:
                assert "cross-origin" in run(*curl, "-H", header, server + path)
        assert '"uid"' in run(*curl, server + "/api/v1/namespaces")

    def test_a_restore_brings_the_audit_log_back_and_keeps_a_newer_one(self):
        backup = self.directory / "hub.tar.age"
        self.corbel("project", "create", "north")
        self.corbel("backup", "create", "--data-dir", self.data, "--to", backup)
        self.corbel("project", "create", "south")
        shutil.copytree(self.data / "audit", self.directory / "kept/audit")
        for name in ["empty", "kept"]:
            target = self.directory / name
            key = self.data / "pki/recovery.key"
            self.corbel("backup", "restore", "--from", backup, "--recovery-key", key, "--data-dir", target)
            text = "".join(file.read_text() for file in target.glob("audit/*.log"))
            assert ("north" in text, "south" in text) == (True, name == "kept")
        self.corbel("audit", "verify", "--data-dir", self.directory / "empty")

    def test_rsyslog_gets_every_line_but_only_with_a_trusted_certificate(self):
        tls = Certificates(self.directory / "tls", "127.0.0.1")
        received = self.directory / "received"
        received.touch()
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        (self.directory / "server.conf").write_text(RECEIVER.format(tls=tls, port=port, file=received))
        self.rsyslog(self.directory / "server.conf")
        forwarder = self.directory / "forwarder.conf"
        errors = self.directory / "errors"
        errors.touch()
        # rsyslog's own messages would go to the journal.
        logging = f'global(processInternalMessages="on")\naction(type="omfile" file="{errors}")\n'
        forwarder.write_text((PROJECT / "packaging/audit-rsyslog.conf").read_text() + logging)
        settings = {"DATA_DIR": self.data, "STATE_DIRECTORY": self.directory, "SYSLOG_PORT": port}
        self.corbel("project", "create", "north")
        for ca, server, error in [
            (self.data / "pki/ca.pem", "localhost", "certificate invalid"),
            (tls.ca, "127.0.0.1", "peer name not authorized"),
        ]:
            refusing = self.rsyslog(forwarder, SYSLOG_CA=ca, SYSLOG_SERVER=server, **settings)
            assert wait_until(lambda error=error: (error in errors.read_text(), ""), 60)[0], errors.read_text()
            refusing.terminate()
            refusing.wait()
        assert received.read_text() == ""

        self.rsyslog(forwarder, SYSLOG_CA=tls.ca, SYSLOG_SERVER="localhost", **settings)
        self.corbel("project", "create", "south")
        lines = {line for file in self.data.glob("audit/*.log") for line in file.read_text().splitlines()}
        assert len(lines) > 1
        assert wait_until(lambda: (lines <= set(received.read_text().splitlines()), ""), 60)[0], errors.read_text()

    def rsyslog(self, configuration: Path, **variables) -> subprocess.Popen:
        packages = ["rsyslog", "rsyslog-gnutls", "libestr0", "libfastjson4"]
        root = cached(
            CACHE / "programs/rsyslog", lambda root: programs.unpack_debian("bookworm", packages, root, False)
        )
        [modules] = root.glob("usr/lib/*/rsyslog")
        variables |= {"LD_LIBRARY_PATH": modules.parent, "RSYSLOG_MODDIR": f"{modules}/"}
        words = [root / "usr/sbin/rsyslogd", "-n", "-iNONE", "-f", configuration]
        return self.start(*words, env={name: str(value) for name, value in variables.items()})
