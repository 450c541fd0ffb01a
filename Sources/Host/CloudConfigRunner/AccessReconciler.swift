import CloudConfig
import Effects
import HostStateMachine
import Logging

/// Makes the users and SSH keys of the booted system those that the host's documents give. What a person has added by
/// hand stays.
struct AccessReconciler: Sendable {
    private let runner: StageRunner

    init(files: any FileStore, commands: any CommandRunner, logger: Logger) {
        runner = StageRunner(files: files, commands: commands, logger: logger)
    }

    /// - Parameter plans: All plans of the host: whatever none of them gives is taken back.
    /// - Throws: The first ``HostFailure``, once everything has been tried, so that one mistake keeps no other access
    ///   from ending.
    func reconcile(_ plans: [StagePlan]) async throws {
        var failures: [HostFailure] = []
        for step in AccessPlan(plans).steps(after: try await runner.output(of: AccessPlan.inventory)) {
            do {
                try await runner.run(step, during: "users and SSH keys")
            } catch let failure as HostFailure {
                failures.append(failure)
            }
        }
        if let first = failures.first { throw first }
    }
}
