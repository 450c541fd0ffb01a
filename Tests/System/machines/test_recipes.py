"""Recipes as the base of a user's Containerfile, built with Buildah. The Debian ones need only Debian's archive.

RECIPES names others, such as ubuntu-24.04, whose base images come from their registries."""

import json
import os

import pytest

from corbel_dev.lab import roots, systems
from corbel_dev.lab.shell import CORBEL, PROJECT, run

from .machine import create_disk

SUITES = {"debian-12": "bookworm", "debian-13": "trixie"}
CONTAINERFILE = """FROM localhost/corbel/{recipe}
RUN apt-get update && apt-get install --yes --no-install-recommends hello
COPY till.c /usr/src/till/
RUN cd /usr/src/till && echo 'obj-m := till.o' > Kbuild && kernel=$(ls /usr/lib/modules) \\
    && make -C /usr/lib/modules/$kernel/build M=$PWD modules modules_install && depmod $kernel
"""
MODULE = """#include <linux/module.h>
static int __init start(void) { pr_emerg("the module till is loaded\\n"); return 0; }
module_init(start);
MODULE_LICENSE("GPL");
"""


@pytest.mark.parametrize("recipe", os.environ.get("RECIPES", "").split() or SUITES)
def test_added_package_and_module(site, recipe):
    """A host boots the image, runs the added package, and loads the module that the build has compiled."""
    work = site.directory / f"build-{recipe}"
    context, image, disk = work / "shop", work / "shop.img", work / "host.qcow2"
    context.mkdir(parents=True)
    (context / "Containerfile").write_text(CONTAINERFILE.format(recipe=recipe))
    (context / "till.c").write_text(MODULE)
    (work / "storage.conf").write_text(
        f'[storage]\ndriver = "overlay"\ngraphroot = "{work}/storage"\nrunroot = "{work}/run"\n'
    )
    run(
        "unshare",
        "--mount",
        CORBEL,
        "image",
        "build",
        "--from",
        context / "Containerfile",
        "--name",
        "shop",
        "--version",
        "1.0.0",
        "--agent",
        systems.agent(),
        "--no-push",
        "--out",
        image,
        *(["--build-arg", f"BASE={roots.base_image(SUITES[recipe], work)}"] if recipe in SUITES else []),
        env=os.environ
        | {"CONTAINERS_STORAGE_CONF": str(work / "storage.conf"), "CORBEL_PACKAGING": str(PROJECT / "packaging")},
    )
    step = {"commands": ["hello > /dev/null && modprobe till"]}
    install = {"system": {"size": 2048}, "grub_options": {"extra_cmdline": "console=ttyS0"}}
    user_data = {"install": install, "stages": {"boot": [step]}}
    site.corbel(
        "image",
        "disk",
        "--os-image",
        image,
        "--user-data",
        "-",
        "--format",
        "qcow2",
        "--size",
        12,
        "--out",
        disk,
        input=json.dumps(user_data),
    )
    with site.machine(recipe) as machine:
        machine.disks = [create_disk(machine.directory / "disk.qcow2", 12 << 30, disk)]
        machine.power_on()
        machine.wait_for_text("the module till is loaded")
