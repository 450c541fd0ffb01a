"""A Debian guest in an OVA file, and the example's image of virt-v2v."""

import os
import tempfile
from pathlib import Path

from corbel_dev.lab import containers, roots
from corbel_dev.lab.cache import CACHE, cached, fingerprint, sha256
from corbel_dev.lab.shell import PROJECT, run

ADDRESS = "192.0.2.52"
IMAGE = "corbel.dev/virt-v2v:1.0.0"
RECIPE = PROJECT / "examples/virt-v2v"
DESCRIPTOR = Path(__file__).with_name("wiki.ovf")
PACKAGES = ["busybox", "grub-pc-bin", "grub2-common", "initramfs-tools", "linux-image-cloud-amd64", "zstd"]
# The initramfs has only the driver of VMware's controller, so the guest boots on KVM only after a conversion.
ONLY_VMWARE = (
    'mkdir -p "$1/etc/initramfs-tools/conf.d" && echo MODULES=list > "$1/etc/initramfs-tools/conf.d/vmware" '
    '&& mkdir -p "$1/usr/share/initramfs-tools/modules.d" '
    '&& printf "vmw_pvscsi\\nsd_mod\\n" > "$1/usr/share/initramfs-tools/modules.d/vmware"'
)
# Serves the second disk, and the MAC address of the second interface.
INIT = f"""\
#!/bin/busybox sh
modprobe virtio_net
busybox mount -t tmpfs tmp /srv
mkdir /srv/data
busybox mount -o ro /dev/vdb /srv/data
cp /sys/class/net/eth1/address /srv
busybox ip link set eth1 up
busybox ip address add {ADDRESS}/24 dev eth1
exec busybox httpd -f -h /srv
"""
GRUB = """\
set timeout=0
menuentry Debian {{
    linux /boot/vmlinuz-{kernel} root=LABEL=root net.ifnames=0 console=ttyS0 init=/usr/local/sbin/serve
    initrd /boot/initrd.img-{kernel}
}}
"""
PAGE = "This page was written under VMware.\n"


def archive() -> Path:
    key = fingerprint(Path(__file__), DESCRIPTOR)
    return cached(CACHE / "containers" / f"ova-{key}", _build_archive, replaces="ova-*") / "wiki.ova"


def converter() -> Path:
    """Returns an OCI layout."""
    key = fingerprint(RECIPE / "Containerfile")
    return cached(CACHE / "containers" / f"v2v-{key}", _build_converter, replaces="v2v-*") / "layout"


def _build_converter(directory: Path):
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        storage = ["--root", f"{scratch}/storage", "--runroot", f"{scratch}/run", "--storage-driver=overlay"]
        base = f"--build-arg=BASE={roots.base_image('trixie', Path(scratch))}"
        tag = f"--tag=oci:{directory}/layout"
        run("unshare", "--mount", "buildah", *storage, "build", "--isolation=chroot", base, tag, RECIPE)


def _build_archive(directory: Path):
    command = ["mmdebstrap", "--variant=essential", f"--include={','.join(PACKAGES)}", f"--setup-hook={ONLY_VMWARE}"]
    command += [f"--dpkgopt=path-exclude={path}" for path in roots.EXCLUDED]
    system = roots.cached_root(CACHE / "debian-roots", [*command, containers.SUITE])
    with tempfile.TemporaryDirectory(dir=directory) as name:
        scratch = Path(name)
        _write_system_disk(scratch / "disk1", system, scratch / "tree")
        run("install", "-D", "--mode=644", "/dev/stdin", scratch / "data/page", input=PAGE)
        run("mke2fs", "-q", "-t", "ext4", "-d", scratch / "data", scratch / "disk2", "64M")
        disks = []
        for disk in ["disk1", "disk2"]:
            disks.append(f"wiki-{disk}.vmdk")
            options = ["-f", "raw", "-O", "vmdk", "-o", "subformat=streamOptimized"]
            run("qemu-img", "convert", *options, scratch / disk, scratch / disks[-1])
        run("cp", DESCRIPTOR, scratch)
        sums = [f"SHA256({file})= {sha256(scratch / file)}\n" for file in [DESCRIPTOR.name, *disks]]
        (scratch / "wiki.mf").write_text("".join(sums))
        run("tar", "--format=ustar", "-C", scratch, "-cf", directory / "wiki.ova", DESCRIPTOR.name, "wiki.mf", *disks)


def _write_system_disk(disk: Path, system: Path, tree: Path):
    run("cp", "--archive", system, tree)
    kernel = os.listdir(tree / "lib/modules")[0]
    files = {
        "usr/local/sbin/serve": INIT,
        "boot/grub/grub.cfg": GRUB.format(kernel=kernel),
        "etc/fstab": "LABEL=root / ext4 defaults 0 1\n",
    }
    for path, text in files.items():
        run("install", "-D", "/dev/stdin", tree / path, input=text)
    run("truncate", "--size=768M", disk)
    run("sfdisk", "--quiet", disk, input="2048,,L,*\n")
    run("mke2fs", "-q", "-t", "ext4", "-L", "root", "-E", "offset=1048576", "-d", tree, disk, "767M")
    modules = ["biosdisk", "part_msdos", "ext2", "normal", "linux"]
    core = tree / "core.img"
    run("grub-mkimage", "--format=i386-pc", "--prefix=(hd0,msdos1)/boot/grub", "--output", core, *modules)
    with open(disk, "r+b") as file:
        file.write(Path("/usr/lib/grub/i386-pc/boot.img").read_bytes()[:440])
        file.seek(512)
        file.write(core.read_bytes())
