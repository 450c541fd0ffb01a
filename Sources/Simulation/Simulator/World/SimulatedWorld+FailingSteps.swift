import ControlLoop
import CorbelAPI
import HostStateMachine

/// Steps that fail.
extension SimulatedWorld {
    /// Whether the kubelet of a host runs properly, as far as that depends on the host itself.
    func kubeletIsHealthy(_ host: Int) -> Bool {
        behaviour(on: host) != .sick && !machines[host].disk.hasPartialUpgrade
    }

    /// Returns why an action fails that could succeed. Half of those that fail have done their work by then, or part of
    /// it.
    mutating func failure(of operation: HostAction.Operation, on host: Int) -> HostFailure? {
        if machines[host].failing.isEmpty { return nil }
        guard let step = FallibleStep(operation), fails(step, on: host) else { return nil }
        tell("\(machines[host].name)'s \(step.rawValue) fails")
        if chance.chance(0.5), isRepeatable(operation, on: host) {
            takeEffect(of: operation, on: host, isTorn: false)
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
        coverage.note(Fault.failedStep, during: phase(of: machines[host].site))
        return true
    }

    /// Whether an action may be done again after it took effect. A host that has initialised its cluster cannot do so
    /// again just because the first time was reported as failed.
    private func isRepeatable(_ operation: HostAction.Operation, on host: Int) -> Bool {
        switch operation {
        case .reboot: false
        case .runSteps(.bootstrap): siteAnswers(host)
        default: true
        }
    }

    private mutating func leaveHalfDone(_ operation: HostAction.Operation, on host: Int) {
        switch operation {
        case .writeSlot, .setBootVariables, .commit, .runSteps(.bootstrap):
            takeEffect(of: operation, on: host, isTorn: true)
        case .runSteps(.upgradeKubernetes), .runSteps(.undoUpgrade):
            machines[host].disk.hasPartialUpgrade = true
            interruptServices(of: host)
        default: break
        }
    }

    /// Fails an eviction in the way of a webhook that does not answer, if the host's drain is to fail.
    mutating func throwIfDrainFails(_ pod: ObjectKey, at site: Int) throws(StatusError) {
        guard let node = sites[site].plane.snapshot[pod].flatMap({ Pod($0).nodeName }), let host = index(of: node),
            machines[host].failing[.drain] != nil, fails(.drain, on: host)
        else { return }
        throw StatusError(.internalError, FallibleStep.drain.failure.message)
    }
}
