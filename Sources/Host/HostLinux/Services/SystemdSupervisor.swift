import CorbelAPI
public import Effects

/// The services of a machine that runs systemd. A name without a dot is a service's: `kubelet` is `kubelet.service`.
public struct SystemdSupervisor: ServiceSupervisor {
    /// The exit status for a unit that is not loaded; see systemctl(1).
    private static let notLoadedStatus: Int32 = 5

    private let commands: any CommandRunner
    private let timeout: Duration

    /// - Parameter timeout: How long a service may take to start or stop; systemd's own limit is 90 seconds.
    public init(commands: any CommandRunner, timeout: Duration = .seconds(120)) {
        self.commands = commands
        self.timeout = timeout
    }

    public func start(_ service: String) async throws { try await change("start", service) }

    public func stop(_ service: String) async throws { try await change("stop", service) }

    public func restart(_ service: String) async throws { try await change("restart", service) }

    public func state(of service: String) async throws -> ServiceState {
        let unit = try Self.unit(service)
        let result = try await commands.run(
            Command("systemctl", ["show", "--property=LoadState,ActiveState,Job", "--", unit]))
        guard result.isSuccess else { throw Self.error(result, cannot: "query", unit) }
        var properties: [String: String] = [:]
        for line in String(repairing: result.output).split(separator: "\n") {
            let parts = line.split(separator: "=", maxSplits: 1)
            if parts.count == 2 { properties[String(parts[0])] = String(parts[1]) }
        }
        guard properties["LoadState"] != "not-found" else {
            throw EffectError(.notFound, "there is no service named \(service)")
        }
        let state = try Self.state(properties["ActiveState"] ?? "", of: unit)
        // A service that waits for its dependencies is inactive, but has a job.
        return state == .inactive && properties["Job"] != nil ? .activating : state
    }

    private func change(_ verb: String, _ service: String) async throws {
        let unit = try Self.unit(service)
        let result = try await commands.run(Command("systemctl", [verb, "--", unit], timeout: timeout))
        guard result.isSuccess else { throw Self.error(result, cannot: verb, unit) }
    }

    private static func unit(_ service: String) throws -> String {
        // The characters are those of systemd.unit(5). A leading dash would make the name an option.
        let isName =
            (1...255).contains(service.utf8.count) && !service.hasPrefix("-")
            && service.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ":_.@\\-".contains($0)) }
        guard isName else {
            throw EffectError(.invalid, "\"\(service)\" is not the name of a service")
        }
        return service.contains(".") ? service : service + ".service"
    }

    private static func state(_ word: String, of unit: String) throws -> ServiceState {
        switch word {
        case "active", "reloading", "refreshing": .active
        case "inactive", "maintenance": .inactive
        case "activating": .activating
        case "deactivating": .deactivating
        case "failed": .failed
        default: throw EffectError(.ioError, "systemctl reports an unknown state of \(unit): \"\(word)\"")
        }
    }

    private static func error(_ result: CommandResult, cannot action: String, _ unit: String) -> EffectError {
        let isUnknown = result.termination == .exited(notLoadedStatus)
        let reason = String(repairing: result.errorOutput.suffix(300))
        return EffectError(
            isUnknown ? .notFound : .ioError,
            "cannot \(action) \(unit): \(reason.split(separator: "\n").joined(separator: "; "))")
    }
}
