"""A TPM 2.0 for a virtual machine: swtpm."""

import socket
import subprocess
from pathlib import Path


class TPM:
    """Serves one run of QEMU, which needs `options`. The TPM's state is in `directory`."""

    def __init__(self, directory: Path, name: str):
        # The socket listens before QEMU starts.
        with socket.socket(socket.AF_UNIX) as server:
            server.bind(f"\0{name}")
            server.listen()
            command = ["setpriv", "--pdeathsig", "KILL", "swtpm", "socket", "--tpm2", "--tpmstate", f"dir={directory}"]
            command += ["--ctrl", f"type=unixio,fd={server.fileno()}"]
            self._process = subprocess.Popen(command, pass_fds=[server.fileno()])
        self.options = ["-chardev", f"socket,id=tpm,path={name},abstract=on", "-tpmdev", "emulator,id=tpm,chardev=tpm"]
        self.options += ["-device", "tpm-tis,tpmdev=tpm"]

    def close(self):
        self._process.terminate()
        self._process.wait()
