import CorbelAPI
import Daemon
import Effects
import EffectsLinux
import Glibc
import HostAgent
import HostLinux
import HostStorage
import LocalHubs
import Logging
import Networking

/// Loads the configuration, and runs the agent with the Linux implementations of its effects.
struct AgentProcess {
    let agent: AgentConfiguration
    private let host: LinuxHostConfiguration
    private let logger: Logger

    /// Reads the configuration. If it is damaged or invalid, the host continues with the last valid one.
    ///
    /// - Throws: A `StatusError` that names every invalid field of the configuration, or what is wrong with the file.
    init(configuration path: String) async throws {
        let absolute = Self.absolute(path)
        let content = try await Self.content(of: absolute)
        try self.init(content: content, of: absolute)
        for field in agent.unknownFields + host.unknownFields {
            logger.warning(
                "unknown configuration field", metadata: ["file": "\(absolute)", "field": "\(field)"])
        }
    }

    /// Returns the content of the configuration file, or its last valid content.
    private static func content(of path: String) async throws -> [UInt8] {
        let file = RecoverableFile(path, files: LinuxFiles())
        return try await file.read(limit: 1 << 20, logger: Logger(label: "corbel-agent")) {
            _ = try Self(content: $0, of: path)
        }
    }

    private init(content: [UInt8], of path: String) throws {
        let json: JSONValue
        do {
            json = try JSONValue(parsing: content)
        } catch {
            throw StatusError(.invalid, "\(path) is not valid JSON: \(error)")
        }
        var problems: [String] = []
        let agent = Self.recording(&problems) { try AgentConfiguration(json: json) }
        let host = Self.recording(&problems) { try LinuxHostConfiguration(json: json) }
        let logger = Self.recording(&problems) { try Self.logger(json) }
        guard let agent, let host, var logger else {
            throw StatusError(.invalid, "\(path): \(problems.joined(separator: "; "))")
        }
        self.agent = agent
        self.host = host
        logger[metadataKey: "host"] = "\(agent.name)"
        self.logger = logger
    }

    /// Reads a part of the configuration, or records its problem and returns `nil`, so that all problems are
    /// reported at once.
    private static func recording<Part>(_ problems: inout [String], _ read: () throws -> Part) -> Part? {
        do {
            return try read()
        } catch {
            problems.append((error as? StatusError)?.message ?? "\(error)")
            return nil
        }
    }

    private static func absolute(_ path: String) -> String {
        guard !path.hasPrefix("/"), let directory = getcwd(nil, 0) else { return path }
        defer { free(directory) }
        return "\(String(cString: directory))/\(path)"
    }

    private static func logger(_ json: JSONValue) throws -> Logger {
        var logger = Logger(label: "corbel-agent")
        guard let value = json["logLevel"] else {
            logger.logLevel = .notice
            return logger
        }
        guard let level = value.stringValue.flatMap({ Logger.Level(rawValue: $0) }) else {
            let allowed = Logger.Level.allCases.map(\.rawValue).joined(separator: ", ")
            throw StatusError.invalid(
                GroupKind("", "AgentConfiguration"), json["name"]?.stringValue ?? "",
                [.invalid("logLevel", value, "must be one of \(allowed)")])
        }
        logger.logLevel = level
        return logger
    }

    /// Runs until the process receives SIGTERM or SIGINT. Only one process at a time can use the data directory.
    func run() async throws {
        async let _: Void = Watchdog.run(check: EventLoops.ping)
        try await LinuxFiles().makeDirectory(agent.dataDirectory, mode: 0o700)
        try await FileLock(directory: agent.dataDirectory).hold {
            let configuration = try await self.agent.withCurrentAddress(files: LinuxFiles(), logger: logger)
                .withAssignedHub(files: LinuxFiles(), logger: logger)
            var effects = Self.effects(on: host)
            if try await effects.files.exists("\(configuration.dataDirectory)/\(AgentMode.markerFile)") {
                effects.slots = UnmanagedSystem()
                effects.bootLoader = UnmanagedSystem()
            }
            let agent = Agent(configuration, effects: effects, logger: logger)
            let services: [NamedService?] = [
                NamedService.cancelling("program pages", releaseUnusedPages),
                NamedService.cancelling("heap pages") { try await HeapPages.trim(every: .seconds(60)) },
                NamedService.signalling("agent") { try await agent.run(until: $0) },
            ]
            try await SignalCancellation.run { try await runServices(services, logger: logger) }
            await agent.releaseEndpoint()
        }
    }

    /// Starts a hub that the host's cluster can move to, and returns its kubeconfig.
    func startHub() async throws -> String {
        let configuration = await agent.withCurrentAddress(files: LinuxFiles(), logger: logger)
        return try await StandbyHub(configuration, effects: Self.effects(on: host), logger: logger).start(for: "root")
    }

    /// Reboots out of a trial boot in which the agent keeps failing to start. Uses the defaults if there is no usable
    /// configuration.
    static func recoverFromStuckTrial(configuration path: String) async {
        // Reboot only if systemd has started the agent, not if an administrator runs it by hand.
        guard getppid() == 1 else { return }
        let json = await usableSettings(in: path)
        guard let host = (try? LinuxHostConfiguration(json: json)) ?? (try? LinuxHostConfiguration(json: [:])) else {
            return
        }
        let directory = json["dataDirectory"]?.stringValue ?? "/var/lib/corbel"
        // A host in agent mode has no other system to return to.
        if (try? await LinuxFiles().exists("\(directory)/\(AgentMode.markerFile)")) == true { return }
        await TrialRecovery(
            dataDirectory: directory, effects: effects(on: host), logger: Logger(label: "corbel-agent")
        ).rebootIfNeeded()
    }

    /// Returns the last valid configuration. Without one, returns the file as it is, or an empty object.
    static func usableSettings(in path: String) async -> JSONValue {
        (try? JSONValue(parsing: try await content(of: absolute(path)))) ?? [:]
    }

    /// Releases the pages of the program's file a minute after the start and then every hour, so that only those in
    /// use stay in memory.
    private func releaseUnusedPages() async throws {
        var interval = Duration.seconds(60)
        while true {
            try await SystemClock().sleep(for: interval)
            try await ProgramPages.release()
            interval = .seconds(3600)
        }
    }

    private static func effects(on host: LinuxHostConfiguration) -> HostEffects {
        let files = LinuxFiles()
        let devices = LinuxDevices()
        let commands = SubprocessRunner()
        let clock = SystemClock()
        let slots = PartitionSlots(a: host.slotA, b: host.slotB, devices: devices, files: files)
        var effects = HostEffects(
            files: files, commands: commands, inactiveSlot: InactiveSlotRunner(slots: slots, commands: commands),
            services: SystemdSupervisor(commands: commands), slots: slots,
            bootLoader: GrubBootLoader(directory: host.bootVariables, files: files, devices: devices),
            power: SystemdPower(commands: commands, files: files), time: clock,
            balancer: TCPBalancer(time: clock), announcer: ARPAnnouncer(), random: SystemRandom(),
            httpClient: HTTPClientCache().httpClient(for:))
        effects.openTerminal = { try LinuxPseudoTerminal() }
        return effects
    }
}
