import CloudConfig
import Daemon
import EffectsLinux
import Glibc
import HostInstaller
import Logging

/// The steps that make a machine a host, with the effects of Linux.
enum NewHostCommands {
    /// Shows messages on standard error, and prints what the machine is to do next: `reboot`, `poweroff` or `wait`.
    static func install(from medium: String) async {
        LogFormat.text.bootstrap()
        let installer = Installer(
            medium: medium, files: LinuxFiles(), devices: LinuxDevices(), commands: SubprocessRunner(),
            time: SystemClock(), random: SystemRandom(), logger: Logger(label: "corbel-agent")
        ) { StandardError.write($0 + "\n") }
        guard let ending = await installer.run() else { exit(1) }
        print(ending.rawValue)
    }

    static func firstBoot(in directory: String) -> FirstBoot {
        FirstBoot(
            directory: directory, files: LinuxFiles(), commands: SubprocessRunner(), time: SystemClock(),
            logger: Logger(label: "corbel-agent"))
    }
}
