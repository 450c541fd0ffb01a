"""Under traffic, the leader of three control-plane hosts hangs. Its successor fences it, and it returns."""

import json

from corbel_dev.lab import network
from corbel_dev.lab.api import field
from corbel_dev.lab.bmc import Controllers
from corbel_dev.lab.lab import CLUSTER, SITE_API

from .. import checks, etcd
from ..scenario import Scenario
from .fencing import attach, is_back

ON_REQUEST = True


def run(test: Scenario):
    lab = test.lab
    hosts = test.provision()
    checks.expect_spread(test)
    switched = []

    def switch(name: str, system: dict):
        host = lab.hosts[name]
        if host.has_power != (system["power_state"] == "On"):
            switched.append(name)
            host.cut_power() if host.has_power else host.power_on()

    with Controllers(lab.directory / "bmc", checks.names(hosts), switch, address=network.HUB_ADDRESS) as bmcs:
        attach(test, bmcs, hosts)
        patch = json.dumps({"spec": {"fencing": {"enabled": True, "afterSeconds": 10}}})
        lab.hub.api.kubectl("patch", "edgecluster", CLUSTER, "--type=merge", "--patch", patch)
        path = f"{SITE_API}/edgeclusters/{CLUSTER}"
        test.expect("the site has the policy", lambda: (field(lab.site.get(path), "spec", "fencing", "enabled"), ""))
        with checks.losing_leader(test, hosts) as leader:
            network.pull_cable(leader.name)
            test.expect(f"{leader.name} is switched off and on", lambda: (switched == [leader.name] * 2, switched))
            test.expect("it returns, and loses the taint", lambda: is_back(test, leader))
    etcd.expect_members(test, hosts)
    test.expect_green()
