import APIMachinery
public import Components
public import CorbelAPI
public import Effects
public import HostStateMachine
import HubSync
public import Logging
public import ResourceClient

/// The host's HostMachine, at the hub or at the site: watches its spec, and writes the host's reports to its status.
public actor MachineLink {
    /// The owners that may have the host's HostMachine, the authoritative one first.
    public typealias Owners = @Sendable () async -> [(name: String, client: any ResourceClient)]

    /// The least time between two reads.
    private static let interval = Duration.seconds(1)
    /// How long the owners are watched for a new machine, before they are searched again.
    private static let idleInterval = Duration.seconds(4)
    /// How long a watch may go without events before the owners are searched again.
    private static let watchTimeout = Duration.seconds(15)

    private let hostName: String
    private let address: String
    private let namespace: String
    private let owners: Owners
    private let time: any TimeSource
    private let logger: Logger
    /// Wakes ``deliverChanges()``. Several updates in the meantime become one delivery.
    private let changes: AsyncStream<Void>
    private let changeContinuation: AsyncStream<Void>.Continuation

    /// The machine as it was last read; `nil` until an owner has it.
    public private(set) var machine: HostMachine? {
        didSet { observed.change { [machine] in $0 = machine } }
    }
    /// The same machine, as the input of components.
    public nonisolated let observed = Observed<HostMachine?>(nil)
    /// The name of the machine in each owner that it was found in.
    private var names: [String: String] = [:]
    /// The resource version at which each owner had no machine for the host, in the current search.
    private var searched: [String: String] = [:]
    private var client: (any ResourceClient)?
    /// The name of the owner that `client` belongs to.
    private var ownerName = ""
    /// The newest report on the host, whether it has been delivered or not; `nil` until there is one.
    public private(set) var report: HostReport?
    /// The host's health at the last check; `nil` before the first one.
    public private(set) var verdict: HealthVerdict?
    private var health = HealthReport()
    private var stageFailure: String?
    public private(set) var failingComponents: [ComponentFailure] = []
    /// The state of the host's datastore member; `nil` if it is unreachable.
    private var datastore: DatastoreStatus?
    private var hasDatastoreMember: Bool?
    private var databaseSize: DatabaseSize?
    /// How many health checks in a row the member has failed.
    private var failedDatastoreChecks = 0
    private var apiServer: APIServerAddress?
    /// The usage of CPU, memory and disk; empty until it is known.
    private var resources = ResourceUsage()
    /// What the host keeps for its site; `nil` until it is known, and on a worker.
    private var content: ContentStatus?
    private var clock: ClockStatus?
    /// `nil` until the host has looked.
    private var hardwareFaults: [String]?
    private var lastUpdateHold: UpdateHold?
    private var isRebooting = false
    /// Whether reports are held back during a pivot: the objects that it moves must not change meanwhile.
    private(set) var isHeld = false
    /// The uptime at which the owner's `Retry-After` ends.
    private var pausedUntil = Duration.zero
    /// Sent when the delivery in flight ends; `nil` if there is none.
    private var delivery: Signal?

    public init(
        hostName: String, address: String, namespace: String, owners: @escaping Owners, time: any TimeSource,
        logger: Logger
    ) {
        self.hostName = hostName
        self.address = address
        self.namespace = namespace
        self.owners = owners
        self.time = time
        self.logger = logger
        (changes, changeContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Returns the owner in which the machine was last seen, and the machine's namespace.
    public func owner() -> (name: String, client: any ResourceClient, namespace: String)? {
        guard let client, let machine else { return nil }
        return (ownerName, client, machine.namespace)
    }

    /// Whether the booted slot is known to be the committed one.
    public var isCommitted: Bool { report.map { $0.booted == $0.committed } ?? false }

    /// Returns what was last recorded, as metrics.
    public func metrics(isLeader: Bool) -> HostMetrics {
        HostMetrics(
            host: hostName, cluster: machine?.clusterName ?? "", report: report, health: health, resources: resources,
            isLeader: isLeader, databaseSize: databaseSize)
    }

    /// Watches the machine until it is cancelled, and calls `changed` with each new spec.
    public func watch(_ changed: @escaping @Sendable (HostSpec) async -> Void) async throws {
        while true {
            var found: (client: any ResourceClient, options: ListOptions)?
            let all = await owners()
            searched = [:]
            for owner in all where found == nil {
                do {
                    if let options = try await refresh(from: owner, changed) { found = (owner.client, options) }
                } catch let error as StatusError {
                    logger.debug(
                        "cannot sync the HostMachine",
                        metadata: ["owner": "\(owner.name)", "error": "\(error.message)"])
                }
            }
            try await time.sleep(for: Self.interval)
            if let found {
                await waitForChange(of: found.options, in: found.client)
            } else {
                try await waitForMachine(in: all)
            }
        }
    }

    /// Reads the machine from an owner. Returns the options for watching it, or `nil` if the owner does not have it.
    private func refresh(
        from owner: (name: String, client: any ResourceClient), _ changed: @Sendable (HostSpec) async -> Void
    ) async throws -> ListOptions? {
        let known = machine?.resourceVersion
        guard let (found, revision) = try await find(in: owner) else { return nil }
        // A status update completed during the read, so `found` may be stale.
        guard machine?.resourceVersion == known else { return try await refresh(from: owner, changed) }
        (ownerName, client) = owner
        let isNew = machine.map { HostSpec($0) } != HostSpec(found)
        machine = found
        if isNew { await changed(HostSpec(found).on(.local)) }
        try await deliver()
        var options = Self.options(selecting: found.name, in: namespace)
        options.resourceVersion = revision
        return options
    }

    /// Finds the host's machine. A site may have a hundred others, and an update changes all of them, so once the
    /// name is known, only that machine is requested.
    private func find(
        in owner: (name: String, client: any ResourceClient)
    ) async throws -> (HostMachine, revision: String)? {
        let known = names[owner.name].map { Self.options(selecting: $0, in: namespace) }
        for options in [known, ListOptions(namespace: namespace)].compactMap(\.self) {
            let list = try await owner.client.list(HostMachine.groupKind, options)
            let found = list.items.map(HostMachine.init(_:)).first { $0.hostName == hostName }
            names[owner.name] = found?.name
            if let found { return (found, list.resourceVersion) }
            searched[owner.name] = list.resourceVersion
        }
        return nil
    }

    private static func options(selecting machine: String, in namespace: String) -> ListOptions {
        var options = ListOptions(namespace: namespace)
        options.fieldSelector = "metadata.name=\(machine)"
        return options
    }

    /// Returns when an owner may have created the host's machine, or when it is time to look for other owners.
    private func waitForMachine(in owners: [(name: String, client: any ResourceClient)]) async throws {
        var waits: [(@Sendable () async throws -> Void)?] = [{ [time] in try await time.sleep(for: Self.idleInterval) }]
        for (name, client) in owners {
            guard let version = searched[name] else { continue }
            waits.append { [namespace, hostName] in
                var options = ListOptions(namespace: namespace)
                options.resourceVersion = version
                do {
                    for try await case .added(let added) in try await client.watch(HostMachine.groupKind, options)
                    where HostMachine(added).hostName == hostName { return }
                } catch {
                    // A failing owner is not read more often than an idle one.
                    await Signal().wait()
                }
            }
        }
        try await runTogether(waits)
    }

    /// Returns when the machine has changed in the owner, when the watch ends, or when it is time to check whether
    /// another owner has the machine now.
    private nonisolated func waitForChange(of options: ListOptions, in client: any ResourceClient) async {
        do {
            try await runTogether([
                { for try await _ in try await client.watch(HostMachine.groupKind, options) { return } },
                { [time] in try await time.sleep(for: Self.watchTimeout) },
            ])
        } catch {
            // The next read reports the error.
            logger.debug("the watch of the HostMachine failed", metadata: ["error": "\(error)"])
        }
    }

    /// Accepts the newest report, without waiting for a server.
    public func record(_ report: HostReport) {
        self.report = report
        changeContinuation.yield()
    }

    public func record(_ observation: HostObservation) {
        // The site's controllers watch system pods themselves, and a restart of one is no fault of the machine.
        verdict = HealthVerdict.evaluate(observation.health, requiringSystemPods: false)
        health = observation.health
        stageFailure = if case .failing(let message) = observation.health.stages { message } else { nil }
        hasDatastoreMember = observation.hasDatastoreMember ?? hasDatastoreMember
        failedDatastoreChecks = observation.health.datastoreMember == .healthy ? 0 : failedDatastoreChecks + 1
        // A disk that stalls for a moment fails one check, so only the second in a row changes the state.
        if failedDatastoreChecks != 1 || hasDatastoreMember == false { datastore = observation.datastore }
        apiServer = observation.apiServer
        failingComponents = observation.failingComponents
        changeContinuation.yield()
    }

    public func record(_ resources: ResourceUsage) {
        self.resources = resources
        changeContinuation.yield()
    }

    public func record(_ clock: ClockStatus) {
        self.clock = clock
        changeContinuation.yield()
    }

    public func record(hardwareFaults: [String]) {
        self.hardwareFaults = hardwareFaults
        changeContinuation.yield()
    }

    public func record(databaseSize: DatabaseSize?) { self.databaseSize = databaseSize }

    public func record(_ content: ContentStatus) {
        self.content = content
        changeContinuation.yield()
    }

    /// The hold on updates from the local UI, unless it has expired.
    public var updateHold: UpdateHold? { lastUpdateHold?.isActive(at: time.now) == true ? lastUpdateHold : nil }

    public func record(updateHold: UpdateHold?) {
        lastUpdateHold = updateHold
        changeContinuation.yield()
    }

    /// Tells the site that the host is about to reboot at a user's request, so that the site does not fence it.
    public func announceReboot() async {
        isRebooting = true
        await deliverIfPossible()
    }

    /// Tells the site that the host stays up after all.
    public func withdrawReboot() {
        isRebooting = false
        changeContinuation.yield()
    }

    /// Stores a user's request to take the host down.
    ///
    /// - Throws: `StatusError` if the cluster's API server has not stored it.
    public func request(_ disruption: DisruptionRequest) async throws {
        try await patchStatus { $0.requestedDisruption = disruption }
    }

    /// Stores how far the host is in the shutdown of its site.
    public func publish(_ shutdown: SiteShutdown) async throws {
        try await patchStatus { $0.shutdownStatus = shutdown }
    }

    /// Uses the grant that `granted` has. From then on, the site cannot revoke it.
    ///
    /// - Throws: `conflict` if the machine has changed since.
    public func claim(_ granted: HostMachine) async throws {
        try await patchStatus { machine in
            machine.resourceVersion = granted.resourceVersion
            machine.isRebooting = true
        }
        isRebooting = true
    }

    private func patchStatus(_ change: (inout HostMachine) -> Void) async throws {
        guard let client, let key = machine?.key else {
            throw StatusError(.serviceUnavailable, "the host has not reached its cluster's API server")
        }
        var patch = HostMachine(json: [:])
        change(&patch)
        _ = try await client.patch(
            key, .merge, patch.json, subresource: .status, WriteOptions(fieldManager: "corbel-agent"))
    }

    /// Delivers accepted reports, one at a time, until it is cancelled. Call it once.
    public func deliverChanges() async { for await _ in changes { await deliverIfPossible() } }

    /// Tries to deliver the newest report. A failed delivery is retried with the next report and the next read.
    public func deliverIfPossible() async {
        do {
            try await deliver()
        } catch {
            logger.debug("cannot deliver a report", metadata: ["error": "\(error)"])
        }
    }

    /// Holds reports back while a pivot moves the machine between owners.
    func hold(_ isHeld: Bool) { self.isHeld = isHeld }

    /// Delivers once no other delivery is in flight. Of two concurrent updates, the later one would get a conflict, and
    /// it may be the last before a reboot.
    private func deliver() async throws {
        while let delivery {
            // A cancelled task does not suspend below, and would spin.
            try Task.checkCancellation()
            await delivery.wait()
        }
        let end = Signal()
        delivery = end
        defer {
            delivery = nil
            end.send()
        }
        try await write()
    }

    /// Writes the newest report into the machine as it was last read. The next read resolves a conflict.
    private func write() async throws {
        guard !isHeld, time.uptime >= pausedUntil, let client, var updated = machine else { return }
        let before = updated
        let isReady = verdict == .healthy
        updated.isProvisioned = true
        updated.addresses = [MachineAddress(internalIP: address)]
        updated.observedGeneration = before.generation
        updated.isReady = isReady
        updated.set(
            Condition(
                .ready, Condition.Status(isReady), reason: isReady ? .healthy : .notHealthy,
                message: isReady ? "" : verdict?.description ?? ""), now: time.now)
        writeDatastore(into: &updated)
        updated.apiServer = apiServer
        updated.updateHold = updateHold
        // Without a report, the status still has the ID of the boot that has ended.
        if report != nil || isRebooting { updated.isRebooting = isRebooting }
        updated.stageFailure = stageFailure
        updated.failingComponents = failingComponents
        updated.reportAgentHealth(failingComponents, now: time.now)
        if let cpu = resources.cpu { updated.resources.cpu = cpu }
        if let memory = resources.memory { updated.resources.memory = memory }
        if let disk = resources.disk { updated.resources.disk = disk }
        // An empty report until the host has looked, so that nothing takes the content for complete.
        if updated.role == .controlPlane {
            updated.content = content ?? updated.content ?? ContentStatus(revisions: [])
        }
        if let clock { updated.clock = clock }
        if let hardwareFaults { updated.hardwareFaults = hardwareFaults }
        report?.write(into: &updated)
        guard updated != before else { return }
        do {
            let stored = try await client.updateStatus(updated, by: "corbel-agent")
            // A read may have found a newer version in the meantime.
            if machine?.resourceVersion == before.resourceVersion { machine = stored }
        } catch let error as StatusError where error.reason == .notFound {
            // The host has left its cluster and has nowhere to report to.
            machine = nil
        } catch let error as StatusError {
            pausedUntil = time.uptime + (error.retryAfter ?? .zero)
            throw error
        }
    }

    private func writeDatastore(into machine: inout HostMachine) {
        let isUnreachable = datastore == nil && failedDatastoreChecks > 1
        // A HostMachine is deleted only after the datastore has removed the member, which then stops.
        if datastore != nil || hasDatastoreMember == false || isUnreachable && machine.isDeleting {
            // In steps, so that the status of an idle site does not change.
            let usage = databaseSize.map { $0.usage / 10 * 10 } ?? machine.datastore?.usage
            machine.datastore = datastore
            machine.datastore?.usage = usage
        } else if isUnreachable, machine.datastore != nil {
            // The member still has its vote, so the rest of its last report stays, even if that precedes a reboot.
            machine.datastore?.isHealthy = false
            machine.datastore?.isLeader = false
        }
    }
}
