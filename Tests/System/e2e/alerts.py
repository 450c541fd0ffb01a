"""The alerts of the lab's cluster, as the hub records them."""

import json

from corbel_dev.lab.api import field
from corbel_dev.lab.lab import CLUSTER

from .scenario import Scenario


def set_health(test: Scenario, **fields):
    patch = json.dumps({"spec": {"health": fields}})
    test.lab.hub.api.kubectl("patch", "edgecluster", CLUSTER, "--type", "merge", "-p", patch)


def make_prompt(test: Scenario):
    """Lets alerts fire and resolve within seconds, except those about the load of the lab's machine."""
    set_health(test, alertAfter="5s", resolveAfter="1s", cpu=100, memory=100, disk=100, diskCritical=100)


def firing(test: Scenario) -> set[str]:
    logs = test.lab.hub.api.items("/apis/corbel.dev/v1alpha1/namespaces/default/alertlogs")
    return {alert["name"] for log in logs for alert in field(log, "status", "alerts") or [] if "notification" in alert}
