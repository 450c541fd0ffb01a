"""A small guest of Debian's kernel and BusyBox. Over HTTP, it serves the ID of its boot, and writes to its disk."""

import tempfile
from pathlib import Path

from corbel_dev.lab import containers, programs
from corbel_dev.lab.cache import CACHE, cached, fingerprint
from corbel_dev.lab.shell import run

IMAGE = "corbel.dev/lab/guest:1.0.0"
#: The colour with which the guest fills its screen.
GREEN = "0,168,0"
#: The addresses of the second interface, by the firmware.
ADDRESSES = {"BIOS": "192.0.2.50", "UEFI": "192.0.2.51"}
MODULES = ["virtio", "virtio_ring", "virtio_pci_modern_dev", "virtio_pci_legacy_dev", "virtio_pci", "virtio_blk"]
MODULES += ["failover", "net_failover", "virtio_net"]
# The first addresses are those that KubeVirt's binding `masquerade` gives every guest.
INIT = f"""\
#!/bin/busybox sh
/bin/busybox --install -s /bin
mkdir -p /proc /sys /dev
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t devtmpfs dev /dev
for module in {" ".join(MODULES)}; do insmod /$module.ko; done
ip link set eth0 up
ip address add 10.0.2.2/24 dev eth0
ip route add default via 10.0.2.1
[ -e /sys/firmware/efi ] && address={ADDRESSES["UEFI"]} || address={ADDRESSES["BIOS"]}
ip link set eth1 up && ip address add $address/24 dev eth1
cat /proc/sys/kernel/random/boot_id > /www/index.html
printf '\\033[42m\\033[2J\\033[HThis is the guest.\\n'
exec httpd -f -h /www
"""
# Each number has a sector of its own, behind the guest's own files.
WRITE = """\
#!/bin/sh
echo $QUERY_STRING | dd of=/dev/vda bs=512 seek=$((200000 + QUERY_STRING)) conv=sync,fsync,notrunc 2> /dev/null &&
    printf '\\r\\nwritten'
"""
READ = """\
#!/bin/sh
printf '\\r\\n'
dd if=/dev/vda bs=512 skip=200000 count=8192 2> /dev/null | tr -d '\\0'
"""
GRUB = "linux /vmlinuz quiet\ninitrd /initrd\nboot\n"


def files() -> Path:
    """Returns a directory with `guest.iso`, `guest.qcow2`, and the OCI `layout` of a container disk."""
    return cached(CACHE / "containers" / f"guest-{fingerprint(Path(__file__))}", _build, replaces="guest-*")


def _build(directory: Path):
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        root, initrd, tree = (Path(scratch, name) for name in ["root", "initrd", "tree"])
        programs.unpack_debian(containers.SUITE, ["linux-image-cloud-amd64", "busybox-static"], root, dependencies=True)
        for module in MODULES:
            run("install", "-D", next(root.rglob(f"{module}.ko")), initrd / f"{module}.ko")
        run("install", "-D", root / "bin/busybox", initrd / "bin/busybox")
        for path, text in {"init": INIT, "www/cgi-bin/write": WRITE, "www/cgi-bin/read": READ}.items():
            run("install", "-D", "/dev/stdin", initrd / path, input=text)
        run("install", "-D", "/dev/stdin", tree / "boot/grub/grub.cfg", input=GRUB)
        run("cp", next(root.glob("boot/vmlinuz-*")), tree / "vmlinuz")
        run("sh", "-c", 'cd "$1" && find . | cpio --quiet -o -H newc > "$2"', "sh", initrd, tree / "initrd")
        # The image boots as a CD and as a disk, with either firmware.
        iso = directory / "guest.iso"
        run("grub-mkrescue", "--locales=", "--fonts=", "--themes=", "--output", iso, tree)
        run("truncate", "--size=%1M", iso)
        run("qemu-img", "convert", "-f", "raw", "-O", "qcow2", iso, directory / "guest.qcow2")
        containers.write_layout(directory / "layout", containers.Image(IMAGE, [{"disk/disk.img": iso}]))
