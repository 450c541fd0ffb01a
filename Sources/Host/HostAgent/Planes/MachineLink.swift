import CorbelAPI
import Effects
import HostStateMachine
import Logging
import ResourceClient

/// The host's HostMachine, in whichever plane it is: watches its spec, and writes the host's reports to its status.
actor MachineLink {
    /// The planes that may have the host's HostMachine, the authoritative one first.
    typealias Planes = @Sendable () async -> [(name: String, client: any ResourceClient)]

    /// The time between two consecutive reads.
    private static let pause = Duration.seconds(1)
    /// The time between two reads while no plane has a machine for the host.
    private static let idlePause = Duration.seconds(5)
    /// How long a watch may stay silent before the planes are searched again.
    private static let patience = Duration.seconds(15)

    private let hostName: String
    private let address: String
    private let namespace: String
    private let planes: Planes
    private let time: any TimeSource
    private let logger: Logger
    /// Wakes ``deliverNews()``. Several updates in the meantime become one delivery.
    private let news: AsyncStream<Void>
    private let newsArrival: AsyncStream<Void>.Continuation

    private var machine: HostMachine?
    /// The name of the machine in each plane that it was found in.
    private var names: [String: String] = [:]
    private var client: (any ResourceClient)?
    /// The name of the plane that `client` belongs to.
    private var planeName = ""
    /// The newest report on the host, whether it has been delivered or not; `nil` until there is one.
    private(set) var report: HostReport?
    /// The host's health at the last check; `nil` before the first one.
    private var verdict: HealthVerdict?
    /// The state of the host's etcd member; `nil` if it does not answer.
    private var etcd: JSONValue?
    private var hasEtcdMember: Bool?
    /// How many health checks in a row the member has failed.
    private var failedEtcdChecks = 0
    private var apiServer: APIServerAddress?
    /// The usage of CPU, memory and disk in per cent, by resource; empty until it is known.
    private var resources: [String: Int] = [:]
    /// Whether reports are held back during a pivot: the objects that it moves must not change meanwhile.
    private(set) var isHeld = false
    /// The uptime until which the plane has asked not to be contacted.
    private var pausedUntil = Duration.zero
    /// The end of the delivery that is in flight, if there is one.
    private var delivery: Signal?

    init(
        hostName: String, address: String, namespace: String, planes: @escaping Planes, time: any TimeSource,
        logger: Logger
    ) {
        self.hostName = hostName
        self.address = address
        self.namespace = namespace
        self.planes = planes
        self.time = time
        self.logger = logger
        (news, newsArrival) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Returns the plane in which the machine was last seen, and the machine's namespace.
    func plane() -> (name: String, client: any ResourceClient, namespace: String)? {
        guard let client, let machine else { return nil }
        return (planeName, client, machine.namespace)
    }

    /// Follows the machine until it is cancelled, and calls `changed` with each new spec.
    func follow(_ changed: @escaping @Sendable (HostSpec) async -> Void) async throws {
        while true {
            var found: (client: any ResourceClient, place: ListOptions)?
            for plane in await planes() where found == nil {
                do {
                    if let place = try await look(in: plane, changed) { found = (plane.client, place) }
                } catch let error as StatusError {
                    logger.debug("\(plane.name): \(error.message)")
                }
            }
            if let found { await waitForChange(of: found.place, in: found.client) }
            try await time.sleep(for: found == nil ? Self.idlePause : Self.pause)
        }
    }

    /// Reads the machine from a plane. Returns the options for watching it, or `nil` if the plane does not have it.
    private func look(
        in plane: (name: String, client: any ResourceClient), _ changed: @Sendable (HostSpec) async -> Void
    ) async throws -> ListOptions? {
        let known = machine?.resourceVersion
        guard let (found, revision) = try await find(in: plane) else { return nil }
        // A report was answered in the meantime: the machine found here may be older than that answer.
        guard machine?.resourceVersion == known else { return try await look(in: plane, changed) }
        (planeName, client) = plane
        let isNew = machine.map { HostSpec($0) } != HostSpec(found)
        machine = found
        if isNew { await changed(HostSpec(found)) }
        try await deliver()
        var place = Self.place(of: found.name, in: namespace)
        place.resourceVersion = revision
        return place
    }

    /// Finds the host's machine. A site may have a hundred others, and an update changes all of them, so once the
    /// name is known, only that machine is requested.
    private func find(
        in plane: (name: String, client: any ResourceClient)
    ) async throws -> (HostMachine, revision: String)? {
        let known = names[plane.name].map { Self.place(of: $0, in: namespace) }
        for place in [known, ListOptions(namespace: namespace)].compactMap(\.self) {
            let list = try await plane.client.list(HostMachine.groupKind, place)
            let found = list.items.map(HostMachine.init(_:)).first { $0.hostName == hostName }
            names[plane.name] = found?.name
            if let found { return (found, list.resourceVersion) }
        }
        return nil
    }

    private static func place(of machine: String, in namespace: String) -> ListOptions {
        var options = ListOptions(namespace: namespace)
        options.fieldSelector = "metadata.name=\(machine)"
        return options
    }

    /// Returns when the machine has changed in the plane, when the watch ends, or when it is time to check whether
    /// another plane has the machine now.
    private nonisolated func waitForChange(of place: ListOptions, in client: any ResourceClient) async {
        do {
            try await runTogether([
                { for try await _ in try await client.watch(HostMachine.groupKind, place) { return } },
                { [time] in try await time.sleep(for: Self.patience) },
            ])
        } catch {
            // The next read reports the error.
            logger.debug("watch: \(error)")
        }
    }

    /// Accepts the newest report, without waiting for a server.
    func take(_ report: HostReport) {
        self.report = report
        newsArrival.yield()
    }

    func take(_ observation: HostObservation) {
        // The site's controllers watch system pods themselves, and a restart of one is no fault of the machine.
        verdict = HealthVerdict.judge(observation.health, requiringSystemPods: false)
        hasEtcdMember = observation.hasEtcdMember ?? hasEtcdMember
        failedEtcdChecks = observation.health.etcdMember == .healthy ? 0 : failedEtcdChecks + 1
        // A disk that stalls for a moment fails one check, so only the second in a row changes the state.
        if failedEtcdChecks != 1 || hasEtcdMember == false { etcd = observation.etcd }
        apiServer = observation.apiServer
        newsArrival.yield()
    }

    func take(_ resources: [String: Int]) {
        self.resources = resources
        newsArrival.yield()
    }

    /// Delivers accepted reports, one at a time, until it is cancelled. Call it once.
    func deliverNews() async { for await _ in news { await deliverIfPossible() } }

    /// Tries to deliver the newest report. A failed delivery is retried with the next report and the next read.
    func deliverIfPossible() async {
        do {
            try await deliver()
        } catch {
            logger.debug("cannot deliver a report yet: \(error)")
        }
    }

    /// Holds reports back while a pivot moves the machine between planes.
    func hold(_ isHeld: Bool) { self.isHeld = isHeld }

    /// Delivers once no other delivery is in flight. Two at once would update the same version of the machine, and
    /// the plane would refuse the later one, which may be the last before a reboot.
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
        updated.json["status", "addresses"] = [["type": "InternalIP", "address": .string(address)]]
        updated.json["status", "observedGeneration"] = JSONValue(before.generation)
        updated.json["status", "ready"] = .bool(isReady)
        updated.set(
            Condition(
                "Ready", Condition.Status(isReady), reason: isReady ? "Healthy" : "NotHealthy",
                message: isReady ? "" : verdict?.description ?? ""), now: time.now)
        writeEtcd(into: &updated)
        updated.apiServer = apiServer
        for (name, percent) in resources { updated.json["status", "resources", name] = JSONValue(percent) }
        report?.write(into: &updated)
        guard updated != before else { return }
        do {
            let answer = try await client.updateStatus(updated, by: "corbel-agent")
            // A read may have found a newer version in the meantime.
            if machine?.resourceVersion == before.resourceVersion { machine = answer }
        } catch let error as StatusError where error.reason == .notFound {
            // The host has left its cluster and has nowhere to report to.
            machine = nil
        } catch let error as StatusError {
            pausedUntil = time.uptime + (error.retryAfter ?? .zero)
            throw error
        }
    }

    private func writeEtcd(into machine: inout HostMachine) {
        let isSilent = etcd == nil && failedEtcdChecks > 1
        // A HostMachine is deleted only after etcd has removed the member, which then stops.
        if etcd != nil || hasEtcdMember == false || isSilent && machine.isDeleting {
            machine.json["status", "etcd"] = etcd
        } else if isSilent, machine.json["status", "etcd"] != nil {
            // The member still has its vote, so the rest of its last report stays, even if that precedes a reboot.
            machine.json["status", "etcd", "healthy"] = false
            machine.json["status", "etcd", "leader"] = false
        }
    }
}
