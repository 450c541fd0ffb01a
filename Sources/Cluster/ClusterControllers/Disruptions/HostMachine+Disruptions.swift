import CorbelAPI

// What a requester does with its request. ``DisruptionReconciler`` does the rest.

extension HostMachine {
    /// Returns `wanted` with the progress that the stored request of the same requester has made.
    func merged(_ wanted: DisruptionRequest) -> DisruptionRequest {
        var request = disruption(of: wanted.requester) ?? wanted
        request.host = self.hostName
        request.impact = wanted.impact
        request.waivers = wanted.waivers
        request.taskID = wanted.taskID
        return request
    }

    /// Stores a request, or updates what its requester decides.
    mutating func request(_ wanted: DisruptionRequest) { store(merged(wanted)) }

    /// Removes a request. The node is uncordoned at once.
    mutating func withdrawDisruption(of requester: String) {
        self.disruptions.removeAll { $0.requester == requester }
    }

    /// Ends a request. If the host may have been down, its node stays cordoned until it can run pods again.
    mutating func endDisruption(of requester: String, now: Timestamp) {
        guard let request = disruption(of: requester), [.granted, .returning].contains(request.phase) else {
            return withdrawDisruption(of: requester)
        }
        store(request.entering(.returning, now: now))
    }

    mutating func store(_ request: DisruptionRequest) {
        if let index = self.disruptions.firstIndex(where: { $0.requester == request.requester }) {
            self.disruptions[index] = request
        } else {
            self.disruptions.append(request)
        }
    }

    /// Whether a user has switched the host off, and nobody has switched it on since.
    var isSwitchedOff: Bool { self.disruptions.contains { $0.reason == .powerOff && $0.phase == .granted } }
}

extension DisruptionRequest {
    /// Creates the request to drain a host that leaves its pool.
    init(removing machine: Machine) { self.init(.removal, by: machine.name, waivers: [.windows, .systemPods]) }

    func entering(_ phase: Phase, now: Timestamp) -> DisruptionRequest {
        guard phase != self.phase else { return self }
        var next = self
        next.phase = phase
        next.since = now
        if !next.isActive {
            next.drainStart = nil
            next.hasMovedLeader = false
        }
        return next
    }
}

extension ClusterScope {
    /// Stores the request for the removal of `machine`, and withdraws those of the other machines of its pool.
    func requestRemoval(of machine: Machine?, among pool: [Machine], _ decision: inout Decision) {
        for member in pool where !member.isDeleting && !decision.hasWritten(member) {
            guard let host = hostMachine(of: member) else { continue }
            var changed = host
            if member.name == machine?.name {
                changed.request(DisruptionRequest(removing: member))
            } else {
                changed.withdrawDisruption(of: member.name)
            }
            decision.update(changed, from: host)
        }
    }
}
