"""Files that a storage product writes to its hosts."""

from corbel_dev.lab.host import Host

from .scenario import Scenario

WRITTEN = ["/etc/pwx/.private.json", "/etc/systemd/system/storage.service"]
NAMES = ["/etc/iscsi/initiatorname.iscsi", "/etc/nvme/hostnqn"]


class StorageFiles:
    """Writes the files, and remembers them together with the names that each host has given itself."""

    def __init__(self, hosts: list[Host], *more: str):
        self._paths = [*WRITTEN, *more, *NAMES]
        for host in hosts:
            for path in [*WRITTEN, *more]:
                host.run("install", "-D", "--mode=644", "/dev/stdin", path, input=f"# {path} of {host.name}\n")
        self._contents = {host: host.run("cat", *self._paths) for host in hosts}

    def check(self, test: Scenario):
        found = {host: host.run("cat", *self._paths) for host in self._contents}
        lines = "".join(found.values()).splitlines()
        is_kept = found == self._contents and len(set(lines)) == len(lines)
        test.check(
            "each host has kept its storage files, and its own iSCSI and NVMe names", is_kept, "" if is_kept else found
        )
