"""An operator does a week's work in the console alone: an own chart, a bad change and its undo, upgrades and upkeep.

The screenshots are in .build/screenshots/operators-week. `make screenshots` takes those of the guides from there."""

import json
import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path

from corbel_dev.lab import network, programs, systems
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.lab.shell import run as run_program

from ..scenario import NEXT_SYSTEM, PROVISIONING, ROLLOUT, SOON, Scenario
from .local_ui import browser
from .on_call import open_shell, type_line

ON_REQUEST = True
SYSTEMS = [NEXT_SYSTEM]
BASE = f"/clusters/default/{CLUSTER}"
ENDPOINT = "192.0.2.9"
WORKLOADS = """\
{{- range $name, $own := .Values.workloads }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}}
spec:
  replicas: {{ $own.replicas }}
  selector: {matchLabels: {app: {{ $name }}}}
  template:
    metadata: {labels: {app: {{ $name }}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: {{ $name }}
        image: {{ $own.image }}
        command:
        - sh
        - -c
        - '[ {{ $own.currency }} = EUR ] || { echo unknown currency; exit 3; }; while date; do sleep 1; done'
{{- end }}
"""
GOOD = "charts:\n  till:\n    workloads:\n      till:\n        replicas: 2\n"
BAD = GOOD + "        currency: XXX\n      scanner:\n        image: corbel.dev/lab/nginx:1.22.9\n"


def run(test: Scenario):
    test.start_hosts(3)
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{test.lab.hub.port}"
        page.open("/setup")
        page.set_up(test.lab.hub.log.read_text())
        for step in STEPS:
            step(test, page)
            test.check(step.__doc__, True)


def create(page, name: str, hosts: list[str]):
    page.open("/")
    page.click("Create cluster")
    page.submit({"Name": name, "Profile": "lab 1.0.0"}, "Next")
    page.click("Next")
    page.fill(dict.fromkeys(hosts, True), within="Control plane")
    page.click("Next")
    page.submit({"Virtual IP or DNS name": network.VIRTUAL_IP, "Pod addresses": "10.244.0.0/16"}, "Show the plan")
    page.click("Create the cluster")


def edit_yaml(page, change):
    page.open(f"{BASE}/settings")
    page.click("Edit as YAML")
    label = "The labels and the spec of the EdgeCluster"
    page.submit({label: change(page.value(label))}, "Show the plan")


def approve(page, title: str, screenshot: str = ""):
    page.open(BASE)
    page.see("Pending approval. Requested by admin", within=title, seconds=SOON)
    page.click("Review the update")
    page.wait("the hub has rehearsed it", lambda: "Do not wait for the rehearsal" not in page.text(), SOON)
    if screenshot:
        page.inspect(screenshot)
    page.click("Approve this change")


def expect_completed(page):
    page.wait("the update ends", lambda: page.status in ("Completed", "Halted", "Aborted"), ROLLOUT)
    assert page.status == "Completed", page.text()


def expect_healthy(page, hosts: int = 3, seconds: float = SOON):
    page.open(BASE)
    page.wait("it is healthy", lambda: page.status == "Healthy" and f"{hosts} of {hosts}" in page.text(), seconds)


def provision(test: Scenario, page):
    """a new cluster shows its progress, and is never degraded"""
    create(page, CLUSTER, list(test.lab.hosts))
    # Each host of the lab reports the load of the whole machine.
    edit_yaml(page, lambda text: text + "  health: {cpu: 100, memory: 100, disk: 100, diskCritical: 100}\n")
    page.click("Save")
    page.see("Controllers run at the site", seconds=PROVISIONING)
    assert page.status == "Provisioning" and "Degraded" not in page.text(), page.text()
    page.inspect("provisioning")
    expect_healthy(page, seconds=PROVISIONING)
    test.lab.connect()


def upload_chart(test: Scenario, page, version: str):
    chart = test.lab.directory / "till"
    (chart / "templates").mkdir(parents=True, exist_ok=True)
    (chart / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "till", "version": version}))
    own = {"replicas": 1, "image": NGINX_IMAGE, "currency": "EUR"}
    (chart / "values.yaml").write_text(json.dumps({"workloads": {"till": own, "scanner": own}}))
    (chart / "templates/workloads.yaml").write_text(WORKLOADS)
    (chart / "README.md").write_text("# Till\n\n| Value | Default |\n|---|---|\n| `currency` | EUR |\n<b data-hostile>")
    run_program(programs.helm() / "helm", "package", chart, "--destination", chart.parent)
    page.open("/packs/upload?project=default")
    page.submit({"Archive": chart.parent / f"till-{version}.tgz"}, "Upload")


def own_chart(test: Scenario, page):
    """an own chart is uploaded, documented by its README, and deployed"""
    upload_chart(test, page, "0.1.0")
    page.press("The README of the chart till")
    page.wait("the README is rendered", lambda: page.texts(".readme td code") == ["currency"])
    page.inspect("pack")
    page.open("/profiles/new?project=default")
    page.fill({"Name": "till"})
    page.click("Add layer", "Use till")
    page.submit({"Values as YAML": GOOD}, "Review changes")
    page.click("Save")
    page.open(f"{BASE}/layers/edit")
    page.submit({"till": "1.0.0"}, "Next")
    page.click("Show the plan", "Save the profiles")
    approve(page, "Add till 0.1.0")
    expect_completed(page)
    page.see("2 of 2 Ready", within="Workloads")
    assert "Progress of each host" not in page.text()
    page.open(f"{BASE}/workloads/layers/till")
    page.inspect("workloads")


def bad_change(test: Scenario, page):
    """two faults are two rows, each with Kubernetes' reason and a link to its cause"""
    page.open("/profiles")
    page.click("till", "Edit", "till")
    page.submit({"Values as YAML": BAD}, "Review changes")
    page.click("Save")
    approve(page, "till: scanner.image, till.currency")
    for reason in ["CrashLoopBackOff", "ImagePullBackOff"]:
        page.see(reason, within="Workloads", seconds=SOON)
    page.inspect("update-failing")
    page.open(BASE)
    page.see("CrashLoopBackOff", within="Problems")
    assert page.script("return test.part('Problems').querySelectorAll('tbody tr').length") == 2, page.text()
    assert "is not ready" not in page.text(), page.text()
    page.inspect("problems")
    for name, path in [("fleet", "/"), ("workloads", f"{BASE}/workloads"), ("layers", f"{BASE}/layers")]:
        page.open(path)
        page.inspect(f"{name}-failing")
    page.open(BASE)
    page.click("till", within="Problems")
    page.see("unknown currency")
    page.inspect("pod-crashing")
    page.click("YAML")
    page.see("kind: Pod")
    page.inspect("pod-yaml")


def undo(test: Scenario, page):
    """one action and one confirmation abort the update, revert it and approve the revert"""
    page.open(BASE)
    page.click("Revert")
    assert "is aborted" in page.text() and "Risk" not in page.text(), page.text()
    page.inspect("revert")
    page.click("Revert update")
    expect_healthy(page)
    page.see("still has a reverted change in its layer till")
    page.inspect("reverted")
    page.click("Updates")
    page.see("Revert: till: scanner.image, till.currency")
    page.inspect("updates")
    page.open("/profiles")
    page.click("till")
    page.see(f"was reverted in {CLUSTER}")
    page.click("Show the history")
    page.see("currency: XXX", within="Edited by admin")
    page.inspect("profile-history")


def upgrade(test: Scenario, page):
    """newer packs are offered, and their upgrades leave the reverted change out"""
    upload_chart(test, page, "0.2.0")
    test.lab.hub.publish(systems.system(**NEXT_SYSTEM))
    page.open(BASE)
    page.see("till 0.1.0 → 0.2.0", within="Available upgrades")
    page.click("Plan the upgrade", within="Available upgrades")
    assert "XXX" not in page.text() and "stays out of this cluster" in page.text(), page.text()
    page.click("Request the upgrade")
    with test.under_traffic():
        approve(page, "System 1.0.0 → 1.1.0", "rehearsal")
        page.see("1 of 3 hosts are done", seconds=ROLLOUT)
        page.inspect("rollout")
        expect_completed(page)
    expect_healthy(page)


def restore_text(test: Scenario, page):
    """restoring the profile's earlier text ends the notices, and needs no update"""
    page.open("/profiles")
    page.click("till", "History", "Restore this text")
    page.see("No update", within="Clusters")
    page.click("Save")
    page.open(BASE)
    page.wait("the notice is gone", lambda: "A change is reverted" not in page.text())
    assert page.status == "Healthy", page.text()
    page.inspect("cluster")


def look_around(test: Scenario, page):
    """a host lists its pods and processes, its shell has the usual tools, and history and snapshots are there"""
    page.open("/hosts/default/host-1")
    page.click("Pods and processes")
    page.see("kube-apiserver-host-1", within="Busiest processes")
    page.see(" MB", within="Pods")
    page.inspect("host-usage")
    page.click("Shell", f"Turn shells on for {CLUSTER}")
    open_shell(page)
    type_line(page, "echo tools-$(command -v ps top ping less ctr | wc -l)", "tools-5")
    page.open(f"{BASE}/history")
    page.see('"till: scanner.image, till.currency" by admin', within="Timeline")
    page.inspect("history")
    page.open("/inventory")
    page.fill({"Search software and hardware": "procps"})
    page.see(CLUSTER, within="Software")
    page.open(f"{BASE}/backups")
    count = len(page.texts("tbody tr"))
    page.click("Take a snapshot")
    page.wait("there is another snapshot", lambda: len(page.texts("tbody tr")) > count, SOON)


def settings(test: Scenario, page):
    """windows, labels and the site's own values have forms, and the cluster becomes a template"""
    page.open(f"{BASE}/settings")
    page.click("Edit labels")
    page.submit({"Labels": "region=north"}, "Show the plan")
    page.click("Save", "Settings", "Edit windows")
    page.submit({"Time zone": "Europe/Berlin", "Sun": True, "Start": "00:00", "Duration": "168h"}, "Show the plan")
    page.inspect("windows-plan")
    page.click("Save", "Settings", "Edit values")
    page.inspect("values")
    page.submit({"Layer till": GOOD.replace("2", "3")}, "Show the plan")
    page.click("Save")
    approve(page, "till: till.replicas")
    expect_completed(page)
    page.see("3 of 3 Ready", within="Workloads")
    page.open(f"{BASE}/settings")
    page.see("Sun from 00:00 (Europe/Berlin)")
    page.inspect("settings")
    page.click("Save as template")
    page.submit({"Name": "small-shop"}, "Save the template")
    page.see("The template small-shop is saved")


def download_kubeconfig(page, name: str) -> Path:
    page.open(BASE)
    page.click("Download Kubeconfig")
    return Path(shutil.copy(page.download("Download", f"{CLUSTER}.kubeconfig"), page.downloads / name))


@contextmanager
def running(*command):
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def laptop(test: Scenario, page):
    """stock kubectl and helm work through the hub, with WebSocket and with SPDY, and the audit log has the exec"""
    file = download_kubeconfig(page, "laptop.kubeconfig")
    page.inspect("kubeconfig")
    assert f":{test.lab.hub.port}/sites/" in file.read_text() and network.VIRTUAL_IP not in file.read_text()
    kubectl = [programs.kubernetes() / "kubectl", "--kubeconfig", file]
    assert run_program(*kubectl, "get", "nodes").count(" Ready ") == 3
    for websockets in ["true", "false"]:
        env = [
            "env",
            f"KUBECTL_REMOTE_COMMAND_WEBSOCKETS={websockets}",
            f"KUBECTL_PORT_FORWARD_WEBSOCKETS={websockets}",
        ]
        size = run_program(*env, *kubectl, "exec", "-i", "-n", "web", "deploy/web", "--", "wc", "-c", input="x" * 3**14)
        assert int(size) == 3**14, size
        with running(*env, *kubectl, "port-forward", "-n", "web", "service/web", ":80") as process:
            address = process.stdout.readline().split()[2]
            assert "Hello from the edge" in run_program("curl", "--silent", "--max-time", "20", address)
    helm = [programs.helm() / "helm", "--kubeconfig", file]
    run_program(*helm, "install", "trial", test.lab.directory / "till", "-n", "trial", "--create-namespace", "--wait")
    with running(*kubectl, "logs", "--follow", "--tail=0", "-n", "trial", "deploy/till") as process:
        assert len({process.stdout.readline() for _ in range(3)} - {""}) == 3
    run_program(*helm, "uninstall", "trial", "-n", "trial", "--wait")
    assert run_program(*kubectl, "get", "--raw", "/readyz") == "ok"
    for path in ["", f"/sites/v1alpha1/clusters/default/{CLUSTER}/../../../../.."]:
        hub = subprocess.run([*kubectl, "get", "--raw", f"{path}/apis/corbel.dev/v1alpha1/users"], capture_output=True)
        assert hub.returncode and not hub.stdout, hub
    page.open("/audit")
    page.see("/exec")


def viewer(test: Scenario, page):
    """a viewer's kubeconfig only reads, and an open watch ends when the user is disabled"""
    from ...browser.fleet import PASSWORD

    page.open("/settings")
    page.click("Users", "Create user")
    page.submit({"User name": "vera", "New password": PASSWORD, "Repeat the password": PASSWORD}, "Create user")
    page.click("Grant role")
    page.submit({"Project": "default", "view": True}, "Grant role")
    page.sign_in("vera")
    kubectl = [programs.kubernetes() / "kubectl", "--kubeconfig", download_kubeconfig(page, "vera.kubeconfig")]
    for words in [["get", "secrets"], ["exec", "-n", "web", "deploy/web", "--", "true"], ["delete", "ns", "trial"]]:
        refusal = subprocess.run([*kubectl, *words], capture_output=True, text=True)
        assert refusal.returncode and "orbidden" in refusal.stderr, refusal
    page.sign_in("admin")
    with running(*kubectl, "get", "nodes", "--watch") as process:
        assert "NAME" in process.stdout.readline()
        page.open("/settings/users/vera/edit")
        page.submit({"Disabled": True}, "Save")
        process.wait(SOON)
    assert subprocess.run([*kubectl, "get", "nodes"], capture_output=True).returncode


def maintenance(test: Scenario, page):
    """maintenance drains a host, and its end brings the host back"""
    page.open("/hosts/default/host-3")
    page.click("Start maintenance", "Start maintenance of host-3")
    page.see("The host is drained", seconds=SOON)
    page.click("End maintenance", "End maintenance of host-3")
    expect_healthy(page)


def shutdown(test: Scenario, page):
    """a site that is shut down still shows its workloads, to a user who has not seen them, and starts again"""
    hosts = test.lab.hosts.values()
    page.open(BASE)
    page.click("Shut Down")
    page.submit({"All hosts are off within": "2 minutes", f"Type {CLUSTER} to confirm": CLUSTER}, "Shut down the site")
    test.expect("all hosts switch themselves off", lambda: (not any(host.has_power for host in hosts), ""))
    page.wait("the site is shut down", lambda: page.status == "Shut down", SOON)
    page.open(f"{BASE}/workloads/layers/monitoring")
    page.see("prometheus", within="Workloads of the layers")
    page.inspect("layer-unreachable")
    for host in hosts:
        host.power_on()
    expect_healthy(page, seconds=PROVISIONING)


def yaml(test: Scenario, page):
    """the YAML of the cluster changes its virtual IP and a pool's kubelet, through the same plan"""
    edit_yaml(page, lambda text: text + "  pausd: true\n")
    page.see("did you mean paused?")
    values = json.dumps({"cluster": {"config": {"kubeletConfiguration": {"maxPods": 50}}}})
    role = "    role: control-plane\n"
    pool = role + f"    layers: [{{name: k8s, values: '{values}'}}]\n"
    edit_yaml(page, lambda text: text.replace(network.VIRTUAL_IP, ENDPOINT).replace(role, pool))
    page.inspect("yaml-plan")
    page.click("Save")
    approve(page, "API endpoint; Values of a pool")
    expect_completed(page)
    assert {node["status"]["capacity"]["pods"] for node in test.lab.nodes()} == {"50"}


def delete(test: Scenario, page):
    """the cluster is deleted, and one of its hosts starts another"""
    page.open(BASE)
    page.click("Delete")
    page.submit({f"Type {CLUSTER} to confirm": CLUSTER}, "Delete the cluster")
    page.click("Hosts")
    for host in test.lab.hosts:
        page.see("Free", within=host, seconds=PROVISIONING)
    page.wait("the cluster is gone", lambda: page.open(BASE) or page.http_status == 404, SOON)
    page.open("/clusters/new?project=default")
    page.see("small-shop")
    create(page, CLUSTER, ["host-1"])
    page.see("Controllers run at the site", seconds=PROVISIONING)


STEPS = [
    provision,
    own_chart,
    bad_change,
    undo,
    upgrade,
    restore_text,
    look_around,
    settings,
    laptop,
    viewer,
    maintenance,
    shutdown,
    yaml,
    delete,
]
