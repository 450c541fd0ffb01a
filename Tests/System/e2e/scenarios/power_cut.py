"""All hosts of the site and the hub lose power at once. The site comes back by itself, with its data."""

import time
from concurrent.futures import ThreadPoolExecutor

from corbel_dev.lab.host import Host

from .. import checks, etcd
from ..scenario import Scenario
from .provision import check_cluster

UNSYNCED = "/var/lib/corbel/unsynced"


def run(test: Scenario):
    lab = test.lab
    hosts = test.provision()
    lab.site.kubectl("create", "configmap", "receipt", "--from-literal", "total=42")
    lab.hub.kill()
    with ThreadPoolExecutor(len(hosts)) as executor:
        list(executor.map(write_and_cut_power, hosts))

    test.say("power is back at the site, but not at the hub")
    start = time.monotonic()
    for host in hosts:
        host.power_on()
    test.expect("the API responds at its virtual IP", lambda: (bool(lab.nodes()), f"{time.monotonic() - start:.0f} s"))
    checks.expect_rejoined(test, hosts)
    lost = [host for host in hosts if not host.path(UNSYNCED).exists() or not host.path(UNSYNCED).read_text()]
    test.check("the hosts have lost what they had not synced", lost == hosts, lost)
    data = lab.site.get("/api/v1/namespaces/default/configmaps/receipt")["data"]
    test.check("the last write that the API had acknowledged is still there", data == {"total": "42"}, data)
    etcd.expect_members(test, hosts)
    checks.expect_web(test, hosts)

    test.say("the hub is back")
    lab.hub.start()
    # The hub still has the status from before the power cut, so only a new request shows that the link works.
    lab.connect()
    test.expect_green()
    boots = {host: checks.slots(host) for host in hosts}
    test.check("each host has booted once, from the same slot", set(boots.values()) == {"AA"}, boots)
    check_cluster(test, hosts)


def write_and_cut_power(host: Host):
    host.path(UNSYNCED).write_text("only in the page cache")
    host.cut_power()
