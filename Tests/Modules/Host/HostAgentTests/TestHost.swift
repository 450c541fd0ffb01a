import Components
import ContentStore
import CorbelAPI
import Effects
import HostStateMachine
import KubeClient
import Logging
import PKI
import Registry
import RegistryClient
import Synchronization
import TestSupport

@testable import ContentDistribution
@testable import HostAgent
@testable import HostStorage
@testable import HubConnection
@testable import SiteServices

/// A host whose effects are scripted by a test.
struct TestHost {
    static let name = "host-1"
    static let address = "192.0.2.11"
    static let adminKubeconfigPath = "/etc/kubernetes/admin.conf"
    /// The files on the disk of a control-plane host that the agent reads.
    static let controlPlaneFiles = [
        "/etc/kubernetes/pki/ca.crt": "CA", "/var/lib/etcd/member/wal": "",
        "/etc/kubernetes/pki/etcd/ca.crt": "CA", "/etc/kubernetes/pki/etcd/healthcheck-client.crt": "client",
        "/etc/kubernetes/pki/etcd/healthcheck-client.key": "key",
    ]

    /// The files on the disk of a host that has registered with its hub.
    static let registeredFiles = [
        "/etc/corbel/hub-ca.pem": "CA",
        "/var/lib/corbel/identity/registration.json":
            #"{"namespace": "default", "name": "host-1", "caBundle": "hosts"}"#,
        "/var/lib/corbel/identity/host.pem": "certificate",
    ]

    /// The content of a kubeconfig that points to the host's balancer.
    static let kubeconfig = Kubeconfig(
        name: "default", server: "https://127.0.0.1:6444", caBundle: [1], userName: "kubelet", certificate: [2],
        privateKey: [3]
    ).json.encodedText

    let time = ManualClock()
    /// Replaces `time` in the effects if it is set.
    var skippingTime: SkippingClock?
    let files: MemoryFiles
    let commands: RecordedCommands
    /// The programs of the slot that is not booted.
    var inactiveSlot = RecordedCommands(.exited(0))
    let httpClient: ScriptedHTTPClient
    let power = ScriptedPower()
    let balancer = RecordedBalancer()
    let announcer = RecordedAnnouncer()
    let leadership = SiteLeadership()
    let configuration: AgentConfiguration
    var bootLoader: any BootLoader = NoBootLoader()
    /// The state of every service, whatever is done to it.
    let services: ServiceState
    let restarts = RecordedRestarts()
    /// Whether the executor requests settings, instead of using only their local copies.
    var hasOwner = false
    /// Other clients than `httpClient`, by the client certificate that they present.
    var clients: [[UInt8]: ScriptedHTTPClient] = [:]

    init(
        files: [String: String] = [:],
        commands: RecordedCommands = RecordedCommands(.exited(0)), services: ServiceState = .active,
        responses: @escaping @Sendable (HTTPRequest) async throws -> HTTPResponse = { _ in HTTPResponse(status: 200) }
    ) throws {
        self.files = MemoryFiles(files)
        self.commands = commands
        self.services = services
        httpClient = ScriptedHTTPClient(responses)
        configuration = try AgentConfiguration(json: [
            "name": .string(Self.name), "address": .string(Self.address), "dataDirectory": "/var/lib/corbel",
            "hub": ["url": "https://hub.example:7443", "caFile": "/etc/corbel/hub-ca.pem"], "localUIPort": 0,
        ])
    }

    var effects: HostEffects {
        HostEffects(
            files: files, commands: commands, inactiveSlot: inactiveSlot,
            services: SteadyServices(always: services, restarts: restarts), slots: NoSlots(),
            bootLoader: bootLoader,
            power: power, time: skippingTime ?? time as any TimeSource, balancer: balancer,
            announcer: announcer, random: Zeros(),
            httpClient: { [httpClient, clients] in clients[$0.certificate] ?? httpClient })
    }

    var logger: Logger { Logger(label: "test") { _ in SwiftLogNoOpLogHandler() } }

    var hub: HubLink { HubLink(configuration, effects: effects, logger: logger) }

    var directory: SiteDirectory { SiteDirectory(configuration, files: files) }

    var site: SiteAccess {
        SiteAccess(
            effects: effects, directory: directory, hub: hub,
            balancer: SocketEndpoint(host: "127.0.0.1", port: configuration.balancerPort),
            project: configuration.namespace)
    }

    var handover: SiteHandover {
        SiteHandover(hostName: Self.name, leadership: leadership, directory: directory, time: time)
    }

    func holder(
        logger: Logger, lacksQuorum: Bool = true, served: @escaping @Sendable () -> [APIEndpoint] = { [] }
    ) -> EndpointController {
        EndpointController(
            namespace: "default", ownAddress: Self.address, effects: effects, directory: directory,
            leadership: leadership, logger: logger, lacksQuorum: { lacksQuorum }, served: served)
    }

    func leader() async throws -> SiteLeader {
        let hub = hub
        return SiteLeader(
            registration: try await hub.register(), effects: effects, hub: hub, access: site,
            leadership: leadership, holder: holder(logger: logger), layerContent: { _ in [] },
            runtime: ComponentRuntime(time: time, logger: logger), logger: logger)
    }

    /// Runs components until it is cancelled.
    func run(_ components: [any Component], logger: Logger? = nil) async throws {
        try await ComponentRuntime(time: effects.time, logger: logger ?? self.logger).run(components)
    }

    /// The commands that added or removed an address, without immediate repetitions.
    var addressChanges: [String] {
        commands.lines.filter { $0.hasPrefix("ip address") }.reduce(into: []) { changes, line in
            if changes.last != line { changes.append(line) }
        }
    }

    /// Lets time pass until a condition is met.
    func passTime(until isMet: () async throws -> Bool) async throws {
        try await until {
            if try await isMet() { return true }
            time.pass(.milliseconds(100))
            return false
        }
    }

    var hostImages: HostImages {
        HostImages(keyDirectory: "/var/lib/corbel/trusted-keys", files: files, slots: NoSlots(), logger: logger)
    }

    func images(hub: any ContentSource) -> ImageDownloader {
        let sources = ContentSources(peers: [], hub: hub, project: "default", time: time)
        let registry = Registry(directory: "/var/lib/corbel/content", files: files, time: time, random: Zeros())
        let fetcher = ContentFetcher(registry: registry, images: hostImages, sources: { sources }, room: { .max })
        return ImageDownloader(cache: ContentCache(fetcher, time: time, logger: logger), effects: effects)
    }

    var executor: ActionExecutor {
        let record = StateStore(directory: configuration.dataDirectory, files: files)
        let client = hasOwner ? KubeClient(server: configuration.hubURL, httpClient: httpClient, registry: .hub) : nil
        return ActionExecutor(
            configuration: configuration, effects: effects, record: record,
            images: images(hub: RegistryClient(url: configuration.hubURL, http: httpClient)),
            settings: SettingsReader(
                configuration: configuration, record: record, owner: { client.map { ($0, "default", nil) } }),
            site: site,
            trials: SiteTrials(configuration: configuration, effects: effects, hub: hub, logger: logger), logger: logger
        )
    }

    var steps: StepRunner {
        StepRunner(
            effects: effects, conditions: ConditionChecker(effects: effects, site: site, address: Self.address),
            logger: logger)
    }
}

extension HTTPResponse {
    init(_ json: JSONValue, status: Int = 200) { self.init(status: status, body: json.encoded) }
}

/// A clock whose sleeps end at once, and advance it by their length.
final class SkippingClock: TimeSource {
    private let state = Mutex(Duration.zero)

    var uptime: Duration { state.withLock { $0 } }
    var now: Timestamp { ManualClock.start + uptime }

    func sleep(for duration: Duration) async throws { state.withLock { $0 += duration } }
}

/// A machine that counts its boots.
final class ScriptedPower: MachinePower {
    private let boot = Mutex(1)

    func nextBoot() { boot.withLock { $0 += 1 } }
    func bootID() async throws -> String { "boot-\(boot.withLock { $0 })" }
    func reboot() async throws { nextBoot() }
    func powerOff() async throws { boot.withLock { $0 = 0 } }
}

/// A balancer that records its listeners until they are cancelled, and the servers of other connections.
final class RecordedBalancer: ConnectionBalancer {
    private let state = Mutex<[SocketEndpoint]>([])
    /// The servers to which connections were forwarded, and what each connection received first.
    let forwarded = Mutex<[(server: SocketEndpoint, bytes: [UInt8])]>([])

    /// For each attempt to listen, whether the address was a virtual IP.
    let attempts = Mutex<[Bool]>([])
    /// Whether another process has every port.
    let isBusy = Mutex(false)

    /// The endpoints that it currently listens on.
    var listeners: [SocketEndpoint] { state.withLock { $0 } }

    func forward(
        from listener: SocketEndpoint, isVirtual: Bool, admitting admits: @escaping @Sendable (String) async -> Bool,
        to backends: @escaping @Sendable () async -> [SocketEndpoint],
        onListening: @escaping @Sendable (Int) async -> Void
    ) async throws {
        attempts.withLock { $0.append(isVirtual) }
        if isBusy.withLock({ $0 }) { throw EffectError(.busy, "cannot listen on \(listener)") }
        state.withLock { $0.append(listener) }
        // Waits until the task is cancelled.
        for await _ in AsyncStream<Never>.makeStream().stream {}
        state.withLock { $0.removeAll { $0 == listener } }
        try Task.checkCancellation()
    }

    func forward(_ connection: ByteConnection, to server: SocketEndpoint) async throws {
        for try await bytes in connection.received { forwarded.withLock { $0.append((server, bytes)) } }
    }
}

/// An announcer that records its announcements.
final class RecordedAnnouncer: AddressAnnouncer {
    private let state = Mutex<[String]>([])
    /// The hardware addresses of neighbours, by IP address.
    let neighbours = Mutex<[String: Set<String>]>([:])

    var announcements: [String] { state.withLock { $0 } }

    func holders(of addresses: [String], from source: String?, on interface: String) async throws -> Set<String> {
        neighbours.withLock { neighbours in Set(addresses.flatMap { neighbours[$0] ?? [] }) }
    }

    func announce(_ address: String, on interface: String) async throws {
        state.withLock { $0.append("\(address) on \(interface)") }
    }
}

/// The restarted services, in order.
final class RecordedRestarts: Sendable {
    private let state = Mutex<[String]>([])

    var names: [String] { state.withLock { $0 } }

    func add(_ name: String) { state.withLock { $0.append(name) } }
}

private struct SteadyServices: ServiceSupervisor {
    let always: ServiceState
    let restarts: RecordedRestarts

    func start(_ service: String) async throws {}
    func stop(_ service: String) async throws {}
    func restart(_ service: String) async throws { restarts.add(service) }
    func state(of service: String) async throws -> ServiceState { always }
}

struct NoSlots: SlotStore {
    func bootedSlot() async throws -> Slot { .a }
    func content(of slot: Slot) async throws -> SlotState { .empty }
    func read(_ range: Range<Int64>, of slot: Slot) async throws -> [UInt8] { [] }
    func inactiveSlotCapacity() async throws -> Int64? { 4 << 30 }
    func openInactiveSlot(for image: SlotImage) async throws -> any SlotWriter {
        throw EffectError(.ioError, "there is no other slot")
    }
}

private struct NoBootLoader: BootLoader {
    func readBlock(_ index: Int) async throws -> [UInt8] { [] }
    func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws {}
}

private struct Zeros: RandomSource {
    func bytes(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }
}

/// A log handler that keeps every message, followed by its metadata as `key=value`.
struct RecordedLog: LogHandler {
    private final class Lines: Sendable {
        let all = Mutex<[String]>([])
    }

    var logLevel = Logger.Level.trace
    var metadata: Logger.Metadata = [:]
    private let lines = Lines()

    var messages: [String] { lines.all.withLock { $0 } }

    /// A logger with the agent's default level.
    var logger: Logger {
        var logger = Logger(label: "test") { _ in self }
        logger.logLevel = .notice
        return logger
    }

    subscript(metadataKey key: String) -> Logger.MetadataValue? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        let fields = (event.metadata ?? [:]).map { " \($0.key)=\($0.value)" }.sorted()
        lines.all.withLock { $0.append("\(event.message)" + fields.joined()) }
    }
}
