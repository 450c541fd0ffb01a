import ControlLoop
import CorbelAPI

/// The result of a run.
public struct SimulationResult: Sendable, Hashable {
    public var seed: UInt64
    /// A hash of the trace. Equal seeds give equal hashes.
    public var hash: UInt64
    /// The lines of the trace; empty unless `keepsTrace` was set.
    public var trace: [String]
    /// The phases of the updates and what each host runs, one line each.
    public var outcome: [String]
    public var violations: [Violation]
    public var coverage: Coverage
    /// The number of events processed.
    public var steps: Int
    /// The virtual time that the run covered.
    public var simulated: Duration

    /// Runs twice, and adds a violation if the results differ.
    static func checkingDeterminism(of run: () -> SimulationResult) -> SimulationResult {
        var result = run()
        if run() != result {
            let text = "a second run of the same seed left a different trace"
            result.violations.append(Violation(invariant: "runs are deterministic", text: text, at: result.simulated))
        }
        return result
    }
}

extension SimulatedWorld {
    var outcome: [String] {
        sites.flatMap { site in
            let updates = site.apiServer.snapshot.list(ClusterUpdate.self).map { update in
                // A restored hub derives its epoch from the time, on which an outcome must not depend.
                let parts = update.name.split(separator: "-").map { $0.count == 9 && Int($0) != nil ? "restored" : $0 }
                return "\(parts.joined(separator: "-")) \(update.phase.rawValue)"
            }
            let hosts = site.apiServer.snapshot.list(HostMachine.self).map { host in
                // The suffix of a successor's name depends on the time, which an outcome must not.
                let name = EdgeCluster.position(of: host.hostName)
                guard let running = host.running else { return "\(name) runs nothing" }
                return "\(name) runs \(running.osVersion), Kubernetes \(running.kubernetesVersion)"
            }
            return updates + hosts
        }
    }
}
