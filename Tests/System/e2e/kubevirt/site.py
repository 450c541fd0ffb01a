"""A cluster with the examples' KubeVirt, CDI and Multus, on hosts without KVM."""

import copy
import json
import re
from contextlib import contextmanager

from corbel_dev.lab import network, releases
from corbel_dev.lab.disk import DATA_SIZE
from corbel_dev.lab.lab import CLUSTER, CORBEL_API, FIRST_VERSION, PROFILE, control_plane, resource
from corbel_dev.lab.programs import CONTENT, content
from corbel_dev.versions import VERSIONS

from ..reference import profiles
from ..scenario import PROVISIONING, Scenario
from ..scenarios.local_ui import browser
from ..stateful import local_volumes
from . import guest

VERSION = "1.0.1"
LIST = f"/clusters/default/{CLUSTER}/workloads/virtual-machines"
NETWORK = "default/site"
LOCAL, SHARED = "local-path (no live migration)", "shared (live migration)"
# The images of the features that no scenario uses.
UNUSED = ["libguestfs-tools", "pr-helper", "sidecar-shim", "virt-export", "virt-synchronization"]
ATTACHMENT = {
    "apiVersion": "k8s.cni.cncf.io/v1",
    "kind": "NetworkAttachmentDefinition",
    "metadata": {"name": "site", "namespace": "default"},
    "spec": {"config": json.dumps({"cniVersion": "0.3.1", "name": "site", "type": "bridge", "bridge": "br0"})},
}
# CDI does not know the provisioner.
STORAGE_PROFILE = {
    "apiVersion": "cdi.kubevirt.io/v1beta1",
    "kind": "StorageProfile",
    "metadata": {"name": "shared"},
    "spec": {"claimPropertySets": [{"accessModes": ["ReadWriteMany"], "volumeMode": "Filesystem"}]},
}


def blocker() -> str:
    has_packs = CONTENT and all(any(CONTENT.glob(f"packs/{name}-*.yaml")) for name in ["kubevirt", "cdi", "multus"])
    return "" if has_packs else "needs `CONTENT=DIR` with KubeVirt, CDI and Multus"


def prepare():
    guest.files()
    releases.chart(local_volumes.CHART)
    for name in local_volumes.IMAGES:
        releases.image(name)


def example_layers(file: str) -> dict[str, dict]:
    example = profiles.read(profiles.EXAMPLES / "profiles" / file)[0]["spec"]
    return {layer["name"]: copy.deepcopy(layer) for layer in example["layers"]}


def create(test: Scenario, count: int, more_layers: list[dict] = (), **fields):
    """Returns the hosts of a new cluster, whose spec also has the fields."""
    hub, examples = test.lab.hub, example_layers("core-add-ons.yaml")
    layers = [_storage_layer(test), _without_kvm(examples["kubevirt"]), examples["multus"], examples["cdi"]]
    layers[2]["manifests"] = [{"name": "site", "content": json.dumps(ATTACHMENT)}]
    layers[3]["values"] = json.dumps({"pack": {"content": {"excludeImages": ["quay.io/kubevirt/cdi-cloner"]}}})
    for pack in (layer["pack"] for layer in layers[1:]):
        file = content(f"packs/{pack['name']}-{pack['version']}.yaml")
        hub.corbel("pack", "push", file, f"--name={pack['name']}", f"--pack-version={pack['version']}")
    for pattern in ["quay.io/kubevirt/*", "ghcr.io/k8snetworkplumbingwg/*"]:
        for layout in sorted(content("images").glob(pattern)):
            hub.corbel("image", "push", layout, layout.relative_to(content("images")))
    hub.corbel("image", "push", guest.files() / "layout", guest.IMAGE)
    profile = hub.api.get(f"{CORBEL_API}/clusterprofiles/{PROFILE}-{FIRST_VERSION}")["spec"]
    layers = [layer for layer in profile["layers"] if layer["type"] != "addon"] + layers + list(more_layers)
    hub.apply(resource("ClusterProfile", f"{PROFILE}-{VERSION}", profile | {"version": VERSION, "layers": layers}))
    (test.lab.directory / "shared").mkdir()
    hosts = [test.lab.add_host(settings=_bridge(number), data_size=2 * DATA_SIZE) for number in range(1, count + 1)]
    test.expect("the hosts register", lambda: (len(test.lab.registered_hosts()) == count, ""))
    test.create_cluster([control_plane(hosts)], profiles=[{"name": PROFILE, "version": VERSION}], **fields)
    wait_until_deployed(test)
    return hosts


def wait_until_deployed(test: Scenario):
    phases = ["get", "kubevirts,cdis", "--all-namespaces", "-o", "jsonpath={.items[*].status.phase}"]
    test.expect(
        "KubeVirt and CDI are deployed",
        lambda: ((seen := test.lab.site.kubectl(*phases)) == "Deployed Deployed", seen),
        PROVISIONING,
    )
    test.lab.site.kubectl("apply", "--server-side", "-f", "-", input=json.dumps(STORAGE_PROFILE))


@contextmanager
def console(test: Scenario, is_first: bool = False):
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{test.lab.hub.port}"
        if is_first:
            page.open("/setup")
            page.set_up(test.lab.hub.log.read_text())
        else:
            page.sign_in("admin")
        yield page


def upload(page, label: str, file):
    """Waits until the site is ready for a file, and uploads it."""
    page.see(label, seconds=PROVISIONING / 2)
    page.fill({label: file})
    page.press("Upload")
    page.wait("the file has arrived", lambda: label not in page.text() or "did not work" in page.text(), PROVISIONING)


def _without_kvm(layer: dict) -> dict:
    listed = [*re.findall(r"- image: (\S+)", layer["values"]), guest.IMAGE]
    images = [{"image": image} for image in listed if not any(name in image for name in UNUSED)]
    # The example also requires the modules of KVM.
    layer["values"] = json.dumps({"pack": {"content": {"images": images}}})
    manifest = layer["manifests"][0]
    # libvirt cannot tell that the hosts share a directory of one kernel.
    settings = "    developerConfiguration: {useEmulation: true}\n    migrations: {unsafeMigrationOverride: true}\n"
    manifest["content"] = manifest["content"].replace("  configuration:\n", "  configuration:\n" + settings)
    return layer


def _storage_layer(test: Scenario) -> dict:
    """Returns the starter's local volumes, and a second class in a directory that all hosts mount, as with NFS."""
    test.lab.hub.corbel("pack", "push", releases.chart(local_volumes.CHART), "--target-namespace=local-path-storage")
    for name in local_volumes.IMAGES:
        test.lab.hub.corbel("image", "push", releases.image(name), name)
    common = {"create": True, "reclaimPolicy": "Delete", "volumeBindingMode": "WaitForFirstConsumer"}
    classes = {
        "local-path": {
            "storageClass": common | {"defaultClass": True, "defaultVolumeType": "local"},
            "nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["/opt/local-path-provisioner"]}],
        },
        "shared": {
            "storageClass": common | {"defaultClass": False, "defaultVolumeType": "hostPath"},
            "sharedFileSystemPath": "/media",
        },
    }
    chart = {"storageClassConfigs": classes, "nodePathMap": [], "helperImage": {"tag": VERSIONS.version("busybox")}}
    values = {
        "pack": {"namespaceLabels": {"local-path-storage": "pod-security.kubernetes.io/enforce=privileged"}},
        "charts": {local_volumes.CHART: chart},
    }
    pack = {"name": local_volumes.CHART, "version": VERSIONS.version(local_volumes.CHART)}
    return {"name": "storage", "type": "addon", "pack": pack, "values": json.dumps(values)}


def _bridge(number: int) -> dict[str, str]:
    """Returns the files that put a host's address on a bridge, which guests can share."""
    files = {
        "05-bridge.netdev": f"[NetDev]\nName=br0\nKind=bridge\nMACAddress={network.mac_address(number)}\n",
        "05-port.network": "[Match]\nName=eth0\n[Network]\nBridge=br0\n",
        "05-bridge.network": network.networkd_configuration(network.host_address(number)).replace("eth0", "br0"),
    }
    return {f"etc/systemd/network/{name}": text for name, text in files.items()}
