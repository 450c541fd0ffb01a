"""A virtual machine installs from the hub's ISO, runs an application, is upgraded, and rolls back. It needs QEMU.

docs/development/virtual-machines.md lists how it differs from a user's host."""

import json
import re
from pathlib import Path

from corbel_dev.lab import guides, releases, systems
from corbel_dev.lab.lab import CLUSTER, PACKS, PROFILE, Lab, edge_cluster, resource
from corbel_dev.lab.shell import PROJECT
from corbel_dev.lab.shell import run as execute
from corbel_dev.versions import VERSIONS

from .. import checks, emulated, ports
from ..first_site.operator import GUIDE
from ..reference.profiles import read
from ..scenario import Scenario

ON_REQUEST = True
EMPTY_HUB = True
KUBERNETES = VERSIONS.version("kubernetes")
RECIPE = f"debian-{VERSIONS.version('debian')}"
INSTALLER = {"version": "3.0.0", "recipe": "installer"}
FIRST = {"version": "3.1.0", "recipe": RECIPE}
SECOND = {"version": "3.2.0", "recipe": RECIPE}
BROKEN = {"version": "3.3.0", "recipe": RECIPE, "broken": True}
SYSTEMS = [INSTALLER, FIRST, SECOND, BROKEN]
STORAGE = "local-path-provisioner"
IMAGES = VERSIONS.images(STORAGE) + VERSIONS.images("busybox")
IS_EMULATED = emulated.ACCELERATOR != "kvm"
# The guest's clock runs up to twenty times slower than the hub's.
HUB_OPTIONS = ["--heartbeat-timeout", "2h"] if IS_EMULATED else []
HOUR = 3600
# What the screen of a healthy host must never show, and what it must not show once the host is a member.
FAULTS = r"\[.{0,12}FAILED|failed with|network cable|corbel: cannot"
FAULTS_OF_MEMBER = "Not registered|Not installed"

blocker = releases.blocker


def prepare(_):
    releases.chart(STORAGE)
    for image in IMAGES:
        releases.image(image)


def run(test: Scenario):
    lab = test.lab
    if IS_EMULATED:
        test.least_timeout = 3 * HOUR
        test.ignored_health = ["ClockSkew"]
    push_installer(lab)
    disk = lab.directory / f"{emulated.NAME}.raw"
    execute("truncate", "--size=100G", disk)
    time = emulated.COUNTED_TIME if IS_EMULATED else emulated.REAL_TIME
    with emulated.machine(disk, time, download_installer(lab)) as console:
        test.expect("the machine installs and registers", lambda: (bool(lab.registered_hosts()), ""), HOUR)
        create_cluster(test, console)
        start_application(test)
        check_host(test)
        upgrade(test, console)
        roll_back(test, console)


def create_cluster(test: Scenario, console: Path):
    system = systems.system(**FIRST)
    push_profile(test.lab, system)
    pool = {"name": "control-plane", "role": "control-plane", "hosts": [emulated.NAME]}
    test.lab.hub.apply(edge_cluster([pool], profiles=[{"name": PROFILE, "version": system.version}]))
    test.expect_green([emulated.NAME], HOUR)
    emulated.expect_system(test, console, system, boots="AB")


def upgrade(test: Scenario, console: Path):
    system = systems.system(**SECOND)
    before = console.stat().st_size
    test.roll_out(test.propose(test.lab.system_change(system)), "--downtime")
    test.expect_green([emulated.NAME])
    emulated.expect_system(test, console, system, boots="ABA")
    expect_starts(test, 2)
    check_screen(test, console.read_bytes(), FAULTS)
    check_screen(test, console.read_bytes()[before:], FAULTS_OF_MEMBER)


def roll_back(test: Scenario, console: Path):
    broken = systems.system(**BROKEN)
    change = test.lab.system_change(broken)
    change[-1]["spec"]["update"] = {"validateTimeout": "3m"}
    update = test.propose(change)
    test.approve(update, "--downtime")
    test.expect_phase(update, "Halted")
    emulated.expect_system(test, console, systems.system(**SECOND), boots="ABABA")
    wanted = {emulated.NAME: [f"sha256:{broken.digest}"]}
    test.expect(
        "the host has marked the image as failed", lambda: ((seen := checks.failed_images(test)) == wanted, seen)
    )
    expect_starts(test, 3)
    test.say(test.lab.hub.corbel("explain", CLUSTER))


def push_installer(lab: Lab):
    installer = systems.system(**INSTALLER)
    arguments = "net.ifnames=0" + (" norandmaps tsc=reliable" if IS_EMULATED else "")
    user_data = {"install": {"grub_options": {"extra_cmdline": arguments}}}
    iso = lab.directory / f"installer-{installer.version}.iso"
    options = ["--os-image", installer.image, "--user-data", "-", "--push", "--out", iso]
    lab.hub.corbel("image", "iso", *options, input=json.dumps(user_data))
    iso.unlink()


def push_profile(lab: Lab, system: systems.System):
    """Stores what `corbel init` would, with the lab's pod network and without the add-ons."""
    hub = lab.hub
    hub.publish(system)
    hub.publish(systems.kubernetes(KUBERNETES).as_shipped())
    hub.corbel("apply", "-f", PACKS / "bridge.yaml")
    hub.corbel("pack", "push", releases.chart(STORAGE), "--layer=csi", "--target-namespace=local-path-storage")
    for image in IMAGES:
        hub.corbel("image", "push", releases.image(image), image)
    config = {"clusterConfiguration": releases.cluster_configuration()}
    if IS_EMULATED:
        config["initConfiguration"] = {"nodeRegistration": {"ignorePreflightErrors": ["NumCPU"]}}
        # Kubernetes' own pods request 850m of the only processor.
        config["kubeletConfiguration"] = {"systemReserved": {"cpu": "50m"}, "kubeReserved": {"cpu": "50m"}}
    values = json.dumps({"metricsServer": {"enabled": False}, "cluster": {"config": config}})
    layers = [
        {"name": "os", "type": "os", "pack": {"name": "system", "version": system.version}},
        {"name": "k8s", "type": "k8s", "pack": {"name": "edge-k8s", "version": KUBERNETES}, "values": values},
        {"name": "cni", "type": "cni", "pack": {"name": "bridge", "version": "1.0.0"}},
        starter_layer(lab, "storage"),
    ]
    spec = {"profileName": PROFILE, "type": "full", "version": system.version, "layers": layers}
    hub.apply(resource("ClusterProfile", f"{PROFILE}-{system.version}", spec))


def starter_layer(lab: Lab, name: str) -> dict:
    template = (PROJECT / "packaging/starter/profile.yaml").read_text()
    versions = {key: VERSIONS.version(key) for key in VERSIONS.defaults}
    file = lab.directory / "starter.yaml"
    file.write_text(re.sub(r"@([a-z-]+)@", lambda found: versions.get(found[1], "unused"), template))
    return next(layer for layer in read(file)[0]["spec"]["layers"] if layer["name"] == name)


def download_installer(lab: Lab) -> Path:
    iso, key = lab.directory / "corbel.iso", lab.directory / "ssh.key"
    execute("ssh-keygen", "-t", "ed25519", "-N", "", "-f", key)
    user_data = emulated.user_data()
    if IS_EMULATED:
        # The hardening would undo `norandmaps`, and QEMU would translate each program again at its new address.
        user_data["stages"] = {"boot": [{"sysctl": {"kernel.randomize_va_space": "0"}}]}
    options = ["--hub-url", lab.hub.url, "--ssh-key", f"{key}.pub", "--user-data", "-", "--out", iso]
    lab.hub.corbel("installer", "download", *options, input=json.dumps(user_data))
    return iso


def ssh(lab: Lab, *words: str) -> str:
    options = ["-oStrictHostKeyChecking=accept-new", f"-oUserKnownHostsFile={lab.directory / 'known_hosts'}"]
    return execute("ssh", *options, "-i", lab.directory / "ssh.key", f"root@{emulated.ADDRESS}", *words, timeout=600)


def start_application(test: Scenario):
    [manifest] = [text for _, title, text in guides.blocks(GUIDE, "Run an application") if title]
    test.expect(
        "the guide's application is created", lambda: (bool(test.lab.site.kubectl("apply", "-f-", input=manifest)), "")
    )
    expect_starts(test, 1)


def expect_starts(test: Scenario, count: int):
    def answers():
        page = test.lab.site.kubectl("get", "--raw", "/api/v1/namespaces/default/services/hello:80/proxy/")
        return page.count("started") >= count, page

    test.expect(f"the application answers, and its volume has recorded {count} of its starts", answers)


def check_host(test: Scenario):
    lab = test.lab
    mounted = ssh(lab, "stat", "--file-system", "--format=%T", "/sys/fs/cgroup").strip()
    test.check("the host has cgroup v2", mounted == "cgroup2fs", mounted)
    labels = set(ssh(lab, "ps", "-C", "httpd", "-o", "label=").splitlines())
    test.check("AppArmor confines the application", labels == {"cri-containerd.apparmor.d (enforce)"}, labels)
    failed = ssh(lab, "systemctl", "list-units", "--failed", "--no-legend")
    test.check("no unit has failed", not failed, failed)
    ports.check(test, emulated.NAME, ssh(lab, *ports.COMMAND))


def check_screen(test: Scenario, output: bytes, pattern: str):
    found = sorted({line for line in output.decode(errors="replace").splitlines() if re.search(pattern, line)})
    test.check(f"the host's screen has shown nothing like /{pattern}/", not found, "\n".join(found))
