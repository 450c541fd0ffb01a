"""A host that boots with a damaged Kubernetes image and damaged site properties repairs both by itself."""

import checks
from lab.lab import control_plane
from scenario import Scenario

IS_SMALL = True
SERVER = "192.0.2.53"


def run(test: Scenario):
    [host] = test.start_hosts(1)
    test.create_cluster([control_plane([host])], site={"nameservers": [SERVER]})
    host.cut_power()
    [image] = host.path("/var/lib/corbel/kubernetes").iterdir()
    # The lab's hosts may share the file's content, so it is replaced instead of overwritten.
    for file in [image, host.path("/var/lib/corbel/site-properties.json")]:
        file.unlink()
        file.write_bytes(bytes(4096))
    host.power_on()
    checks.expect_rejoined(test, [host])
    test.check("the host has its image again", image.stat().st_size > 4096)
    servers = host.run("resolvectl", "dns")
    test.check("it has kept its DNS server", SERVER in servers, servers)
    test.expect_green()
    checks.expect_web(test, [host])
