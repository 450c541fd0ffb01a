"""The hub has libvirt create a machine, which boots in QEMU and registers. Deleting its cluster deletes it."""

import json

from corbel_dev.lab import systems
from corbel_dev.lab.lab import CLUSTER, PROFILE, control_plane, edge_cluster, first_wait
from corbel_dev.lab.libvirt import Libvirt
from corbel_dev.lab.network import HUB_ADDRESS
from corbel_dev.lab.provider import TEMPLATE, Certificates, connect

from ..scenario import PROVISIONING, Scenario

# It needs an idle machine.
ON_REQUEST = True
SYSTEMS = [{"version": "2.0.0", "recipe": "debian-12"}]


def run(test: Scenario):
    lab, system = test.lab, systems.system(**SYSTEMS[0])
    server = Libvirt(lab.directory / "libvirt", Certificates(lab.directory / "provider", HUB_ADDRESS))
    lab.hub.publish(system)
    lab.hub.corbel(
        "image",
        "disk",
        "--os-image",
        system.image,
        "--format",
        "qcow2",
        "--size",
        "10",
        "--user-data",
        "-",
        "--out",
        server.pool / "system",
        input=json.dumps({"install": {"system": {"size": 1024}}}),
    )
    server.virsh("pool-refresh", "machines")
    pools = [control_plane([], replicas=1, machineTemplate=TEMPLATE | {"cpus": 1, "memoryMiB": 2048, "diskGiB": 20})]
    lab.hub.apply(
        lab.bare_profile(system),
        edge_cluster(
            pools,
            profiles=[{"name": PROFILE, "version": system.version}],
            infrastructure=connect(lab.hub, server),
            network={"podCIDR": "10.244.0.0/16"},
        ),
    )

    def registered():
        consoles = [file.read_bytes() for file in lab.directory.glob("libvirt/log/libvirt/qemu/*-console.log")]
        return any(b"registered with the hub" in console for console in consoles), first_wait(lab.cluster())

    def deleted():
        left = server.virsh("list", "--all", "--name").split() + [file.name for file in server.pool.iterdir()]
        return left == ["system"], left

    test.expect("a domain runs", lambda: (bool(server.virsh("list", "--name").strip()), first_wait(lab.cluster())))
    test.expect("it boots and registers", registered, PROVISIONING)
    test.check("it has its pool's name", lab.registered_hosts() == [f"{CLUSTER}-control-plane-1"])
    lab.hub.corbel("delete", "edgecluster", CLUSTER, "--yes", "--no-wait")
    test.expect("deleting the cluster leaves only the image", deleted, PROVISIONING)
