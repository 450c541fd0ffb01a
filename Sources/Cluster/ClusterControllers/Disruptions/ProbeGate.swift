import ControlLoop
public import CorbelAPI
import Disruption

/// Decides whether the layers' `readyToProceed` probes let a working host go down.
///
/// Its callers never hold back a join, or the removal of a failed host: storage may recover only after those.
struct ProbeGate {
    /// The time between two checks. The probed objects are polled, so no event reports a change.
    static let interval = Duration.seconds(10)

    private let scope: ClusterScope
    private let probes: [(layer: String, probe: ReadinessProbe)]

    init(_ scope: ClusterScope) {
        self.scope = scope
        let layers = scope.updatePolicy.ignoresProbes ? [] : scope.revision?.layers ?? []
        probes = layers.flatMap { layer in layer.readyToProceed.map { (layer.name, $0) } }
    }

    var isEmpty: Bool { probes.isEmpty }
    var queries: [ObjectQuery] { probes.map(\.probe.query) }

    /// Returns the wait before `host` goes down, or `nil` if it may.
    func wait(before host: String, now: Timestamp) -> Wait? {
        if isEmpty { return nil }
        if let wait = otherHost(than: host, now: now) ?? lastRemoval(before: host, now: now) { return wait }
        for (layer, probe) in probes {
            guard let failure = failure(of: probe) ?? delay(of: probe, now: now) else { continue }
            return Wait(
                .probeFailed, "\(host) waits for the probe \(probe.name) of the layer \(layer): \(failure.message)",
                on: failure.key,
                unblockedBy: "\(probe.expectation); or the EdgeCluster sets spec.update.ignoreProbes")
        }
        return nil
    }

    /// Hosts go down one at a time in all pools together, since no probe shows what a drain is about to do.
    private func otherHost(than host: String, now: Timestamp) -> Wait? {
        let busy: [Availability] = [.cordoned, .disrupted, .outOfService, .leaving]
        let other = scope.machines.first {
            $0.hostName != host && busy.contains(scope.availability(of: MachineView($0, in: scope), now: now))
        }
        return other.map {
            Wait(
                .probeFailed, "\(host) waits for \($0.hostName): with probes, only one host goes down at a time",
                on: $0.key, unblockedBy: "\($0.hostName) is back or has left, and the layers' probes succeed")
        }
    }

    /// The status that a probe reads may not show a removal for as long as it does not show a restart.
    private func lastRemoval(before host: String, now: Timestamp) -> Wait? {
        let parts = (scope.cluster?.annotation(Annotation.lastRemoval) ?? "").split(separator: " ").map { String($0) }
        guard parts.count == 2, parts[0] != host, let time = Timestamp(rfc3339: parts[1]) else { return nil }
        let delay = probes.compactMap(\.probe.initialDelay).reduce(Self.interval, max)
        guard now - time < delay, time - now < delay else { return nil }
        return Wait(
            .probeFailed, "\(host) waits until the probes can show the effect of the removal of \(parts[0])",
            on: scope.cluster?.key, unblockedBy: "\(delay.goNotation) have passed, and the layers' probes succeed")
    }

    private typealias Failure = (key: ObjectKey?, message: String)

    private func failure(of probe: ReadinessProbe) -> Failure? {
        let subject = probe.query.isList ? nil : probe.key
        switch scope.snapshot.polled(probe.query) {
        case nil: return (subject, "its objects have not been read yet")
        case .failure(let error)?: return (subject, "its objects cannot be read: \(error.message)")
        case .success(let objects)?:
            return probe.failure(among: objects).map { ($0.key, $0.message) }
        }
    }

    private func delay(of probe: ReadinessProbe, now: Timestamp) -> Failure? {
        guard let delay = probe.initialDelay else { return nil }
        let recent = scope.snapshot.list(Node.self).first { node in
            guard node.isReady, let since = node.condition(.ready)?.lastTransitionTime else { return false }
            // The node's clock may be wrong, and a time far in the future must not hold back every host.
            return now - since < delay && since - now < delay
        }
        return recent.map { ($0.key, "\($0.name) has been ready for less than \(delay.goNotation)") }
    }
}

extension ClusterScope {
    /// Whether a pool names a host that has not joined.
    var awaitsHosts: Bool { pools.flatMap(\.activeHosts).contains { hostMachine(ofHost: $0)?.hasJoined != true } }
}

extension ReadinessProbe {
    fileprivate var query: ObjectQuery { ObjectQuery(key, labelSelector: self.selector) }

    /// Returns the first of the objects that does not pass, with a description; `nil` if all of them pass.
    public func failure(among objects: [Unstructured]) -> (key: ObjectKey, message: String)? {
        let failing = objects.filter { !isSatisfied(by: $0) }
        guard let first = failing.first else { return nil }
        let state = probedValue(in: first).map { "has \($0.encodedText.prefix(100))" } ?? "does not pass"
        let others = failing.count > 1 ? ", and \(failing.count - 1) more do not pass" : ""
        return (first.key, "the \(first.kind) \(first.name) \(state)\(others)")
    }
}
