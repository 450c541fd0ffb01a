"""Under a hub on its own hosts, a cluster grows to three, is restored from a snapshot, and replaces a host."""

from corbel_dev.lab import network
from corbel_dev.lab.host import Host
from corbel_dev.lab.lab import CLUSTER, control_plane, resource

from .. import checks, etcd, recovery
from ..scenario import PROVISIONING, Scenario
from ..technician import FIRST_SYSTEM, Technician, create_bundles
from .local_ui import browser

ON_REQUEST = EMPTY_HUB = True
SYSTEMS = [FIRST_SYSTEM]


def run(test: Scenario):
    bundle, _ = create_bundles(test, SYSTEMS)
    with browser(test) as page:
        user = Technician(test, page)
        first = user.install()
        user.start_hub(first)
        user.import_bundle(bundle)
        user.define()
        user.create([first], {"Virtual IP": network.VIRTUAL_IP})
        # A restore takes the virtual IP down.
        user.connect(at_virtual_ip=False)

        hosts = _, second, third = [first, link(user, first), link(user, first)]
        set_control_plane(user, hosts)
        restore(user, hosts)

        set_control_plane(user, [first, second, link(user, second)])
        checks.expect_free(test, [third])
        checks.expect_reset(test, third)
        test.expect(f"{third.name} has neither the hub's keys nor its data", lambda: has_left(third))


def link(user: Technician, issuer: Host) -> Host:
    page, host = user.page, user.install()
    user.visit(issuer)
    page.click("Linked hosts", "Get a link code")
    [code] = page.texts(".code-block code")
    user.visit(host)
    page.click("Link this host")
    page.submit({"Link code": code}, "Link")
    page.see("The host is linked")
    return host


def set_control_plane(user: Technician, hosts: list[Host]):
    user.test.say(f"the control plane becomes {', '.join(checks.names(hosts))}")
    spec = user.lab.cluster()["spec"] | {"pools": [control_plane(hosts)]}
    user.lab.hub.apply(resource("EdgeCluster", CLUSTER, spec))
    expect_running(user, hosts)


def expect_running(user: Technician, hosts: list[Host]):
    user.test.expect_green(checks.names(hosts), PROVISIONING)
    etcd.expect_members(user.test, hosts)
    user.expect_hubs(hosts)


def restore(user: Technician, hosts: list[Host]):
    def stores() -> list[str]:
        return [host.run("systemctl", "show", "--property=InvocationID", "corbel-hub-store") for host in hosts]

    test, before = user.test, stores()
    uid = recovery.create_application(test)
    snapshot = recovery.take_snapshot(test)
    test.lab.site.kubectl("-n", recovery.NAMESPACE, "delete", "configmap", "prices")
    recovery.expect_completed(test, recovery.start(test, snapshot), uid)
    expect_running(user, hosts)
    test.check("no member of the hub's etcd has restarted or left", stores() == before)


def has_left(host: Host):
    kept = [
        path for path in ["hub/pki", "hub/registry", "store"] if host.path(f"/var/lib/corbel/local/{path}").exists()
    ]
    return not kept, kept or ""
