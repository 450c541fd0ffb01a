"""The hub replaces its CA and its revision key. It waits for a host that is off, which follows when it returns."""

import json

from corbel_dev.lab.api import API, field
from corbel_dev.lab.lab import control_plane

from .. import checks
from ..scenario import Scenario

IS_SMALL = True


def run(test: Scenario):
    member, absent = test.start_hosts(2)
    hub = test.lab.hub
    test.create_cluster([control_plane([member])])
    old_ca = hub.ca.read_text()
    absent.cut_power()

    def awaited() -> tuple[bool, object]:
        result = hub.attempt("hub", "rotate-keys", "-o", "json")
        names = json.loads(result.stdout).get("awaited") if result.returncode == 0 else result.stderr
        return names == [f"default/{absent.name}"], names

    hub.corbel("hub", "rotate-keys", "--start")
    test.expect("the rotation waits only for the host that is off", awaited)
    finish = ["hub", "rotate-keys", "--finish"]
    checks.check_refused(test, "it does not finish without that host", hub.attempt(*finish), absent.name)
    finish += ["--abandon", f"default/{absent.name}"]
    checks.check_refused(test, "nor without a backup", hub.attempt(*finish), "no backup has the new keys")
    hub.corbel("backup", "create", "--data-dir", hub.data, "--to", test.lab.directory / "hub.tar.age")
    hub.corbel(*finish)
    test.expect("the hub has another CA", lambda: (hub.ca.read_text() != old_ca, ""))
    test.expect("the administrator reaches it", lambda: (hub.attempt("hub", "status").returncode == 0, ""))
    hub.api = API(hub.kubeconfig)

    test.say("the site accepts a revision that the new key has signed")
    test.roll_out(test.propose(test.lab.change("1.0.1", web={"values": "replicas: 2"})))
    absent.power_on()
    for host in [member, absent]:

        def has_followed():
            return host.run("cat", "/var/lib/corbel/hub-ca.pem") == hub.ca.read_text(), ""

        test.expect(f"{host.name} trusts only the new CA", has_followed)

    def reported(host):
        return field(checks.edge_host(test, host), "status", "inventory", "hubCAs")

    test.expect(f"{absent.name} reports to the hub again", lambda: (reported(absent) == reported(member), ""))
    test.expect_green([member.name])
