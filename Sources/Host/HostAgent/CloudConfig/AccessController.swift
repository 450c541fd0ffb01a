import CorbelAPI
import Effects

/// Ends the access of the users and SSH keys that the cluster's spec no longer gives. That is the only change that
/// reaches a host without a task.
struct AccessController: Sendable {
    /// A host may get its bootstrap Secret, but not watch Secrets.
    static let interval = Duration.seconds(30)

    let executor: ActionExecutor
    /// The limit that the host's users and keys are known to follow.
    var enforced: HostSettings.Access?

    /// Runs until it is cancelled.
    func run() async throws {
        try await executor.stages.waitForBoot()
        var controller = self
        while true {
            try await executor.effects.time.sleep(for: Self.interval)
            try await controller.reconcile()
        }
    }

    mutating func reconcile() async throws {
        guard let access = try await executor.settings.fetchAccess(), access != enforced else { return }
        try await executor.exclusively { [executor] in
            try await executor.settings.save(access: access)
            guard let node = try await executor.settings.lastNode() else { return }
            try await executor.stages.reconcileAccess(node.stages, administratorKeys: node.administratorKeys)
        }
        enforced = access
    }
}
