"""An encrypted worker gets another TPM, is recovered with its data, and is erased. It needs QEMU and swtpm."""

import json
import subprocess
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from corbel_dev.lab import systems
from corbel_dev.lab.api import field
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.lab import CORBEL_API, PROFILE, control_plane, edge_cluster
from corbel_dev.lab.shell import run as execute
from corbel_dev.lab.tpm import TPM

from .. import checks, emulated
from ..emulated import NAME
from ..scenario import ROLLOUT, Scenario
from .vm_worker import write_disk

REAL_PERIODS = True
# It needs an idle machine.
ON_REQUEST = True
SYSTEMS = [{"version": "2.0.0", "recipe": "debian-13"}]
HOST = f"{CORBEL_API}/edgehosts/{NAME}"
NOTE = "the-takings-of-the-day"


def run(test: Scenario):
    lab = test.lab
    hub = lab.hub
    system = systems.system(**SYSTEMS[0])
    hub.publish(system)
    disk = write_disk(lab, system, encrypted_partitions=["CORBEL_DATA"])

    def set_workers(names: list[str]):
        pools = [control_plane([control]), {"name": "workers", "role": "worker", "hosts": names}]
        profiles = [{"name": PROFILE, "version": system.version}]
        hub.apply(lab.bare_profile(system), edge_cluster(pools, profiles=profiles, update={"validateTimeout": "40m"}))
        test.expect_green([control.name, *names], ROLLOUT)

    def status(*path: str):
        return field(hub.api.get(HOST), "status", *path)

    with machine(test, disk, "first-tpm"):
        control = lab.add_host(system, settings=systems.lab_files())
        test.expect("the inventory shows the encryption", lambda: (status("inventory", "encryption") == "TPM", ""), 900)
        set_workers([NAME])
        run_pod(test, "writer", f"echo {NOTE} > /data/note && sync")
    key = hub.corbel("host", "recovery-key", NAME).strip()
    audit = "".join(file.read_text() for file in hub.data.glob("audit/*.log"))
    test.check("the audit log shows who has read the recovery key", f"{NAME}.recovery-key" in audit)
    found = execute("sh", "-c", 'grep -rlF -e "$0" -e "$1" "$2" "$3" || true', key, NOTE, disk, hub.data, timeout=900)
    test.check("neither the disk nor the hub's files show the data or that key", not found, found)

    with machine(test, disk, "second-tpm") as expect_text:
        expect_text("Recovery key:")
        emulated.type_line(key[::-1], until="That is not the key")
        emulated.type_line(key.upper().replace("-", " "), until="The key is right")
        expect_text("the TPM has a new key")
        run_pod(test, "reader", f"grep {NOTE} /data/note")
        test.expect("the used recovery key no longer opens the disk", lambda: (not opens(disk, key), ""), 900)
        test.check("the hub's new one does", opens(disk, hub.corbel("host", "recovery-key", NAME).strip()))
        erase = ["host", "erase", NAME, "--confirm", NAME]
        checks.check_refused(test, "a member is not erased", hub.attempt(*erase), "in use by EdgeCluster")
        boot = status("bootID")
        # A host restarts when it has left its cluster.
        set_workers([])
        test.expect("the machine boots with its new TPM", lambda: (status("bootID") != boot, ""), 900)
        test.expect("it is free", lambda: ("consumerRef" not in hub.api.get(HOST)["spec"], ""), 900)
        hub.corbel(*erase, timeout=900)
        expect_text("CORBEL HAS ERASED")
    test.check("the header is gone, so no recovery key opens anything", not any(header(disk)))
    disk.unlink()


def header(disk: Path) -> bytes:
    """Returns the start of the data partition."""
    with open(disk, "rb") as file:
        file.seek(json.loads(execute("sfdisk", "--json", disk))["partitiontable"]["partitions"][3]["start"] * 512)
        return file.read(32 << 20)


def opens(disk: Path, key: str) -> bool:
    copy = disk.with_suffix(".header")
    copy.write_bytes(header(disk))
    command = ["cryptsetup", "open", "--test-passphrase", "--disable-external-tokens", "--key-file=-", copy]
    return subprocess.run(command, input=key.encode(), capture_output=True).returncode == 0


@contextmanager
def machine(test: Scenario, disk: Path, tpm_name: str) -> Iterator[Callable[[str], None]]:
    """Runs the machine with a new TPM. Provides a function that waits for a text on its console."""
    state = test.lab.directory / tpm_name
    state.mkdir()
    with (
        closing(TPM(state, tpm_name)) as tpm,
        emulated.machine(disk, emulated.REAL_TIME, options=tpm.options, keeps_media=True) as console,
    ):
        yield lambda text: test.expect(f"it shows “{text}”", lambda: (text.encode() in console.read_bytes(), ""), 900)


def run_pod(test: Scenario, name: str, script: str):
    """Expects that a script succeeds on the machine, with a directory of its disk at /data."""
    site = test.lab.site
    container = {"name": name, "image": NGINX_IMAGE, "command": ["sh", "-c", script]}
    container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    volume = {"name": "data", "hostPath": {"path": "/var/lib/till", "type": "DirectoryOrCreate"}}
    spec = {"nodeName": NAME, "hostNetwork": True, "restartPolicy": "Never", "tolerations": [{"operator": "Exists"}]}
    spec |= {"containers": [container], "volumes": [volume]}
    site.kubectl("run", name, "-n", "kube-system", "--image", NGINX_IMAGE, "--overrides", json.dumps({"spec": spec}))

    def succeeds():
        phase = field(site.get(f"/api/v1/namespaces/kube-system/pods/{name}"), "status", "phase")
        return phase == "Succeeded", phase

    test.expect(f"a pod on {NAME} succeeds with `{script}`", succeeds, 900)
    site.kubectl("delete", "pod", name, "-n", "kube-system")
