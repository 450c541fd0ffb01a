"""A cluster moves to a hub on its own hosts, takes a change there, and moves back. No container restarts."""

from corbel_dev.lab import systems
from corbel_dev.lab.api import API
from corbel_dev.lab.hub import Hub
from corbel_dev.lab.lab import PACKS

from .. import checks
from ..scenario import Scenario
from ..technician import FIRST_SYSTEM, HUB_PORT
from .move import containers, move

EMPTY_HUB = True
SYSTEMS = [FIRST_SYSTEM]


def run(test: Scenario):
    lab, central, system = test.lab, test.lab.hub, systems.system(**FIRST_SYSTEM)
    central.publish(system)
    central.publish(systems.kubernetes())
    central.corbel("apply", "-f", PACKS)
    control, worker = lab.add_host(system), lab.add_host(system)
    test.expect("the hosts register", lambda: (len(lab.registered_hosts()) == 2, ""))
    test.create_cluster(checks.pools(control, [worker]))

    def is_running(unit: str) -> bool:
        return control.run("systemctl", "show", "--property=ActiveState", "--value", unit).strip() == "active"

    local = Hub(lab.directory, HUB_PORT)
    local.kubeconfig = lab.directory / "local.kubeconfig"
    local.kubeconfig.write_text(control.run("corbel-agent", "start-hub"))
    local.api = API(local.kubeconfig)
    move_unnoticed(test, central, local)
    central.kill()
    test.expect(
        "the local hub runs over etcd", lambda: (is_running("corbel-hub-store") and is_running("corbel-hub"), "")
    )
    test.expect_green()
    test.roll_out(test.propose(lab.change("1.0.1", web={"values": "greeting: Managed locally"})))

    central.start()
    move_unnoticed(test, local, central)
    test.expect("the local hub stops", lambda: (not is_running("corbel-hub"), ""))


def move_unnoticed(test: Scenario, source: Hub, target: Hub):
    before = containers(test)
    move(test, source, target)
    test.expect_green()
    # Pods that an earlier update has replaced may end meanwhile.
    started = containers(test) - before
    test.check("no container has restarted", not started, started or "")
