"""An engineer gets from each alert to its cause in the console, and fixes a pod, an image, a disk and a kubelet.

The screenshots are in .build/screenshots/on-call."""

import json
import re
import time
from datetime import datetime

from corbel_dev.lab import network, programs
from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER
from corbel_dev.lab.shell import LabError

from .. import checks
from ..scenario import SOON, Scenario
from .local_ui import browser

ON_REQUEST = True
BASE = f"/clusters/default/{CLUSTER}"
HOSTILE = "<img src=x data-hostile onerror=alert(1)>"
#: It crashes for as long as its volume has a lock file, which a new pod does not have.
TILL = f"""
    echo started; until [ -e /data/lock ]; do sleep 1; done
    echo '{HOSTILE} a stale lock blocks the database'; exit 3"""
#: Posts to a path that pages use for streams, and returns the status.
POST = "return fetch('/session/streams/sites/v1alpha1/' + arguments[0], {method: 'POST'}).then(done => done.status)"
ID = "id=0123456789abcdef"


def run(test: Scenario):
    hub = test.lab.hub
    hub.kill()
    hub.options = ["--services-domain", "services.localhost"]
    hub.start()
    control, worker = test.start_hosts(2)
    # Each host of the lab reports the load of the whole machine.
    health = {"alertAfter": "0s", "resolveAfter": "5s", "cpu": 100, "memory": 100, "diskCritical": 100}
    test.create_cluster(checks.pools(control, [worker]), health=health)
    with browser(test) as page:
        page.url = f"https://127.0.0.1:{hub.port}"
        page.open("/setup")
        page.set_up(hub.log.read_text())
        play(test, page, worker)


def play(test: Scenario, page, worker: Host):
    steps = [
        workloads,
        crashing_pod,
        missing_image,
        full_disk,
        stopped_kubelet,
        shells,
        web_service,
        inventory,
        kubernetes_down,
        outage,
        other_users,
    ]
    for step in steps:
        step(test, page, worker)
        test.check(step.__doc__, True)


def show_cause(page, alert: str, message: str):
    page.open("/alerts")
    page.wait(f"{alert} fires", lambda: alert in page.text() and message in page.text(), SOON)
    row = "[...document.querySelectorAll('tr')].find(row => row.cells[1].innerText.startsWith(arguments[0]))"
    with page.next_page():
        page.script(f"{row}.cells[1].querySelector('a').click()", alert)


def expect_resolved(page, alert: str):
    page.open("/alerts")
    page.wait(f"{alert} is resolved", lambda: alert not in page.text(), SOON)


def terminal(page) -> str:
    return " ".join(page.texts(".xterm-rows > div"))


def type_line(page, line: str, expected: str):
    page.keys(line + "\n")
    page.wait(f"the terminal shows {expected}", lambda: expected in terminal(page))


def open_shell(page):
    page.press("Open shell")
    page.wait("there is a prompt", lambda: "#" in terminal(page))


def workloads(test: Scenario, page, worker: Host):
    """a layer is a tree down to its pods, and a pod's log can be followed and filtered"""
    page.open(BASE)
    page.click("Workloads")
    page.see("kube-system", within="Namespaces")
    page.inspect("workloads")
    page.open(f"{BASE}/workloads/virtual-machines")
    page.see("KubeVirt is not installed")
    page.open(f"{BASE}/workloads")
    test.lab.site.kubectl("delete", "poddisruptionbudget/web", "-n", "web")
    page.click("web", within="Layers")
    page.see("Drift was corrected", within="Other objects", seconds=SOON)
    page.see("3 of 3 ready", within="Workloads", seconds=SOON)
    page.wait("there are three pods", lambda: len(page.texts(".depth-2")) == 3)
    page.inspect("layer")
    pod = page.texts(".depth-2 a")[0]
    page.click(pod, "Log")
    page.see("Following")
    for path in ["first", "second"]:
        test.lab.site.kubectl("exec", "-n", "web", pod, "--", "sh", "-c", f"wget -q 127.0.0.1/{path} || true")
        page.see(f"GET /{path}")
    page.fill({"Filter lines": "second"})
    page.wait("only matching lines are shown", lambda: "/first" not in page.text() and "/second" in page.text())
    page.inspect("pod-log")


def crashing_pod(test: Scenario, page, worker: Host):
    """one click leads from the alert of a crashing pod to its exit code and last lines, and a restart fixes it"""
    test.lab.site.kubectl("apply", "-f", "-", input=json.dumps(deployment("till", NGINX_IMAGE)))
    page.open(f"{BASE}/workloads/namespaces/default")
    page.see("1 of 1 ready", within="Workloads", seconds=SOON)
    page.click(page.texts(".depth-2 a")[0], "Shell")
    open_shell(page)
    type_line(page, "echo in-$((6 * 7)) $(stty size)", "in-42")
    page.inspect("pod-shell")
    page.keys("touch /data/lock\n")
    page.see("The shell has ended")

    show_cause(page, "PodStatus", "keeps crashing")
    page.see("exited with code 3", within="Containers")
    page.see(f"{HOSTILE} a stale lock")
    page.inspect("pod-crashing")
    page.click("Log")
    page.see(f"{HOSTILE} a stale lock")
    assert not page.texts("[data-hostile]")
    bundle = test.lab.directory / "support.tar"
    test.lab.hub.corbel("cluster", "support-bundle", CLUSTER, "--out", bundle)
    assert b"a stale lock blocks" in bundle.read_bytes()
    page.click("Back to the pod", "till", "Restart", "Restart")
    expect_resolved(page, "PodStatus")


def deployment(name: str, image: str) -> dict:
    container = {
        "name": name,
        "image": image,
        "command": ["sh", "-c", TILL],
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    }
    pod = {"containers": [container], "volumes": [{"name": "data", "emptyDir": {}}], "terminationGracePeriodSeconds": 1}
    labels = {"app": name}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": name, "namespace": "default"},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}},
    }


def missing_image(test: Scenario, page, worker: Host):
    """one click leads from the alert of a missing image to the pod, and a revert of its update fixes it"""
    manifest = {"name": "scale", "content": json.dumps(deployment("scale", "corbel.dev/lab/scale:1.0.1"))}
    test.approve(test.propose(test.lab.change("1.0.1", web={"manifests": [manifest]})), "--skip-rehearsal")
    show_cause(page, "PodStatus", "cannot be pulled")
    page.see("corbel.dev/lab/scale:1.0.1 cannot be pulled")
    page.inspect("pod-missing-image")
    page.click("Show the update", "Revert", "Revert update")
    expect_resolved(page, "PodStatus")


def full_disk(test: Scenario, page, worker: Host):
    """one click leads from the alert of a full disk to the file that fills it, and a shell removes that"""
    size, free = map(int, worker.run("df", "--output=size,avail", "-B1", "/var/lib/corbel").split()[2:])
    # Above the threshold of health, and below that at which the kubelet evicts pods.
    worker.run("fallocate", "--length", free - size * 18 // 100, "/var/log/camera.dump")
    show_cause(page, "ResourceUsage", "of its disk")
    page.see("/var/log/camera.dump", within="Disk")
    page.inspect("host-disk")
    page.click("Open a shell")
    page.see("Shells are off")
    assert page.script(POST, f"hosts/default/{worker.name}/shell?{ID}") == 403
    page.click(f"Turn shells on for {CLUSTER}")
    open_shell(page)
    type_line(page, "rm -v /var/log/camera.dump", "removed")
    page.inspect("host-shell")
    page.keys("exit\n")
    page.see("The shell has ended")
    page.click("Shell")
    name = page.script("return document.querySelector('a[href$=\".cast\"]').href.split('/').pop()")
    events = page.download("Download", f"{worker.name}-{name}").read_text().splitlines()[1:]
    assert "removed '/var/log/camera.dump'" in "".join(json.loads(event)[2] for event in events), events
    expect_resolved(page, "ResourceUsage")


def stopped_kubelet(test: Scenario, page, worker: Host):
    """one click leads from the alert of an unreachable node to its stopped kubelet, which the next click starts"""
    worker.run("systemctl", "stop", "kubelet")
    show_cause(page, "NodeHeartbeat", worker.name)
    page.see("stopped", within="kubelet")
    page.inspect("host-services")
    page.click("Log", within="kubelet")
    page.see("Stopped kubelet.service")
    page.fill({"Filter lines": "stopped kubelet"})
    page.wait("only that line is shown", lambda: len(page.texts(".stream pre > div")) in range(1, 4))
    page.inspect("host-journal")
    page.click("Services and disk")
    page.click("Start", within="kubelet")
    page.see("active", within="kubelet")
    page.click("Logs")
    page.see("Following")
    worker.run("systemd-cat", input=f"{HOSTILE} token=abcdef.0123456789abcdef\n")
    page.see(HOSTILE)
    assert "0123456789abcdef" not in page.text() and not page.texts("[data-hostile]")
    expect_resolved(page, "NodeHeartbeat")


def shells(test: Scenario, page, worker: Host):
    """the command line has the shell and the journal, and a shell ends when the site or the cluster forbids it"""
    hub = test.lab.hub
    assert f"on-{worker.name}" in hub.corbel("host", "shell", worker.name, input="echo on-$(cat /etc/hostname)")
    lines = hub.corbel("host", "journal", worker.name, "--unit", "corbel-agent", "--since", "30m", "--grep", "a shell")
    assert "a user has opened a shell" in lines, lines
    checks.check_refused(
        test,
        "the journal of a boot that never was",
        hub.attempt("host", "journal", worker.name, "--boot", "-9"),
        "journalctl",
    )
    page.open(f"/hosts/default/{worker.name}/shell")
    open_shell(page)
    worker.run("touch", "/var/lib/corbel/shell-forbidden")
    page.wait("the site ends the shell", lambda: "at the site has forbidden" in terminal(page))
    worker.run("rm", "/var/lib/corbel/shell-forbidden")
    open_shell(page)
    hub.api.kubectl("patch", "edgecluster", CLUSTER, "--type=merge", "-p", '{"spec": {"hostShell": null}}')
    page.wait("the hub ends the shell", lambda: "shells are off" in terminal(page))
    hub.api.kubectl("patch", "edgecluster", CLUSTER, "--type=merge", "-p", '{"spec": {"hostShell": {"enabled": true}}}')

    kubectl = programs.kubernetes(programs.KUBERNETES) / "kubectl"
    for certificate in ["a new", "the same"]:
        start = time.monotonic()
        result = hub.attempt("connect", CLUSTER, "--", kubectl, "get", "--raw", "/version")
        is_new = "to issue a certificate" in result.stderr
        test.check(
            f"`corbel connect` uses {certificate} certificate",
            "gitVersion" in result.stdout and is_new == (certificate == "a new"),
            f"{time.monotonic() - start:.1f} s",
        )


def web_service(test: Scenario, page, worker: Host):
    """a site's web service opens at an origin of its own, for this browser only"""
    page.open(f"{BASE}/workloads/services")
    page.see("prometheus")
    page.inspect("services")
    links = page.script("return [...document.querySelectorAll('a[target]')].map(link => link.href)")
    page.driver.get(next(link for link in links if "/services/web/" in link))
    page.see("Hello from the edge")
    origin = page.script("return location.origin")
    assert re.fullmatch(r"https://svc-\w{24}\.services\.localhost:\d+", origin), origin
    get = "return fetch(arguments[0]).then(done => done.text())"
    assert "nginx" in page.script(get, "/apis/corbel.dev/v1alpha1/edgeclusters")
    assert "must not contain" in page.script(get, "/..%2f..%2f..%2fsecrets")
    page.driver.delete_all_cookies()
    page.driver.get(origin)
    page.see("open the service again")


def inventory(test: Scenario, page, worker: Host):
    """the fleet can be searched for a package, a container image and hardware"""
    version = worker.run("dpkg-query", "--show", "--showformat=${Version}", "openssl")
    page.open("/inventory")
    for text, source in [
        (f"openssl {version}", "OS image system:1.0.0"),
        ("nginx:1.22", "layer web"),
        ("coredns", "Kubernetes image"),
    ]:
        page.fill({"Search software and hardware": text})
        page.see(f"{source} {CLUSTER}", within="Software")
    page.inspect("inventory")
    assert CLUSTER in test.lab.hub.corbel("inventory", "openssl")
    page.open(f"/hosts/default/{worker.name}/hardware")
    page.inspect("host-hardware")


def kubernetes_down(test: Scenario, page, worker: Host):
    """a host's shell opens while the API server is down, and brings it back"""
    control = next(iter(test.lab.hosts.values()))
    control.run("sh", "-c", "systemctl stop kubelet && kill -KILL $(pidof kube-apiserver)")
    page.open(f"/hosts/default/{control.name}/shell")
    open_shell(page)
    type_line(page, "echo servers-$(pidof kube-apiserver | wc -w)", "servers-0")
    type_line(page, "systemctl start kubelet && echo started-$((6 * 7))", "started-42")
    test.expect("the API server is ready", lambda: (test.lab.site.kubectl("get", "--raw", "/readyz") == "ok", ""))


def outage(test: Scenario, page, worker: Host):
    """an unreachable site shows its last known state, and what it has recorded meanwhile reaches the timeline"""
    page.open(f"{BASE}/workloads/layers/web")
    for host in test.lab.hosts.values():
        network.set_uplink(host.address, is_up=False)
    test.lab.site.kubectl("run", "offline", "--image", NGINX_IMAGE, "--command", "--", "false")
    page.see("This is what you saw", seconds=SOON)
    page.see("ready", within="Workloads")
    page.inspect("layer-unreachable")
    control = next(iter(test.lab.hosts.values()))

    def recorded():
        history = control.run("cat", "/var/lib/corbel/history.json")
        start = datetime.fromisoformat(json.loads(history).get("outageStart", "9999-01-01T00:00:00Z"))
        return "default/offline" in history and time.time() - start.timestamp() > 60, ""

    test.expect("the site records the crashing pod, and an outage of more than a minute", recorded, 2 * SOON)
    # A shutdown ends the pod for good, so it has to come after the crashes.
    worker.run("systemctl", "reboot")
    test.expect(
        "the worker records its reboot",
        lambda: (len(worker.boots) > 1 and "Reboot" in worker.run("cat", "/var/lib/corbel/history.json"), ""),
    )
    test.lab.site.kubectl("delete", "pod", "offline", "--wait=false")
    for host in test.lab.hosts.values():
        network.set_uplink(host.address, is_up=True)
    page.open(f"{BASE}/history")
    page.see("Seen at the site: the container offline", within="Timeline", seconds=SOON)
    page.wait(
        "the graphs are drawn", lambda: page.script("return Object.keys(window.Chart?.instances ?? {}).length") == 3
    )
    page.inspect("history")
    timeline = test.lab.hub.corbel("cluster", "history", CLUSTER)
    for text in [
        "Lost its connection to the hub",
        "Booted the OS image",
        "PodStatus fired",
        "awaits approval",
        f"admin opened a shell on {worker.name}",
        "admin changed deployments/till",
        "admin approved the update",
    ]:
        assert text in timeline, f"{text} is not in\n{timeline}"


def other_users(test: Scenario, page, worker: Host):
    """a viewer gets no shell and no Secret, and another tenant gets nothing"""
    from ...browser.fleet import PASSWORD

    hub, pod = (
        test.lab.hub,
        test.lab.site.kubectl("get", "pods", "-n", "web", "-o", "jsonpath={.items[0].metadata.name}"),
    )
    hub.corbel("user", "create", "vera", input=f"{PASSWORD}\n")
    hub.corbel("role", "grant", "view", "--user", "vera")
    hub.corbel("tenant", "create", "acme")
    hub.corbel("user", "create", "mallory", "--tenant", "acme", input=f"{PASSWORD}\n")
    hub.corbel("role", "grant", "tenant-admin", "--user", "mallory", "--tenant-wide", "--tenant", "acme")
    closed = [f"hosts/default/{worker.name}/{service}" for service in ["shell", "journal", "diagnosis", "start"]]
    closed += [f"pods/default/{CLUSTER}/web/{pod}/exec", f"screens/default/{CLUSTER}/default/erp"]
    log = f"pods/default/{CLUSTER}/web/{pod}/log"

    page.sign_in("vera")
    page.open(f"{BASE}/workloads/namespaces/web/pods/{pod}")
    assert page.offers("Log") and not page.offers("Shell") and not page.offers("Restart"), page.text()
    assert [page.script(POST, f"{path}?{ID}") for path in [log, *closed]] == [200] + [403] * len(closed)
    for user, readable in [("vera", ["pods"]), ("acme:mallory", [])]:
        for kind in ["pods", "secrets"]:
            try:
                path = f"/sites/v1alpha1/clusters/default/{CLUSTER}/api/v1/{kind}"
                result = hub.api.kubectl("get", "--raw", path, "--as", user)
            except LabError as error:
                result = str(error)
            assert ('"items"' if kind in readable else "Forbidden") in result, f"{user} and {kind}: {result[:300]}"

    page.sign_in("mallory", tenant="acme")
    assert {page.script(POST, f"{path}?{ID}") for path in [log, *closed]} == {403}
    for path in [f"{BASE}/workloads", f"{BASE}/history", f"{BASE}/workloads/services/web/web:80"]:
        page.open(path)
        assert page.http_status in (403, 404), page.text()
