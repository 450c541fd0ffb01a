"""A container disk for KubeVirt: Debian's kernel and BusyBox, which serve the ID of their boot over HTTP."""

import tempfile
from pathlib import Path

from corbel_dev.lab import containers, programs
from corbel_dev.lab.cache import CACHE, cached, fingerprint
from corbel_dev.lab.shell import run

IMAGE = "corbel.dev/lab/guest:1.0.0"
#: The colour with which the guest fills its screen.
GREEN = "0,168,0"
MODULES = [
    "virtio",
    "virtio_ring",
    "virtio_pci_modern_dev",
    "virtio_pci_legacy_dev",
    "virtio_pci",
    "failover",
    "net_failover",
    "virtio_net",
]
# The addresses are those that KubeVirt's binding `masquerade` gives every guest.
INIT = f"""\
#!/bin/busybox sh
/bin/busybox --install -s /bin
mkdir /proc /www
mount -t proc proc /proc
for module in {" ".join(MODULES)}; do insmod /$module.ko; done
ip link set eth0 up
ip address add 10.0.2.2/24 dev eth0
ip route add default via 10.0.2.1
cat /proc/sys/kernel/random/boot_id > /www/index.html
printf '\\033[42m\\033[2J\\033[HThis is the guest.\\n'
exec httpd -f -h /www
"""
GRUB = "linux /vmlinuz quiet\ninitrd /initrd\nboot\n"


def layout() -> Path:
    """Returns an OCI layout with the image."""
    return cached(CACHE / "containers" / f"guest-{fingerprint(Path(__file__))}", _build, replaces="guest-*") / "layout"


def _build(directory: Path):
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        root, initrd, tree, disk = (Path(scratch, name) for name in ["root", "initrd", "tree", "disk.img"])
        programs.unpack_debian(containers.SUITE, ["linux-image-cloud-amd64", "busybox-static"], root, dependencies=True)
        for module in MODULES:
            run("install", "-D", next(root.rglob(f"{module}.ko")), initrd / f"{module}.ko")
        run("install", "-D", root / "bin/busybox", initrd / "bin/busybox")
        run("install", "/dev/stdin", initrd / "init", input=INIT)
        run("install", "-D", "/dev/stdin", tree / "boot/grub/grub.cfg", input=GRUB)
        run("cp", next(root.glob("boot/vmlinuz-*")), tree / "vmlinuz")
        run("sh", "-c", 'cd "$1" && find . | cpio --quiet -o -H newc > "$2"', "sh", initrd, tree / "initrd")
        run("grub-mkrescue", "--directory=/usr/lib/grub/i386-pc", "--output", disk, tree)
        run("truncate", "--size=%1M", disk)
        containers.write_layout(directory / "layout", containers.Image(IMAGE, [{"disk/disk.img": disk}]))
