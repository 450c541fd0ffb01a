"""The signed OS images of the tests, which `corbel image build` makes of the recipe `machines`."""

import functools
import json
import os
import re
import shutil
import tempfile
from pathlib import Path

from corbel_dev.lab import roots
from corbel_dev.lab.cache import CACHE, cached, fingerprint
from corbel_dev.lab.shell import CORBEL, PROJECT, run
from corbel_dev.lab.systems import EMULATOR_ARGUMENTS, signing_key

AGENT = Path(os.environ.get("CORBEL_AGENT", PROJECT / ".build/debug/corbel-agent"))
FILES = Path(__file__).with_name("system")
INSTALLER, FIRST, SECOND = "installer:1.0.0", "system:2.0.0", "system:3.0.0"
# These are also signed for Secure Boot.
SIGNED_FIRST, SIGNED_SECOND = "signed:1.0.0", "signed:2.0.0"
FIPS = "fips:1.0.0"
# These have the initiators of a SAN. The first is also an installer.
DEBIAN_12, DEBIAN_13 = "server:12.0.0", "server:13.0.0"
# This one has dnsmasq and iPXE, and is also an installer.
NEIGHBOUR = "neighbour:1.0.0"
# The published test key that the variables OVMF_VARS_4M.snakeoil.fd trust.
FIRMWARE_KEY = Path("/usr/share/ovmf/PkKek-1-snakeoil.key")
# Each image has this many bytes that no other one has, so that a host has something to download.
OWN_BYTES = 8 << 20
# The other modules are removed. They would be half of each image, which a host reads several times.
MODULES = """
    ata_piix autofs4 br_netfilter crc32c_generic efivarfs ext4 i6300esb isofs loop nls_ascii nls_cp437 nls_utf8 overlay
    sd_mod squashfs sr_mod usb_storage vfat virtio_blk virtio_net virtio_pci virtio_rng xhci_pci
    ahci dm_crypt dm_verity ecb xts
    8021q bonding iscsi_tcp nvme raid1 virtio_scsi
""".split()


# The recipe of each group of images. A group is built when a test first needs one of them.
GROUPS = {
    "machines": [INSTALLER, FIRST, SECOND, SIGNED_FIRST, SIGNED_SECOND, FIPS],
    "neighbour": [NEIGHBOUR],
    "server-12": [DEBIAN_12],
    "server-13": [DEBIAN_13],
}


class Images:
    def file(self, title: str) -> Path:
        recipe = next(recipe for recipe, titles in GROUPS.items() if title in titles)
        return _group(recipe) / _file_name(title)

    def pack(self, title: str) -> dict:
        return json.loads(self.file(title).with_suffix(".json").read_text())["pack"]

    @property
    def kernel(self) -> Path:
        return _group("machines") / "vmlinuz"

    @property
    def secure_boot_keys(self) -> Path:
        return _group("machines") / "keys"


def _file_name(title: str) -> str:
    return f"{title.replace(':', '-')}.img"


@functools.cache
def _group(recipe: str) -> Path:
    """Returns the directory with the images of a recipe, and builds them if any of their inputs has changed."""
    root = roots.root(recipe)
    builder = PROJECT / "Sources/Host/ImageBuilder"
    # Disks and installers are made in each run.
    sources = [
        file
        for file in sorted(builder.rglob("*"))
        if file.is_file() and not re.search("Media|installer-grub", str(file.relative_to(builder)))
    ]
    key = fingerprint(Path(__file__), FILES, AGENT, root.name, PROJECT / "Sources/Content/ImageFormat", *sources)
    return cached(
        CACHE / "machines" / f"{recipe}_{key}",
        lambda directory: _build(directory, root, GROUPS[recipe]),
        replaces=f"{recipe}_*",
    )


def write_tree(tree: Path, root: Path):
    """Writes a root with the units of the tests, and only the modules that QEMU needs."""
    # The files are those of the cached root, so they are replaced and never written to.
    run("cp", "--archive", "--link", root, tree)
    run("cp", "--recursive", "--remove-destination", f"{FILES}/.", tree, umask=0o022)
    run("chroot", tree, "systemctl", "enable", *[unit.name for unit in FILES.rglob("*.service")])
    _remove_modules(tree)


def _build(directory: Path, root: Path, titles: list[str]):
    tree, agent, keys = (directory / name for name in ["tree", "corbel-agent", "keys"])
    run("strip", "-o", agent, AGENT)
    write_tree(tree, root)
    shutil.copyfile(next(tree.glob("boot/vmlinuz-*")), directory / "vmlinuz")
    _create_keys(keys)
    for title in titles:
        (name, version), file = title.split(":"), directory / _file_name(title)
        options = {"signed": ["--secure-boot-keys", keys], "fips": ["--fips"]}.get(name, [])
        (tree / "usr/lib/corbel-tests/own-bytes").write_bytes(os.urandom(OWN_BYTES))
        result = run(
            CORBEL,
            "image",
            "build",
            "--from",
            tree,
            "--name",
            name,
            "--version",
            version,
            "--agent",
            agent,
            "--key",
            signing_key("machines"),
            "--kernel-arguments",
            EMULATOR_ARGUMENTS,
            "--no-push",
            "--out",
            file,
            "--output",
            "json",
            *options,
        )
        file.with_suffix(".json").write_text(result)
    shutil.rmtree(tree)
    agent.unlink()


def _create_keys(keys: Path):
    keys.mkdir()
    run("openssl", "pkey", "-in", FIRMWARE_KEY, "-passin", "pass:snakeoil", "-out", keys / "db.key")
    shutil.copyfile(FIRMWARE_KEY.with_suffix(".pem"), keys / "db.crt")
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as home:
        gpg = ["gpg", "--homedir", home, "--batch", "--passphrase", ""]
        run(*gpg, "--quick-generate-key", "tests", "rsa3072", "sign", "never")
        run(*gpg, "--armor", "--output", keys / "system.asc", "--export-secret-keys")


def _remove_modules(tree: Path):
    [modules] = (tree / "usr/lib/modules").iterdir()
    needed = run("chroot", tree, "modprobe", "--set-version", modules.name, "--show-depends", "--all", *MODULES)
    for file in list(modules.rglob("*.ko*")):
        if f"/{file.name}" not in needed:
            file.unlink()
    run("chroot", tree, "depmod", modules.name)
