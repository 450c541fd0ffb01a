import ControlLoop
import CorbelAPI
import ClusterControllers

/// A `ControllerStateMachine` while its process lives, and the positions of its watches.
struct ControllerProcess: Sendable {
    let life: Int
    var machine: ControllerStateMachine
    /// The revision up to which each kind has been delivered.
    var cursors: [GroupKind: Int] = [:]
    /// Whether a delivery is planned. No further one is needed until then.
    var isAwaitingNews = false
    var tick: Timestamp?

    /// Whether a plane has changed one of these kinds since the last delivery.
    func isBehind(_ plane: SimulatedPlane, _ kinds: [GroupKind]) -> Bool {
        kinds.contains { kind in cursors[kind].map { $0 < plane.revision(of: kind) } ?? false }
    }
}

/// The shell around the reconcilers: requests take time, and may get lost.
extension SimulatedWorld {
    private static let requestTime = Duration.milliseconds(2)...Duration.milliseconds(20)
    private static let watchTime = Duration.milliseconds(5)...Duration.milliseconds(50)
    /// How long the shell waits for an answer.
    private static let patience = Duration.seconds(10)

    func isCurrent(_ id: ProcessID, _ life: Int) -> Bool { self[id]?.life == life }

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

    private func plane(of id: ProcessID) -> PlaneID {
        switch id {
        case .hub: .hub
        case .site(let host): .site(machines[host].site)
        }
    }

    mutating func start(_ id: ProcessID, _ reconcilers: [any Reconciler]) {
        lives += 1
        let machine = ControllerStateMachine(reconcilers: reconcilers)
        self[id] = ControllerProcess(life: lives, machine: machine)
        for action in machine.start() { send(action, from: id) }
    }

    mutating func stop(_ id: ProcessID) { self[id] = nil }

    mutating func feed(_ id: ProcessID, _ events: ControllerStateMachine.Event...) { feed(id, events) }

    private mutating func feed(_ id: ProcessID, _ events: [ControllerStateMachine.Event]) {
        let draw = chance.fraction()
        let (now, clock) = (now, wallClock(of: id.host))
        guard let actions = self[id]?.machine.handle(events, now: now, wallClock: clock, random: draw) else {
            return
        }
        for action in actions { send(action, from: id) }
        planTick(of: id)
    }

    private mutating func planTick(of id: ProcessID) {
        guard let process = self[id], let wake = process.machine.nextWake(now: now) else { return }
        if let planned = process.tick, planned <= wake { return }
        self[id]?.tick = wake
        eventQueue.plan(.tick(id, life: process.life), at: max(wake, now))
    }

    mutating func handleTick(_ id: ProcessID, _ life: Int) {
        guard isCurrent(id, life), let tick = self[id]?.tick, tick <= now else { return }
        self[id]?.tick = nil
        feed(id, .tick)
    }

    private mutating func send(_ action: ControllerStateMachine.Action, from id: ProcessID) {
        guard let life = self[id]?.life else { return }
        let delay = chance.duration(Self.requestTime)
        switch action {
        case .list(let kind):
            self[id]?.cursors[kind] = nil
            plan(.request(id, life: life, .list(kind)), in: delay)
        case .read(let key): plan(.request(id, life: life, .read(key)), in: delay)
        case .perform(let work): plan(.request(id, life: life, .perform(work, results: [])), in: delay)
        case .waits(let key, let waits): observe(.waits(key, waits))
        }
    }

    /// Whether the plane currently answers a process.
    private func answers(_ id: ProcessID) -> Bool {
        switch id {
        case .hub: hubIsUp
        case .site(let host): siteAnswers(host) && certificatesAreValid(on: host)
        }
    }

    private mutating func isLost() -> Bool {
        now < networkIsLossyUntil && chance.chance(Double(lossPercent) / 100)
    }

    mutating func carryOut(_ request: ControllerRequest, of id: ProcessID, _ life: Int) {
        guard isCurrent(id, life) else { return }
        switch request {
        case .list(let kind):
            guard answers(id), !isLost() else { return repeatLater(request, of: id, life) }
            let plane = self[plane(of: id)]
            self[id]?.cursors[kind] = plane.revision
            feed(id, .listed(kind, plane.snapshot.list(kind), resourceVersion: String(plane.revision)))
        case .read(let key):
            guard answers(id), !isLost() else { return repeatLater(request, of: id, life) }
            feed(id, .read(key, self[plane(of: id)].snapshot[key]))
        case .perform(let work, let results): carryOut(work, results, of: id, life)
        }
    }

    private mutating func repeatLater(_ request: ControllerRequest, of id: ProcessID, _ life: Int) {
        plan(.request(id, life: life, request), in: chance.duration(.milliseconds(500)...(.seconds(5))))
    }

    private mutating func carryOut(
        _ work: ControllerStateMachine.Work, _ results: [ControllerStateMachine.WriteResult], of id: ProcessID,
        _ life: Int
    ) {
        let intent = work.mutations[results.count]
        let result = write(intent, by: id, work.key.reconciler)
        let all = results + [result]
        let isOver = work.next(after: all) == nil
        let delay = result == .unanswered ? Self.patience : chance.duration(Self.requestTime)
        if isOver {
            plan(.answer(id, life: life, .performed(work.key, all)), in: delay)
        } else {
            plan(.request(id, life: life, .perform(work, results: all)), in: delay)
        }
    }

    private mutating func write(
        _ intent: Mutation, by id: ProcessID, _ author: String
    ) -> ControllerStateMachine.WriteResult {
        guard answers(id) else { return .unanswered }
        let isLost = isLost()
        // Half of the lost requests never arrive; of the others, only the answer is lost.
        if isLost, chance.chance(0.5) { return .unanswered }
        do {
            let stored = try perform(intent, on: plane(of: id), author)
            return isLost ? .unanswered : .done(stored)
        } catch {
            return isLost ? .unanswered : .failed(error)
        }
    }

    /// Performs a write, after showing it to the invariants.
    mutating func perform(
        _ intent: Mutation, on plane: PlaneID, _ author: String
    ) throws(StatusError) -> Unstructured? {
        observe(.write(intent, plane, author: author))
        let stored: Unstructured?
        switch plane {
        case .hub:
            trace.mix(UInt64(hub.revision))
            stored = try hub.perform(intent, now: now)
        case .site(let site):
            trace.mix(UInt64(sites[site].plane.revision))
            if case .evict(let pod, _) = intent { try throwIfDrainFails(pod, at: site) }
            stored = try sites[site].plane.perform(intent, now: now)
        }
        observe(.wrote(stored, intent, plane, author: author))
        return stored
    }

    // MARK: Watches

    /// Plans a delivery for every process whose plane has changed.
    mutating func announceNews() {
        announce(hub.takeChangedKinds(), to: .hub)
        for site in sites.indices where sites[site].plane.hasChanged {
            let kinds = sites[site].plane.takeChangedKinds()
            for host in sites[site].hosts where siteProcesses[host] != nil { announce(kinds, to: .site(host: host)) }
        }
    }

    private mutating func announce(_ kinds: [GroupKind], to id: ProcessID) {
        guard !kinds.isEmpty, let life = self[id]?.life, isBehind(id, kinds) else { return }
        self[id]?.isAwaitingNews = true
        let slow = now < watchesAreSlowUntil ? watchDelay : .zero
        plan(.watch(id, life: life), in: chance.duration(Self.watchTime) + slow)
    }

    /// Whether a process has yet to learn of a change of these kinds, and nothing is on its way to it.
    private func isBehind(_ id: ProcessID, _ kinds: [GroupKind]) -> Bool {
        guard let process = self[id], !process.isAwaitingNews else { return false }
        switch id {
        case .hub: return process.isBehind(hub, kinds)
        case .site(let host): return process.isBehind(sites[machines[host].site].plane, kinds)
        }
    }

    mutating func deliverNews(to id: ProcessID, _ life: Int) {
        guard isCurrent(id, life), let cursors = self[id]?.cursors else { return }
        guard answers(id) else {
            // The watch is interrupted, and resumes where it was once the plane answers.
            return plan(.watch(id, life: life), in: .seconds(1))
        }
        let plane = self[plane(of: id)]
        var news = plane.changes(after: cursors)
        self[id]?.isAwaitingNews = false
        self[id]?.cursors = cursors.mapValues { $0 >= plane.compacted ? plane.revision : $0 }
        // Each kind has a watch of its own, and one of them may fall behind the others.
        if now < watchesAreSlowUntil, chance.chance(0.5), let late = chance.pick(news)?.kind {
            news.removeAll { $0.kind == late }
            self[id]?.isAwaitingNews = true
            self[id]?.cursors[late] = cursors[late]
            plan(.watch(id, life: life), in: watchDelay)
        }
        for (kind, event) in news {
            if case .expired = event { self[id]?.cursors[kind] = nil }
        }
        guard !news.isEmpty else { return }
        let events = news.map { ControllerStateMachine.Event.watched($0.kind, $0.event) }
        feed(id, now < watchesAreDoubledUntil ? events + events : events)
    }

    /// What reconcilers still want to write, although nothing wakes them any more.
    var restless: [String] {
        let ids = [ProcessID.hub] + machines.indices.map { ProcessID.site(host: $0) }
        return ids.flatMap { id in
            let wanted = self[id]?.machine.wanted(wallClock: wallClock(of: id.host)) ?? []
            return wanted.map { work in
                let targets = work.mutations.compactMap(\.target).map(\.description).joined(separator: ", ")
                return "\(work.key.reconciler) was not triggered for \(work.key.key): it would write \(targets)"
            }
        }
    }

    // MARK: The hub's process

    mutating func startHub() {
        hubIsUp = true
        tell("the hub starts")
        startHeartbeatChecks()
        start(
            .hub,
            Reconcilers.hub(resolver: configuration.resolver) { text throws(YAMLSyntaxError) in
                // JSON, a subset of YAML, is enough here.
                do {
                    return try JSONValue(parsing: Array(text.utf8))
                } catch {
                    throw YAMLSyntaxError(line: 1, column: 1)
                }
            } + Reconcilers.bootstrapPlane() + configuration.plantedAtHub)
    }

    mutating func killHub(for off: Duration) {
        guard hubIsUp else { return }
        tell("the hub is killed")
        hubIsUp = false
        stop(.hub)
        plan(.hubStarts, in: off)
    }
}
