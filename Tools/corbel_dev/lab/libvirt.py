"""A real libvirtd that leaves this machine's own alone. It needs root, and network and PID namespaces around it."""

import subprocess
from pathlib import Path

from .lab import wait_until
from .provider import Certificates
from .shell import LabError, run

START = """
mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=work overlay /etc
for directory in /run /var/lib /var/cache /etc/libvirt; do mkdir -p $directory; mount -t tmpfs tmpfs $directory; done
mount --bind log /var/log
# Not every machine that has KVM can boot Debian with it.
[ ! -e /dev/kvm ] || mount --bind /dev/null /dev/kvm
id libvirt-qemu || useradd --system --user-group libvirt-qemu
mkdir /run/corbel-libvirt
cp qemu.conf libvirtd.conf /etc/libvirt
exec libvirtd --listen
"""
QEMU = """
user = "root"
group = "root"
security_driver = "none"
stdio_handler = "file"
remember_owner = 0
max_core = 0
namespaces = []
cgroup_controllers = []
"""
NETWORK = """
<network><name>site</name><forward mode="open"/>
  <ip address="198.51.100.1" prefix="24"><dhcp><range start="198.51.100.11" end="198.51.100.99"/></dhcp></ip>
</network>
"""


class Libvirt:
    """Has the network `site`, and the storage pool `machines` in the directory `pool`."""

    def __init__(self, directory: Path, certificates: Certificates):
        self.pool = directory / "pool"
        self.infrastructure = {
            "provider": "Libvirt",
            "endpoint": f"qemu+tls://{certificates.address}/system",
            "storage": "machines",
        }
        files = {"ca_file": certificates.ca, "cert_file": certificates.certificate, "key_file": certificates.key}
        self.credentials = {file.name: file.read_text() for file in files.values()}
        for name in ["etc", "work", "log/libvirt/qemu", "pool"]:
            (directory / name).mkdir(parents=True)
        settings = files | {
            "listen_addr": certificates.address,
            "auth_unix_rw": "none",
            "unix_sock_dir": "/run/corbel-libvirt",
        }
        (directory / "libvirtd.conf").write_text("".join(f'{key} = "{value}"\n' for key, value in settings.items()))
        (directory / "qemu.conf").write_text(QEMU)
        with open(directory / "libvirtd.log", "w") as log:
            self._daemon = subprocess.Popen(
                ["unshare", "--mount", "sh", "-ec", START], cwd=directory, stdout=log, stderr=log
            )
        if not wait_until(lambda: (bool(self.virsh("version")), ""), 120)[0]:
            raise LabError(f"libvirtd did not start:\n{(directory / 'libvirtd.log').read_text()}")
        self.virsh("pool-create-as", "machines", "dir", "--target", self.pool)
        self.virsh("net-create", "/dev/stdin", input=NETWORK)

    def virsh(self, *words, **options) -> str:
        socket = f"/proc/{self._daemon.pid}/root/run/corbel-libvirt/libvirt-sock"
        return run("virsh", "--quiet", "--connect", f"qemu+unix:///system?socket={socket}", *words, **options)
