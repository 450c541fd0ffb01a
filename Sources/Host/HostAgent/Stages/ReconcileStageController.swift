import CloudConfigRunner
import Components
import Effects
import HostStorage

/// Runs the `reconcile` stage once an hour. A host without a cluster also runs it at once, since it applies no
/// configuration when its agent starts.
struct ReconcileStageController: Component {
    private static let period = Duration.seconds(3600)

    let name = "reconcile stage"
    let deadline = PassDeadline.longWork
    let interval: Duration? = Self.period
    let executor: ActionExecutor
    /// The uptime of the next run; `nil` before the first pass. A pass that fails is repeated sooner.
    var nextRun: Duration?

    mutating func reconcile() async throws {
        try await executor.stages.waitForBoot()
        let now = executor.effects.time.uptime
        let hasSettings = try await executor.record.hasSettings()
        if nextRun.map({ $0 <= now }) ?? true {
            if nextRun != nil || !hasSettings { try await executor.reconcile() }
            nextRun = now + Self.period
        }
        try await executor.stages.confirmUndone()
    }
}
