"""A virtual machine with the recipe debian-12 joins as a worker and commits a new OS image. It needs QEMU."""

from corbel_dev.lab import systems
from corbel_dev.lab.lab import control_plane

from .. import emulated
from ..scenario import ROLLOUT, Scenario

REAL_PERIODS = True
# It needs an idle machine.
ON_REQUEST = True
SYSTEMS = [emulated.OLD, emulated.NEW]


def run(test: Scenario):
    lab, (old, new) = test.lab, (systems.system(**each) for each in SYSTEMS)
    lab.hub.publish(old)
    control = lab.add_host(old, settings=systems.lab_files())
    with emulated.machine(lab, old) as console:
        test.expect("both hosts register", lambda: (len(lab.registered_hosts()) == 2, lab.registered_hosts()), 600)
        workers = {"name": "workers", "role": "worker", "hosts": [emulated.NAME]}
        emulated.create_cluster(lab, old, [control_plane([control]), workers])
        test.expect_green([control.name, emulated.NAME], ROLLOUT)

        test.roll_out(test.propose(lab.system_change(new)), "--downtime")
        test.expect_green([control.name, emulated.NAME], ROLLOUT)
        emulated.check_upgraded(test, console, new)
