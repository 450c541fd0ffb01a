import ControlLoop
import CorbelAPI
import HostStateMachine

/// Three hosts that elect a leader and pass the virtual IP on, with `LeaderElection` and `EndpointPolicy`.
struct EndpointModel: ServiceModel {
    static let interval = Duration.milliseconds(200)
    static let phases = (faults: Duration.seconds(300), calm: Duration.seconds(90))
    private static let address = "192.0.2.10"
    private static let lease = Lease.key(namespace: "default", name: "leader")

    private struct Host {
        let name: String
        var election: LeaderElection?
        var term: Int?
        /// The term in which the host has acquired the address that it has, and when that term ended.
        var holding: (term: Int, end: Timestamp?)?
        var handsOverSince: Timestamp?
        var downUntil: Timestamp
        var cutOffUntil: Timestamp
        /// Until then, its requests for the lease time out, although it has a quorum.
        var slowUntil = Timestamp(seconds: 0)
    }

    private var hosts: [Host]
    private var stored: Lease?
    /// The annotations of the lease.
    private var recorded: (address: String, term: Int)?
    /// Until then, a device that is no host has the address.
    private let foreignUntil: Timestamp
    private var faultsUntil: Timestamp

    init(_ run: inout ServiceRun) {
        let now = run.now
        hosts = ["a", "b", "c"].map { Host(name: $0, downUntil: now, cutOffUntil: now) }
        foreignUntil = run.rng.bool(probability: 0.25) ? run.end(after: .zero ... .seconds(100)) : now
        faultsUntil = foreignUntil
    }

    mutating func injectFault(_ run: inout ServiceRun) {
        guard run.rng.bool(probability: 0.006), let index = hosts.firstIndex(where: { $0.term != nil }) else { return }
        let (kind, end) = (run.rng.fraction(), run.end(after: .seconds(1) ... .seconds(40)))
        if kind < 0.4 {
            run.log("\(hosts[index].name) hands over")
            hosts[index].handsOverSince = run.now
            elect(.release, on: index, &run)
            for other in hosts.indices where other != index { elect(.leaseReleased, on: other, &run) }
            return
        }
        let victim = kind < 0.8 ? index : (index + 1) % hosts.count
        faultsUntil = max(faultsUntil, end)
        if kind < 0.5 {
            run.log("\(hosts[victim].name) is overloaded")
            hosts[victim].slowUntil = end
        } else if run.rng.bool(probability: 0.5) {
            run.log("\(hosts[victim].name) loses its API server")
            hosts[victim].cutOffUntil = end
        } else {
            run.log("\(hosts[victim].name) loses power")
            hosts[victim] = Host(name: hosts[victim].name, downUntil: end, cutOffUntil: run.now)
        }
    }

    mutating func step(_ run: inout ServiceRun) {
        for index in hosts.indices where hosts[index].downUntil <= run.now {
            if hosts[index].election == nil {
                hosts[index].election = LeaderElection(.init(identity: hosts[index].name, lease: Self.lease))
            }
            elect(.tick, on: index, &run)
            keepAddress(on: index, &run)
        }
        // A former leader sees its successor within a step.
        for index in hosts.indices where hosts[index].holding?.end != nil { keepAddress(on: index, &run) }
        let holders = hosts.filter { $0.holding != nil }
        let names = holders.map(\.name)
        run.require(
            holders.count { $0.handsOverSince == nil } <= 1, "only a handover shares the virtual IP", "\(names) have it"
        )
        run.require(
            holders.isEmpty || foreignUntil <= run.now, "no foreign device loses its address", "\(names) have it")
    }

    private mutating func keepAddress(on index: Int, _ run: inout ServiceRun) {
        let (host, isConnected) = (hosts[index], hosts[index].cutOffUntil <= run.now)
        if let term = host.term, let holding = host.holding, holding.term != term {
            hosts[index].holding = (term, nil)
            recorded = (Self.address, term)
        } else if let holding = host.holding, holding.term != host.term {
            let end = holding.end ?? run.now
            hosts[index].holding?.end = end
            let lingers = EndpointPolicy.lingers(
                after: holding.term,
                host.handsOverSince != nil ? .handsOver : isConnected ? .missedRenewal : .cannotServe,
                announced: isConnected ? recorded?.term : nil, elapsed: run.now - end)
            if lingers { return }
            run.log("\(host.name) releases the virtual IP")
            hosts[index].holding = nil
            let isTaken = hosts.contains { $0.holding != nil }
            let isUndisturbed = host.handsOverSince.map { faultsUntil + .seconds(1) < $0 } ?? false
            run.require(isTaken || !isUndisturbed, "a handover leaves no gap", "no host follows \(host.name)")
            let isOnlySlow = isConnected && host.handsOverSince == nil && run.now - end < .seconds(40)
            run.require(
                recorded?.term != holding.term || !isOnlySlow, "overload leaves no gap", "no host follows \(host.name)")
        }
        if host.handsOverSince != nil {
            let end = run.end(after: .seconds(5) ... .seconds(30))
            hosts[index] = Host(name: host.name, downUntil: end, cutOffUntil: run.now)
            faultsUntil = max(faultsUntil, end)
        }
        guard let term = host.term, hosts[index].holding == nil, isConnected else { return }
        if EndpointPolicy.needsProbe(of: Self.address, recorded: recorded?.address), run.now < foreignUntil { return }
        run.log("\(host.name) acquires the virtual IP")
        hosts[index].holding = (term, nil)
        recorded = (Self.address, term)
    }

    private mutating func elect(_ event: LeaderElection.Event, on index: Int, _ run: inout ServiceRun) {
        let actions = hosts[index].election?.handle(event, now: run.now, wallClock: run.now, random: run.rng.fraction())
        let failure =
            max(hosts[index].cutOffUntil, hosts[index].slowUntil) > run.now ? StatusError(.timeout, "no response") : nil
        for action in actions ?? [] {
            switch action {
            case .startLeading(let term): hosts[index].term = term
            case .stopLeading: hosts[index].term = nil
            case .read: elect(failure.map { .failed($0) } ?? .read(stored), on: index, &run)
            case .write(let mutation): elect(failure.map { .failed($0) } ?? write(mutation), on: index, &run)
            }
        }
    }

    private mutating func write(_ mutation: Mutation) -> LeaderElection.Event {
        switch mutation {
        case .create(let object) where stored == nil,
            .update(let object) where object.resourceVersion == stored?.resourceVersion:
            var lease = Lease(object)
            lease.resourceVersion = "\((Int(object.resourceVersion) ?? 0) + 1)"
            stored = lease
            return .written(lease)
        default: return .failed(StatusError(.conflict, "the lease has changed"))
        }
    }

    func disorder(_ run: ServiceRun) -> String? {
        let holders = hosts.filter { $0.holding != nil }
        return holders.count == 1 && holders[0].term != nil ? nil : "\(holders.map(\.name)) have the virtual IP"
    }
}
