import ClusterControllers
import ControlLoop
import CorbelAPI
import EdgeClusterController
import FleetRollouts

/// The I/O of controller processes: requests take time, and may be lost.
extension SimulatedWorld {
    private static let requestTime = Duration.milliseconds(2)...Duration.milliseconds(20)
    private static let watchTime = Duration.milliseconds(5)...Duration.milliseconds(50)
    private static let requestTimeout = Duration.seconds(10)

    func isCurrent(_ id: ProcessID, _ incarnation: Int) -> Bool { self[id]?.incarnation == incarnation }

    private subscript(id: ProcessID) -> ControllerProcess? {
        _read {
            switch id {
            case .hub: yield hubProcess
            case .site(let host): yield siteProcesses[host]
            }
        }
        _modify {
            switch id {
            case .hub: yield &hubProcess
            case .site(let host): yield &siteProcesses[host]
            }
        }
    }

    func server(of id: ProcessID) -> APIServerID {
        switch id {
        case .hub: .hub
        case .site(let host): .site(machines[host].site)
        }
    }

    mutating func start(_ id: ProcessID, _ reconcilers: [any Reconciler]) {
        processCount += 1
        let machine = ControllerStateMachine(reconcilers: reconcilers)
        self[id] = ControllerProcess(incarnation: processCount, machine: machine)
        for action in machine.start() { send(action, from: id) }
    }

    mutating func stop(_ id: ProcessID) { self[id] = nil }

    mutating func feed(_ id: ProcessID, _ events: ControllerStateMachine.Event...) { feed(id, events) }

    private mutating func feed(_ id: ProcessID, _ events: [ControllerStateMachine.Event]) {
        let draw = rng.fraction()
        let (now, clock) = (now, wallClock(of: id.host))
        guard let actions = self[id]?.machine.handle(events, now: now, wallClock: clock, random: draw) else {
            return
        }
        for action in actions { send(action, from: id) }
        scheduleTick(of: id)
    }

    private mutating func scheduleTick(of id: ProcessID) {
        guard let process = self[id], let wake = process.machine.nextWake(now: now) else { return }
        if let scheduled = process.tick, scheduled <= wake { return }
        self[id]?.tick = wake
        eventQueue.schedule(.tick(id, incarnation: process.incarnation), at: max(wake, now))
    }

    mutating func handleTick(_ id: ProcessID, _ incarnation: Int) {
        guard isCurrent(id, incarnation), let tick = self[id]?.tick, tick <= now else { return }
        self[id]?.tick = nil
        feed(id, .tick)
    }

    private mutating func send(_ action: ControllerStateMachine.Action, from id: ProcessID) {
        guard let incarnation = self[id]?.incarnation else { return }
        let delay = rng.duration(Self.requestTime)
        switch action {
        case .list(let kind):
            self[id]?.cursors[kind] = nil
            schedule(.request(id, incarnation: incarnation, .list(kind)), in: delay)
        case .unwatch(let kind): self[id]?.cursors[kind] = nil
        // Simulated revisions embed their layers.
        case .load: break
        case .read(let key): schedule(.request(id, incarnation: incarnation, .read(key)), in: delay)
        case .perform(let work):
            schedule(.request(id, incarnation: incarnation, .perform(work, results: [])), in: delay)
        case .waits(let key, let waits): observe(.waits(key, waits))
        }
    }

    func canReachServer(_ id: ProcessID) -> Bool {
        switch id {
        case .hub: hubIsUp
        case .site(let host): canReachSite(host) && certificatesAreValid(on: host)
        }
    }

    private mutating func isLost() -> Bool {
        now < networkIsLossyUntil && rng.bool(probability: Double(lossPercent) / 100)
    }

    mutating func execute(_ request: ControllerRequest, of id: ProcessID, _ incarnation: Int) {
        guard isCurrent(id, incarnation) else { return }
        switch request {
        case .list(let kind):
            guard canReachServer(id), !isLost() else { return retryLater(request, of: id, incarnation) }
            let server = self[server(of: id)]
            self[id]?.cursors[kind] = server.revision
            feed(id, .listed(kind, server.snapshot.list(kind), resourceVersion: String(server.revision)))
        case .read(let key):
            guard canReachServer(id), !isLost() else { return retryLater(request, of: id, incarnation) }
            feed(id, .read(key, self[server(of: id)].snapshot[key]))
        case .perform(let work, let results): execute(work, results, of: id, incarnation)
        }
    }

    private mutating func retryLater(_ request: ControllerRequest, of id: ProcessID, _ incarnation: Int) {
        schedule(.request(id, incarnation: incarnation, request), in: rng.duration(.milliseconds(500)...(.seconds(5))))
    }

    private mutating func execute(
        _ work: ControllerStateMachine.Work, _ results: [ControllerStateMachine.WriteResult], of id: ProcessID,
        _ incarnation: Int
    ) {
        let mutation = work.mutations[results.count]
        let result = write(mutation, by: id, work.key.reconciler)
        let all = results + [result]
        let isOver = work.next(after: all) == nil
        let delay = result == .noResponse ? Self.requestTimeout : rng.duration(Self.requestTime)
        if isOver {
            schedule(.response(id, incarnation: incarnation, .performed(work.key, all)), in: delay)
        } else {
            schedule(.request(id, incarnation: incarnation, .perform(work, results: all)), in: delay)
        }
    }

    mutating func write(
        _ mutation: Mutation, by id: ProcessID, _ author: String
    ) -> ControllerStateMachine.WriteResult {
        guard canReachServer(id) else { return .noResponse }
        let isLost = isLost()
        // In half of the cases the request is lost, and otherwise only the response.
        if isLost, rng.bool(probability: 0.5) { return .noResponse }
        do {
            let stored = try perform(mutation, on: server(of: id), author)
            return isLost ? .noResponse : .done(stored)
        } catch {
            return isLost ? .noResponse : .failed(error)
        }
    }

    /// Performs a write, after showing it to the invariants.
    mutating func perform(
        _ mutation: Mutation, on server: APIServerID, _ author: String
    ) throws(StatusError) -> Unstructured? {
        observe(.write(mutation, server, author: author))
        let before = tracesDetails ? mutation.target.flatMap { self[server].snapshot[$0] } : nil
        let stored: Unstructured?
        switch server {
        case .hub:
            trace.mix(UInt64(hub.revision))
            stored = try hub.perform(mutation, now: now)
        case .site(let site):
            trace.mix(UInt64(sites[site].apiServer.revision))
            if case .evict(let pod, _) = mutation { try throwIfDrainFails(pod, at: site) }
            stored = try sites[site].apiServer.perform(mutation, now: now)
        }
        // A deletion returns nothing, even if finalizers keep the object.
        logChange(from: before, to: stored ?? before.flatMap { self[server].snapshot[$0.key] }, on: server)
        observe(.wrote(stored, mutation, server, author: author))
        return stored
    }

    // MARK: Watches

    /// Schedules a watch delivery for every process whose API server has changed.
    mutating func scheduleWatchDeliveries() {
        scheduleDelivery(hub.popChangedKinds(), to: .hub)
        for site in sites.indices where sites[site].apiServer.hasChanged {
            let kinds = sites[site].apiServer.popChangedKinds()
            for host in sites[site].hosts where siteProcesses[host] != nil {
                scheduleDelivery(kinds, to: .site(host: host))
            }
        }
    }

    private mutating func scheduleDelivery(_ kinds: [GroupKind], to id: ProcessID) {
        guard !kinds.isEmpty, let incarnation = self[id]?.incarnation, isBehind(id, kinds) else { return }
        self[id]?.hasPendingDelivery = true
        let slow = now < watchesAreSlowUntil ? watchDelay : .zero
        schedule(.watch(id, incarnation: incarnation), in: rng.duration(Self.watchTime) + slow)
    }

    /// Whether a process has not seen a change of one of `kinds`, and no delivery is scheduled.
    private func isBehind(_ id: ProcessID, _ kinds: [GroupKind]) -> Bool {
        guard let process = self[id], !process.hasPendingDelivery else { return false }
        switch id {
        case .hub: return process.isBehind(hub, kinds)
        case .site(let host): return process.isBehind(sites[machines[host].site].apiServer, kinds)
        }
    }

    mutating func deliverWatchEvents(to id: ProcessID, _ incarnation: Int) {
        guard isCurrent(id, incarnation), let cursors = self[id]?.cursors else { return }
        guard canReachServer(id) else {
            // The watch resumes from its cursors once the server is reachable.
            return schedule(.watch(id, incarnation: incarnation), in: .seconds(1))
        }
        let server = self[server(of: id)]
        var pending = server.changes(after: cursors)
        self[id]?.hasPendingDelivery = false
        self[id]?.cursors = cursors.mapValues { $0 >= server.compacted ? server.revision : $0 }
        // Each kind has a watch of its own, and one of them may fall behind the others.
        if now < watchesAreSlowUntil, rng.bool(probability: 0.5), let late = rng.pick(pending)?.kind {
            pending.removeAll { $0.kind == late }
            self[id]?.hasPendingDelivery = true
            self[id]?.cursors[late] = cursors[late]
            schedule(.watch(id, incarnation: incarnation), in: watchDelay)
        }
        for (kind, event) in pending {
            if case .expired = event { self[id]?.cursors[kind] = nil }
        }
        guard !pending.isEmpty else { return }
        let events = pending.map { ControllerStateMachine.Event.watched($0.kind, $0.event) }
        feed(id, now < watchesAreDuplicatedUntil ? events + events : events)
    }

    /// The mutations that reconcilers would return now, although no event has triggered them.
    var missedReconciles: [String] {
        let ids = [ProcessID.hub] + machines.indices.map { ProcessID.site(host: $0) }
        return ids.flatMap { id in
            let wanted = self[id]?.machine.pendingMutations(wallClock: wallClock(of: id.host)) ?? []
            return wanted.map { work in
                let targets = work.mutations.compactMap(\.target).map(\.description).joined(separator: ", ")
                return "\(work.key.reconciler) was not triggered for \(work.key.key): it would write \(targets)"
            }
        }
    }

    // MARK: The hub's process

    mutating func startHub() {
        hubIsUp = true
        log("the hub starts")
        startHeartbeatChecks()
        let gate = runsRollouts ? ApprovalGate(requiresForecasts: false) : nil
        start(
            .hub,
            Reconcilers.hub(resolver: configuration.resolver, gate: gate) { text throws(YAMLSyntaxError) in
                // JSON, a subset of YAML, is enough here.
                do {
                    return try JSONValue(parsing: Array(text.utf8))
                } catch {
                    throw YAMLSyntaxError(line: 1, column: 1)
                }
            } + Reconcilers.bootstrap() + configuration.plantedAtHub)
    }

    mutating func killHub(for off: Duration) {
        guard hubIsUp else { return }
        log("the hub is killed")
        hubIsUp = false
        stop(.hub)
        schedule(.hubStarts, in: off)
    }
}
