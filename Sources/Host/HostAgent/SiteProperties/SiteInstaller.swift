import CorbelAPI
public import Effects
import HostStateMachine
import HostStorage
public import Logging

/// Puts site properties into effect on this machine.
public struct SiteInstaller: Sendable {
    /// The CAs that are in the trust store. Like the store, it lasts until the system is replaced.
    private static let installedCAs = "/etc/corbel/site-cas"
    private static let caPrefix = "corbel-site-"

    private let files: any FileStore
    private let commands: any CommandRunner
    private let services: any ServiceSupervisor

    public init(files: any FileStore, commands: any CommandRunner, services: any ServiceSupervisor) {
        self.files = files
        self.commands = commands
        self.services = services
    }

    /// Writes the files of the confirmed properties. Call it at every boot, before systemd starts.
    ///
    /// - Parameter directory: The agent's data directory.
    public func prepareBoot(from directory: String, logger: Logger) async throws {
        let store = SiteStore(directory: directory, files: files, logger: logger)
        let record = await store.record()
        let own = await store.ownProperties()
        let properties = record.confirmed.laid(over: own)
        try await write(SiteFiles(properties, legacy: record.legacyNetwork(over: own)).all)
        try await trust(properties.certificates)
    }

    /// Changes the running system. Each part is attempted even if another fails, which matters for undoing a trial.
    ///
    /// - Throws: The first error.
    func apply(_ change: SiteChange) async throws {
        var parts: [() async throws -> Void] = [
            { try await configure(change) }, { try await trust(change.caCertificates) },
        ]
        for service in change.services { parts.append { try await restartIfRunning(service) } }
        var errors: [any Error] = []
        for part in parts {
            do { try await part() } catch { errors.append(error) }
        }
        if let first = errors.first { throw first }
    }

    private func configure(_ change: SiteChange) async throws {
        let names = change.reloadsNetwork ? await MatchedPorts.names(commands: commands) : [:]
        for path in change.removedPaths { try await files.remove(path) }
        try await write(change.files)
        for words in change.cleanUps {
            let arguments = zip([""] + words, words).map { $0 == "dev" ? names[$1] ?? $1 : $1 }
            _ = try await commands.run(Command("ip", arguments))
        }
        for id in change.restoredPorts { try await restoreMACAddress(of: names[id] ?? id) }
        if change.reloadsNetwork { try await run(Command("networkctl", ["reload"])) }
        if let overlay = change.overlay { try await OverlayLink(files: files, commands: commands).bringUp(overlay) }
    }

    private func restoreMACAddress(of port: String) async throws {
        let shown = try await commands.run(Command("ip", ["-json", "link", "show", "dev", port])).output
        // `ip` shows this field only if it differs from the current address.
        guard let address = (try? JSONValue(parsing: shown))?.arrayValue?.first?["permaddr"]?.stringValue else {
            return
        }
        // Many drivers take an address only while the port is down.
        _ = try await commands.run(Command("ip", ["link", "set", "dev", port, "down"]))
        _ = try await commands.run(Command("ip", ["link", "set", "dev", port, "address", address, "up"]))
    }

    private func write(_ written: [HostFile]) async throws {
        for file in written {
            try await files.makeDirectory(file.path.parentDirectory, mode: 0o755)
            try await files.writeDurably(file.path, file.content, mode: UInt16(file.mode))
        }
    }

    private func restartIfRunning(_ service: String) async throws {
        do {
            guard try await services.state(of: service) != .inactive else { return }
        } catch let error as EffectError where error.code == .notFound && !service.hasPrefix("systemd-") {
            // A host without a cluster may have neither containerd nor kubelet.
            return
        }
        try await services.restart(service)
    }

    /// Adds exactly these CAs to the system's trust store, unless it has them: rebuilding it takes seconds.
    private func trust(_ certificates: [String]) async throws {
        let wanted = HostFile(path: Self.installedCAs, text: certificates.joined())
        let installed = try await files.exists(wanted.path) ? try await files.read(wanted.path, limit: 1 << 20) : []
        guard installed != wanted.content else { return }
        // If the change is interrupted, the next attempt starts again, whichever CAs it has.
        try await write([HostFile(path: wanted.path, text: "incomplete")])
        let isSUSE = try await files.exists("/etc/pki/trust")
        let directory = isSUSE ? "/etc/pki/trust/anchors" : "/usr/local/share/ca-certificates"
        try await files.makeDirectory(directory, mode: 0o755)
        for entry in try await files.list(directory) where entry.name.hasPrefix(Self.caPrefix) {
            try await files.remove("\(directory)/\(entry.name)")
        }
        try await write(
            certificates.enumerated().map { HostFile(path: "\(directory)/\(Self.caPrefix)\($0).crt", text: $1) })
        var update = Command("update-ca-certificates", ["--fresh"], timeout: .seconds(120))
        // Before systemd starts, /tmp is read-only.
        update.environment["TMPDIR"] = "/run"
        try await run(update)
        try await run(Command("sync", ["--file-system", "/etc"]))
        try await write([wanted])
    }

    private func run(_ command: Command) async throws {
        let result = try await commands.run(command)
        guard result.isSuccess else { throw EffectError(.ioError, "\(command.program): \(result.failureReason)") }
    }
}
