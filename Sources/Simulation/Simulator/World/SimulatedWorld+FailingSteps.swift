import ControlLoop
import CorbelAPI
import HostStateMachine

/// Injected failures of host steps.
extension SimulatedWorld {
    /// Whether the host's image and configuration let its kubelet run.
    func kubeletIsHealthy(_ host: Int) -> Bool {
        behaviour(on: host) != .unhealthy && !machines[host].disk.hasPartialUpgrade
    }

    /// Returns the injected failure of an action, if any. A failed action takes full effect half of the time, and
    /// partial effect otherwise.
    mutating func failure(of operation: HostAction.Operation, on host: Int) -> HostFailure? {
        if machines[host].failing.isEmpty { return nil }
        guard let step = FallibleStep(operation), fails(step, on: host) else { return nil }
        log("\(machines[host].name)'s \(step.rawValue) fails")
        if rng.bool(probability: 0.5), isRepeatable(operation, on: host) {
            applyEffect(of: operation, on: host, isTorn: false)
        } else {
            leaveHalfDone(operation, on: host)
        }
        observe(.failed(host: host, step))
        return step.failure
    }

    private mutating func fails(_ step: FallibleStep, on host: Int) -> Bool {
        guard machines[host].failing[step]?.fails(at: now) == true else {
            machines[host].failing[step] = nil
            return false
        }
        coverage.record(Fault.failedStep, during: phase(of: machines[host].site))
        return true
    }

    /// Whether an action can be retried after it took effect. Initialising a cluster cannot.
    private func isRepeatable(_ operation: HostAction.Operation, on host: Int) -> Bool {
        switch operation {
        case .reboot: false
        case .runSteps(.bootstrap): canReachSite(host)
        default: true
        }
    }

    private mutating func leaveHalfDone(_ operation: HostAction.Operation, on host: Int) {
        switch operation {
        case .writeSlot, .setBootVariables, .commit, .runSteps(.bootstrap):
            applyEffect(of: operation, on: host, isTorn: true)
        case .runSteps(.upgradeKubernetes), .runSteps(.undoUpgrade):
            machines[host].disk.hasPartialUpgrade = true
            interruptServices(of: host)
        default: break
        }
    }

    /// Fails an eviction as an unreachable webhook would, if a `.drain` failure is active on the pod's host.
    mutating func throwIfDrainFails(_ pod: ObjectKey, at site: Int) throws(StatusError) {
        guard let node = sites[site].apiServer.snapshot[pod].flatMap({ Pod($0).nodeName }), let host = index(of: node),
            machines[host].failing[.drain] != nil, fails(.drain, on: host)
        else { return }
        throw StatusError(.internalError, FallibleStep.drain.failure.message)
    }
}
