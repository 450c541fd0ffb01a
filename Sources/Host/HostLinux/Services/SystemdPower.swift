import CorbelAPI
public import Effects

/// The power control of a machine that runs systemd.
public struct SystemdPower: MachinePower {
    private let commands: any CommandRunner
    private let files: any FileStore

    public init(commands: any CommandRunner, files: any FileStore) {
        self.commands = commands
        self.files = files
    }

    public func bootID() async throws -> String {
        let bytes = try await files.read("/proc/sys/kernel/random/boot_id", limit: 256)
        return String(repairing: bytes).filter { !$0.isWhitespace }
    }

    public func reboot() async throws { try await end(by: "reboot", sysRq: "b") }

    public func powerOff() async throws { try await end(by: "poweroff", sysRq: "o") }

    private func end(by verb: String, sysRq key: String) async throws {
        if try await askSystemd(to: verb) { return }
        // systemd is not responding, so use SysRq. The disk may hang, so `sync` gets only ten seconds; it
        // may have failed, so the last step runs no program.
        _ = try? await commands.run(Command("sh", ["-c", "sync & sleep 10"]))
        try await files.append("/proc/sysrq-trigger", Array(key.utf8), mode: 0o200)
    }

    /// Returns `false` if systemd does not respond, or if systemctl does not run.
    ///
    /// - Throws: `ioError` if it refuses.
    private func askSystemd(to verb: String) async throws -> Bool {
        let result: CommandResult
        do {
            result = try await commands.run(Command("systemctl", [verb], timeout: .seconds(120)))
        } catch is EffectError {
            return false
        }
        // The shutdown ends all processes of this service, and systemctl may not have finished by then.
        if case .signalled = result.termination { return true }
        if result.isSuccess { return true }
        let reason = String(repairing: result.errorOutput.suffix(300))
        if reason.contains("timed out") { return false }
        throw EffectError(.ioError, "cannot \(verb): \(reason.split(separator: "\n").joined(separator: "; "))")
    }
}
