"""A host says why it cannot use an image, and leaves its running slot alone."""

import os

from corbel_dev.lab.cache import sha256

from .images import FIRST, INSTALLER, SECOND
from .testbed import Host

# The offset of the signature from the end of an image.
SIGNATURE = -80


def test_bad_images(site):
    """The steps share a host, since none of them needs a boot."""
    with site.host("bad-images") as host:
        host.start()
        for step in [wrong_signature, truncated_file, full_disk, too_large, wrong_digest, truncated_download]:
            step(host)
        host.assert_committed("A", INSTALLER)
        assert (host.machine.slots(), host.machine.agent_starts()) == ("A", "A")


def wrong_signature(host: Host):
    image = bytearray(host.site.images.file(FIRST).read_bytes())
    image[SIGNATURE] ^= 1
    offer(host, "wrong-signature", image)
    host.expect("False", "Invalid: .*signature is wrong")


def truncated_file(host: Host):
    offer(host, "truncated", start_of_image(host))
    host.expect("False", "Invalid: .*it is truncated")


def full_disk(host: Host):
    """The host keeps trying, since someone may free space."""
    host.machine.run("cd /var/lib/corbel && fallocate -l $(($(df -k --output=avail . | tail -n 1) - 20000))K filler")
    host.set_system(host.site.system(FIRST))
    host.expect("Unknown", "the data partition has room for only")


def too_large(host: Host):
    # Files without a signature save a build for each of the next steps.
    host.accept_unsigned_images()
    offer(host, "too-large", start_of_image(host).ljust(host.site.slot_size, b"\0"))
    host.expect("False", "Invalid: .*a slot of this host holds only")
    # Any earlier, the host would have continued with the previous image.
    host.machine.run("rm /var/lib/corbel/filler && sync")


def wrong_digest(host: Host):
    """The file is damaged on the hub's disk."""
    file = host.machine.directory / "wrong-digest.img"
    file.write_bytes(start_of_image(host) + os.urandom(512))
    title = host.site.publish(file)
    [blob] = host.site.hub.data.glob(f"registry/blobs/*/{sha256(file)}")
    blob.write_bytes(start_of_image(host) + bytes(512))
    host.set_system(title)
    host.expect("Unknown", f"the content has the digest sha256:{sha256(blob)}, not sha256:{sha256(file)}")


def truncated_download(host: Host):
    """Every connection breaks after a part of the image."""
    host.link.byte_limit = 1 << 20
    host.set_system(host.site.system(SECOND))
    host.expect("Unknown", rf"Downloading: .*attempt \d+ failed: corbel/{SECOND}")


def start_of_image(host: Host) -> bytes:
    with open(host.site.images.file(FIRST), "rb") as image:
        return image.read(1 << 16)


def offer(host: Host, name: str, content: bytes):
    file = host.machine.directory / f"{name}.img"
    file.write_bytes(content)
    host.set_system(host.site.publish(file))
    file.unlink()
