import Effects
import HostLinux
import TestSupport
import Testing

@Suite("Services and power through systemd")
struct SystemdTests {
    @Test("A service is started, stopped and restarted through its unit")
    func controlsUnits() async throws {
        let commands = RecordedCommands(.exited(0))
        let services = SystemdSupervisor(commands: commands)
        try await services.start("kubelet")
        try await services.stop("containerd.service")
        try await services.restart("getty@tty1")
        #expect(
            commands.lines == [
                "systemctl start -- kubelet.service", "systemctl stop -- containerd.service",
                "systemctl restart -- getty@tty1.service",
            ])
    }

    @Test(
        "The state of a service is that of its unit",
        arguments: [
            ("active", ServiceState.active), ("reloading", .active), ("inactive", .inactive),
            ("activating", .activating), ("deactivating", .deactivating), ("failed", .failed),
            ("inactive\nJob=", .inactive), ("inactive\nJob=71", .activating), ("active\nJob=71", .active),
        ])
    func mapsUnitStates(word: String, state: ServiceState) async throws {
        let commands = RecordedCommands(.exited(0), output: "LoadState=loaded\nActiveState=\(word)\n")
        #expect(try await SystemdSupervisor(commands: commands).state(of: "kubelet") == state)
    }

    @Test("An unknown unit is not found, and an unknown state is an error")
    func reportsUnknownUnitsAndStates() async throws {
        let absent = SystemdSupervisor(
            commands: RecordedCommands(.exited(0), output: "LoadState=not-found\nActiveState=inactive\n"))
        #expect(await effectError { try await absent.state(of: "kubelet") }?.code == .notFound)
        let odd = SystemdSupervisor(commands: RecordedCommands(.exited(0), output: "LoadState=loaded\n"))
        #expect(await effectError { try await odd.state(of: "kubelet") }?.code == .ioError)
        let unloaded = SystemdSupervisor(commands: RecordedCommands(.exited(5), errorOutput: "Unit not found.\n"))
        #expect(await effectError { try await unloaded.start("kubelet") }?.code == .notFound)
        let failing = SystemdSupervisor(commands: RecordedCommands(.exited(1), errorOutput: "one\ntwo\n"))
        let error = await effectError { try await failing.start("kubelet") }
        #expect(error == EffectError(.ioError, "cannot start kubelet.service: one; two"))
    }

    @Test("An invalid unit name runs no program", arguments: ["", "-h", "a b", "a/b", "a\n", "ü"])
    func rejectsInvalidUnitNames(name: String) async throws {
        let commands = RecordedCommands(.exited(0))
        #expect(await effectError { try await SystemdSupervisor(commands: commands).start(name) }?.code == .invalid)
        #expect(commands.lines.isEmpty)
    }

    @Test("The boot ID comes from the kernel, and systemd performs a reboot")
    func rebootsThroughSystemd() async throws {
        let commands = RecordedCommands(.exited(0))
        let files = MemoryFiles(["/proc/sys/kernel/random/boot_id": "1b9d6bcd-bbfd\n"])
        let power = SystemdPower(commands: commands, files: files)
        #expect(try await power.bootID() == "1b9d6bcd-bbfd")
        try await power.reboot()
        #expect(commands.lines == ["systemctl reboot"])
        try await SystemdPower(commands: RecordedCommands(.signalled(15)), files: files).reboot()
        let refused = SystemdPower(commands: RecordedCommands(.exited(1), errorOutput: "denied"), files: files)
        #expect(await effectError { try await refused.reboot() }?.code == .ioError)
    }

    @Test("If systemd hangs, or the disk cannot even start a program, the kernel performs a reboot")
    func fallsBackToSysRq() async throws {
        let commands = RecordedCommands { command in
            if command.program != "systemctl" { return CommandResult(.exited(0)) }
            let reason = "Failed to reboot system via logind: Connection timed out\n"
            return CommandResult(.exited(1), errorOutput: Array(reason.utf8))
        }
        for commands in [commands, UnreadableCommands()] as [any CommandRunner] {
            let files = MemoryFiles()
            try await SystemdPower(commands: commands, files: files).reboot()
            #expect(files.texts == ["/proc/sysrq-trigger": "b"])
        }
        #expect(commands.lines == ["systemctl reboot", "sh -c sync & sleep 10"])
    }
}

/// The commands of a machine whose disk has failed.
private struct UnreadableCommands: CommandRunner {
    func run(_ command: Command) async throws -> CommandResult {
        throw EffectError(.ioError, "cannot run \(command.program)")
    }
}
