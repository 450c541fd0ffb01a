import CloudConfigRunner
import Components
import HostStorage

/// Runs the `reconcile` stage once an hour. A host without a cluster also runs it at once, since it applies no
/// configuration when its agent starts.
struct ReconcileStageController: Component {
    let name = "reconcile stage"
    let deadline = PassDeadline.longWork
    let interval: Duration? = .seconds(3600)
    let executor: ActionExecutor
    var hasStarted = false

    mutating func reconcile() async throws {
        try await executor.stages.waitForBoot()
        if try await !executor.record.hasSettings() || hasStarted { try await executor.reconcile() }
        hasStarted = true
    }
}
