import Components
import ContentStore
import CorbelAPI
import Effects
import KubeClient
import OCI
import Registry
import TestSupport
import Testing

@testable import ContentDistribution
@testable import HostAgent
@testable import HostStateMachine
@testable import HostStorage
@testable import HubConnection
@testable import SiteServices

@Suite("Single passes of the agent's components")
struct HostComponentTests {
    private static let image = Array("an image".utf8)
    private static let digest = Digest(of: image)
    private static let facts = HostFacts(
        booted: .a, bootID: "boot-1", slots: HostSlots(), bootBlocks: .initial(committed: .a), journal: nil,
        hasDatastoreMember: false)

    /// The report of a host without a task.
    private static var report: HostReport {
        var state = HostState(json: [:])
        state.agentImage = "agent@\(digest)"
        state.kubernetesImage = "kubernetes@\(digest)"
        return HostReport(
            running: state, booted: .a, committed: .a, slots: HostSlots(), failedImages: [],
            fencingToken: FencingToken(), bootID: "boot-1")
    }

    @Test("A damaged agent image is added again, and the agent restarts into it, once")
    func restoresAgentImage() async throws {
        let host = try TestHost()
        let executor = try await executorWithImage(on: host)
        var controller = AgentImageController(executor: executor, damaged: "\(Self.digest)", report: { Self.report })
        for _ in 0..<2 { try await controller.reconcile() }
        #expect(verbs(on: host) == ["add", "revert"])
        #expect(controller.interval == nil)
    }

    @Test("The agent of the previous slot is replaced only after its tenth failed version check")
    func repeatsVersionCheck() async throws {
        var host = try TestHost(files: [TestHost.adminKubeconfigPath: TestHost.kubeconfig]) { _ in
            HTTPResponse(["data": ["state": "Active"]])
        }
        host.inactiveSlot = RecordedCommands(.exited(1))
        var facts = Self.facts
        facts.agent = AgentFacts(report: "image=\(Self.digest.hexadecimal)")
        let executor = executorWithFullSlots(on: host)
        var controller = FallbackAgentController(executor: executor, facts: facts, report: { Self.report })
        for _ in 0..<9 { try await controller.reconcile() }
        #expect(host.inactiveSlot.lines.count == 9)
        #expect(host.commands.lines.isEmpty && controller.interval != nil)
        try await controller.reconcile()
        let selection = "/usr/lib/corbel/agent-image select \(Self.digest.hexadecimal) \(Slot.b.rawValue)"
        #expect(host.commands.lines == [selection])
        #expect(controller.interval == nil)
    }

    @Test("A host that waits to join imports the Kubernetes image that its site has, once")
    func preparesJoin() async throws {
        let host = try TestHost(files: TestHost.registeredFiles) { HTTPResponse(Self.objectOfJoin(at: $0.url)) }
        let executor = try await executorWithImage(on: host)
        let registration = try await executor.site.hub.register()
        executor.site.hub.session.push(TestHost.greeting())
        let link = makeLink(of: host)
        await link.record(Self.report)
        var preparer = JoinPreparer(registration: registration, executor: executor, machine: link)
        for _ in 0..<2 { try await preparer.reconcile() }
        #expect(verbs(on: host) == ["add", "mount", "--next"])
        #expect(executor.preparedImage.value?.digest == Self.digest.description)
    }

    @Test("A damaged Kubernetes image is restored once, and only if kubelet is down", arguments: [true, false])
    func restoresKubernetesImage(isDown: Bool) async throws {
        let commands = RecordedCommands { CommandResult(.exited($0.arguments.first == "verify" ? 1 : 0)) }
        let host = try TestHost(commands: commands, services: isDown ? .failed : .active)
        let executor = try await executorWithImage(on: host)
        var controller = KubernetesImageController(executor: executor, running: { Self.report.running })
        for _ in 0..<2 { try await controller.reconcile() }
        #expect(verbs(on: host) == (isDown ? ["verify", "restore"] : []))
    }

    @Test("The alarm of an etcd that has room again is disarmed")
    func disarmsDatastore() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { request in
            if request.url.hasSuffix("/metrics") {
                return HTTPResponse(status: 200, body: Array("etcd_server_quota_backend_bytes 1000000\n".utf8))
            }
            let member: JSONValue = ["ID": "26", "name": "host-1", "clientURLs": ["https://192.0.2.11:2379"]]
            if request.url.hasSuffix("member/list") { return HTTPResponse(["members": .array([member])]) }
            return HTTPResponse(["leader": "26", "dbSize": "1000", "errors": ["memberID:26 alarm:NOSPACE "]])
        }
        var controller = DatastoreController(
            configuration: host.configuration, effects: host.effects, link: makeLink(of: host), logger: host.logger)
        try await controller.reconcile()
        #expect(host.commands.lines.last?.contains("alarm disarm") == true)
        #expect(controller.interval == .seconds(5))
    }

    @Test("The health of the host reaches the state machine and the link to its HostMachine")
    func reportsHealth() async throws {
        let host = try TestHost(services: .failed)
        let link = makeLink(of: host)
        let sent = Observed<HealthReport?>(nil)
        let reader = HealthReader(
            effects: host.effects, hostName: TestHost.name, address: TestHost.address, site: host.site,
            record: host.executor.record)
        var reporter = HealthReporter(
            interval: nil, reader: reader, link: link, runtime: ComponentRuntime(time: host.time, logger: host.logger),
            localManagement: nil, send: { event in if case .health(let health) = event { sent.change { $0 = health } } }
        )
        await reporter.reconcile()
        #expect(sent.value?.nodeService == HealthSignal.failing(ServiceState.failed.rawValue))
        #expect(await link.verdict != nil)
    }

    @Test("A boot is kept on the disk until the hub is reachable, and then uploaded")
    func uploadsHistory() async throws {
        let host = try TestHost(files: TestHost.registeredFiles) { _ in HTTPResponse([:]) }
        let record = host.executor.record
        var reporter = HistoryReporter(
            facts: Self.facts, record: record, hub: host.hub, link: makeLink(of: host), time: host.time,
            sample: Observed<ResourceUsage?>(nil), isLeader: { false })
        _ = try await reporter.hub.register()
        try await reporter.reconcile()
        #expect(try await record.read(HostHistory.self)?.events.count == 1)
        reporter.hub.session.push(TestHost.greeting())
        try await reporter.reconcile()
        let upload = try #require(host.httpClient.calls.last)
        #expect(upload.url.hasSuffix("/history") && String(decoding: upload.body, as: UTF8.self).contains("Booted"))
        #expect(try await record.read(HostHistory.self)?.events.count == 0)
    }

    @Test("A trial gets signs of life until its slot is committed, which ends it")
    func monitorsTrial() async throws {
        let host = try TestHost(files: ["/run/corbel-trial": ""])
        var monitor = TrialMonitor(effects: host.effects, record: host.executor.record)
        let note = monitor.record.path(of: .trialBoot)
        try await host.files.writeInPlace(note, Array("started".utf8))
        try await monitor.reconcile()
        #expect(Set(host.files.texts.keys) == ["/run/corbel-trial", "/run/corbel-trial-alive", note])
        monitor.isCommitted = { true }
        try await monitor.reconcile()
        #expect(Set(host.files.texts.keys) == ["/run/corbel-trial-alive"])
        #expect(monitor.interval == nil)
    }

    @Test("A host restarts only on a grant, and only if its claim is stored", arguments: [true, false], [true, false])
    func restartsOnClaimedGrant(isGranted: Bool, storesClaim: Bool) async throws {
        let host = try hostWithRestart(in: isGranted ? .granted : .drained, storesClaim: storesClaim)
        let link = makeLink(of: host)
        await #expect(throws: Interruption.self) { try await link.watch { _ in } }
        let controller = PowerController(
            power: HostPower(configuration: host.configuration, effects: host.effects, link: link), link: link,
            bootID: "boot-1", respond: { _, _ in }, logger: host.logger)
        if isGranted, !storesClaim {
            await #expect(throws: StatusError.self) { try await controller.reconcile() }
        } else {
            try await controller.reconcile()
        }
        let bootID = try await host.power.bootID()
        #expect(bootID == (isGranted && storesClaim ? "boot-2" : "boot-1"))
    }

    @Test("Without an API server, a shutdown stops kubelet and switches off in time, unless it is of another boot")
    func shutsDownAlone() async throws {
        let machine = StoppingMachine()
        let controller = shutdownController(on: try TestHost(), machine: machine)
        var shutdown = try SiteShutdown(timeout: .seconds(300), backIn: .seconds(3600), now: ManualClock.start)
        shutdown.bootID = "boot-0"
        try await controller.record.write(shutdown)
        try await controller.reconcile()
        #expect(machine.events.value.isEmpty)
        shutdown.bootID = "boot-1"
        try await controller.record.write(shutdown)
        await #expect(throws: Interruption.self) { try await controller.reconcile() }
        #expect(machine.events.value.first == "stop kubelet")
        #expect(machine.events.value.last == "power off")
        #expect(controller.effects.time.uptime <= .seconds(300))
    }

    /// Returns the first argument of each command.
    private func verbs(on host: TestHost) -> [String] {
        host.commands.lines.map { String($0.split(separator: " ").dropFirst().first ?? "") }
    }

    /// Returns a link whose `watch` reads the machine once, and then throws ``Interruption``.
    private func makeLink(of host: TestHost) -> MachineLink {
        let client = KubeClient(server: "https://hub", httpClient: host.httpClient, registry: .hub, userAgent: "test")
        return MachineLink(
            hostName: TestHost.name, address: TestHost.address, namespace: "default", owners: { [("hub", client)] },
            time: SleeplessClock(), logger: host.logger)
    }

    private func executorWithImage(on host: TestHost) async throws -> ActionExecutor {
        let executor = host.executor
        let repository = ContentItem.Area.systems.repository
        _ = try await executor.images.cache.registry.writeBlob(Self.image, as: .bytes, in: repository)
        return executor
    }

    private func executorWithFullSlots(on host: TestHost) -> ActionExecutor {
        let base = host.executor
        var effects = host.effects
        effects.slots = FullSlots()
        return ActionExecutor(
            configuration: base.configuration, effects: effects, record: base.record, images: base.images,
            settings: base.settings, site: base.site, trials: base.trials, logger: base.logger)
    }

    private func shutdownController(on host: TestHost, machine: StoppingMachine) -> ShutdownController {
        var effects = host.effects
        effects.services = machine
        effects.power = machine
        effects.time = TimeoutClock()
        return ShutdownController(
            hostName: TestHost.name, bootID: "boot-1", effects: effects, record: host.executor.record,
            link: makeLink(of: host), node: { nil }, logger: host.logger)
    }

    private func hostWithRestart(in phase: DisruptionRequest.Phase, storesClaim: Bool) throws -> TestHost {
        let expiry = ManualClock.start + DisruptionRequest.usualLifetime
        var restart = DisruptionRequest(.restart, id: "1", endingBoot: "boot-1", expires: expiry)
        restart.phase = phase
        var machine = HostMachine(namespace: "default", name: "m")
        machine.hostName = TestHost.name
        machine.bootID = "boot-1"
        machine.requestedDisruption = restart
        machine.disruptions = [restart]
        let list: JSONValue = ["metadata": ["resourceVersion": "7"], "items": .array([machine.json])]
        return try TestHost { request in
            if request.method == "GET" { return HTTPResponse(list) }
            if request.method == "PATCH", !storesClaim { throw StatusError(.conflict, "the machine has changed") }
            return HTTPResponse(status: 200, body: request.body)
        }
    }

    /// Returns what the hub has for a host that a cluster has claimed.
    private static func objectOfJoin(at url: String) -> JSONValue {
        var host = EdgeHost(namespace: "default", name: TestHost.name)
        host.consumerCluster = "edge"
        var cluster = EdgeCluster(namespace: "default", name: "edge")
        cluster.claimedPools = [HostPool(json: ["name": "workers", "hosts": [.string(TestHost.name)]])]
        cluster.latestRevision = "edge-1"
        var revision = ClusterRevision(namespace: "default", name: "edge-1")
        revision.kubernetesImage = "kubernetes@\(digest)"
        return url.contains("/edgehosts/") ? host.json : url.contains("/edgeclusters/") ? cluster.json : revision.json
    }
}

/// Ends a call that would never return.
private struct Interruption: Error {}

private struct SleeplessClock: TimeSource {
    var uptime: Duration { .zero }
    var now: Timestamp { ManualClock.start }

    func sleep(for duration: Duration) async throws { throw Interruption() }
}

/// A clock on which every timeout elapses at once. The short pauses of loops last until they are cancelled.
private struct TimeoutClock: TimeSource {
    let timeouts = SkippingClock()

    var uptime: Duration { timeouts.uptime }
    var now: Timestamp { timeouts.now }

    func sleep(for duration: Duration) async throws {
        guard duration > .zero, duration <= .seconds(2) else { return try await timeouts.sleep(for: duration) }
        try await ManualClock().sleep(for: duration)
    }
}

/// Records the services that are stopped, and the power-off, which throws ``Interruption``.
private struct StoppingMachine: ServiceSupervisor, MachinePower {
    let events = Observed<[String]>([])

    func start(_ service: String) async throws {}
    func stop(_ service: String) async throws { events.change { $0.append("stop \(service)") } }
    func restart(_ service: String) async throws {}
    func state(of service: String) async throws -> ServiceState { .active }
    func bootID() async throws -> String { "boot-1" }
    func reboot() async throws {}
    func powerOff() async throws {
        events.change { $0.append("power off") }
        throw Interruption()
    }
}

private struct FullSlots: SlotStore {
    func bootedSlot() async throws -> Slot { .a }
    func content(of slot: Slot) async throws -> SlotState {
        .complete(SlotImage(version: "1", digest: "sha256:1", byteCount: 1))
    }
    func read(_ range: Range<Int64>, of slot: Slot) async throws -> [UInt8] { [] }
    func inactiveSlotCapacity() async throws -> Int64? { nil }
    func openInactiveSlot(for image: SlotImage) async throws -> any SlotWriter {
        throw EffectError(.ioError, "the slot is read-only")
    }
}
