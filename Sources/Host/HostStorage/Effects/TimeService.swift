public import CorbelAPI
import Effects
public import HostStateMachine

/// The machine's clock and the service that synchronizes it.
///
/// In an OS image with chrony, the agent configures chronyd. Other images, and machines in agent mode, keep the time
/// service that they have.
public struct TimeService: Sendable {
    let effects: HostEffects

    public init(effects: HostEffects) {
        self.effects = effects
    }

    /// Whether the agent configures chronyd.
    public func isManaged() async throws -> Bool {
        try await effects.files.exists("/usr/lib/systemd/system/\(ChronyConfiguration.unit).service")
    }

    /// Sets the system clock and the hardware clock.
    public func set(_ time: Timestamp) async throws {
        try await effects.commands.output(of: "date", ["--utc", "--set=\(time.rfc3339Micro)"])
        await writeHardwareClock()
    }

    public func writeHardwareClock() async {
        // Not every machine has a hardware clock.
        _ = try? await effects.commands.run(Command("hwclock", ["--systohc", "--utc", "--noadjfile"]))
    }

    /// Restarts chronyd with a configuration.
    public func start(with configuration: String) async throws {
        try await effects.files.makeDirectory(ChronyConfiguration.path.parentDirectory, mode: 0o755)
        try await effects.files.writeDurably(ChronyConfiguration.path, Array(configuration.utf8), mode: 0o644)
        try await effects.services.restart(ChronyConfiguration.unit)
    }

    /// Returns the sources that respond to chronyd; none if chronyd does not run, as in a container.
    public func sources() async -> [ChronySource] {
        ChronySource.reachable(in: await output(of: "chronyc", ["-c", "sources"]))
    }

    /// Whether any time service has told the kernel that the clock is synchronized.
    public func isSynchronized() async -> Bool {
        await output(of: "timedatectl", ["show", "--value", "--property=NTPSynchronized"]).hasPrefix("yes")
    }

    /// Returns chrony's directives for the time sources outside the cluster.
    public func externalSources() async -> [String] {
        var dropIns: [String: String] = [:]
        for directory in ["/run", "/etc"].map({ $0 + "/systemd/timesyncd.conf.d" }) {
            for entry in (try? await effects.files.list(directory)) ?? [] where entry.name.hasSuffix(".conf") {
                dropIns[entry.name] = "\(directory)/\(entry.name)"
            }
        }
        return await ChronyConfiguration.externalSources(
            settings: text(of: ["/etc/systemd/timesyncd.conf"] + dropIns.sorted { $0.key < $1.key }.map(\.value)),
            networkState: text(of: ["/run/systemd/netif/state"]),
            imageConfiguration: text(of: ["/etc/chrony/chrony.conf", "/etc/chrony.conf"]))
    }

    /// Joins those of the files that exist.
    private func text(of paths: [String]) async -> String {
        var text = ""
        for path in paths {
            text += String(repairing: (try? await effects.files.read(path, limit: 64 << 10)) ?? []) + "\n"
        }
        return text
    }

    private func output(of program: String, _ arguments: [String]) async -> String {
        let output = try? await effects.commands.output(of: program, arguments, timeout: .seconds(10))
        return String(repairing: output ?? [])
    }
}
