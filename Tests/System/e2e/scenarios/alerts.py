"""Each health check raises an alert and resolves it, at a webhook, a mail server and Alertmanager."""

import json

from corbel_dev.lab.containers import NGINX_IMAGE
from corbel_dev.lab.receivers import Receivers

from .. import checks
from ..alerts import set_health
from ..scenario import Scenario

USAGE = ["cpu", "memory", "disk"]


def run(test: Scenario):
    hub = test.lab.hub
    hub.kill()
    hub.options = ["--allow-network", "127.0.0.0/8"]
    hub.start()
    with Receivers(test.lab.directory / "receivers") as receivers:
        hub.api.kubectl("apply", "-f", "-", input="\n".join(map(json.dumps, receivers.objects())))
        hosts = test.provision(3)
        check_workloads(test, receivers)
        check_lost_host(test, receivers, hosts)

        test.propose(test.lab.change("1.0.1", web={"values": "replicas: 2"}))
        expect_delivered(test, receivers, "UpdatePendingApproval", "Event", "awaits approval")
        ids = [post["id"] for post in receivers.posts]
        test.check("the webhook has accepted no notification twice", len(ids) == len(set(ids)), ids)


def check_workloads(test: Scenario, receivers: Receivers):
    site, nodes = test.lab.site, list(test.lab.hosts)
    test.say("a pod keeps crashing, the web layer cannot be scheduled, and the thresholds of usage are low")
    site.kubectl("run", "crasher", "--image", NGINX_IMAGE, "--command", "--", "sh", "-c", "exit 1")
    site.kubectl("wait", "pod/crasher", "--for=condition=PodScheduled")
    site.kubectl("cordon", *nodes)
    site.kubectl("delete", "pods", "--all", "--namespace", "web", "--wait=false")
    set_health(test, alertAfter="5s", resolveAfter="15s", diskCritical=100, **dict.fromkeys(USAGE, 10))
    causes = {"PodStatus": "crasher", "ProfileDrift": "layer web", "ResourceUsage": "% of its"}
    for alert, cause in causes.items():
        expect_delivered(test, receivers, alert, "Firing", cause)
    shown = test.lab.hub.corbel("alert", "list")
    test.check("`corbel alert list` lists them", all(alert in shown for alert in causes), shown)

    test.say("all is repaired while the webhook fails, and the hub is killed before it can retry")
    receivers.webhook_status = 503
    site.kubectl("delete", "pod", "crasher", "--wait=false")
    site.kubectl("uncordon", *nodes)
    set_health(test, **dict.fromkeys(USAGE, 100))

    def failing():
        listed = test.lab.hub.corbel("receiver", "list")
        return "responded with 503" in listed, listed

    test.expect("`corbel receiver list` says why deliveries fail", failing)
    test.lab.hub.kill()
    receivers.webhook_status = 200
    test.lab.hub.start()
    for alert in causes:
        expect_delivered(test, receivers, alert, "Resolved")


def check_lost_host(test: Scenario, receivers: Receivers, hosts):
    holders = checks.virtual_ip_holders(hosts)
    lost = [host for host in hosts if host not in holders][-1]
    test.say(f"{lost.name} loses power")
    lost.cut_power()
    for alert in ["NodeHeartbeat", "Datastore"]:
        expect_delivered(test, receivers, alert, "Firing", lost.name)
    lost.power_on()
    for alert in ["NodeHeartbeat", "Datastore"]:
        expect_delivered(test, receivers, alert, "Resolved")


def expect_delivered(test: Scenario, receivers: Receivers, name: str, state: str, cause: str = ""):
    """Expects that all three receivers know the state of an alert or an event, and that the hub names its cause."""

    def delivered():
        posts = [post for post in receivers.posts if post["name"] == name]
        if not posts or posts[-1]["state"] != state:
            return False, f"webhook: {[post['state'] for post in posts]}; hub: {test.lab.hub.corbel('alert', 'list')}"
        last = posts[-1]
        # The cause may have changed since the notification.
        if cause not in last["message"] + test.lab.hub.corbel("alert", "list"):
            return False, f"the cause is not '{cause}': {last['message']}"
        if not any(last["id"] in mail["Message-ID"] for mail in receivers.mails()):
            return False, f"no mail: {test.lab.hub.corbel('receiver', 'list')}"
        active = receivers.active_alerts()
        if (f"Corbel{name}" in active) == (state == "Resolved"):
            return False, f"Alertmanager has {list(active)}: {test.lab.hub.corbel('receiver', 'list')}"
        return True, last["message"]

    test.expect(f"all receivers have {name} as {state}", delivered, 360)
