import CloudConfigRunner
import Components
import CorbelAPI

/// Ends the access of the users and SSH keys that the cluster's spec no longer gives. That is the only change that
/// reaches a host without a task.
struct AccessController: Component {
    let name = "access"
    let deadline = PassDeadline.longWork
    /// A host may get its bootstrap Secret, but not watch Secrets.
    let interval: Duration? = .seconds(30)
    /// The agent's start applies the limit that the host has.
    let initialDelay = Duration.seconds(30)

    let executor: ActionExecutor
    /// The limit that the host's users and keys are known to follow.
    var enforced: HostSettings.Access?

    mutating func reconcile() async throws {
        try await executor.stages.waitForBoot()
        guard let access = try await executor.settings.fetchAccess(), access != enforced else { return }
        try await executor.exclusively { [executor] in
            try await executor.settings.save(access: access)
            guard let node = try await executor.settings.lastNode() else { return }
            try await executor.stages.reconcileAccess(node.stages, administratorKeys: node.administratorKeys)
        }
        enforced = access
    }
}
