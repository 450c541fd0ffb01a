import ClusterControllers
import CorbelAPI
import Effects
import HostStateMachine

/// Applies later changes of the cluster's user data and SSH keys, which need no task.
///
/// Users, keys and the stage `reconcile` change at once. The boot stages and cloud-init's other keys change at the next
/// boot.
struct UserDataFollower: Sendable {
    /// A host may get its bootstrap Secret, but not watch Secrets.
    static let interval = Duration.seconds(30)

    let executor: ActionExecutor
    /// The host's HostMachine, as last seen.
    let machine: @Sendable () async -> HostMachine?

    /// Runs until it is cancelled.
    func run() async throws {
        try await executor.stages.waitForBoot()
        var reconciled = try await executor.settings.savedUserData()
        var proposed = reconciled
        while true {
            try await executor.effects.time.sleep(for: Self.interval)
            guard let current = try await executor.settings.fetchUserData() else { continue }
            if current != reconciled {
                try await executor.exclusively { try await executor.settings.save(userData: current) }
                try await executor.reconcile()
                reconciled = current
            }
            // A task decides itself with which stages the host boots.
            guard current != proposed, let machine = await machine(), machine.hasJoined,
                machine.taskStatus?.phase.isFinal ?? true
            else { continue }
            try await executor.exclusively {
                if let node = try await executor.settings.lastNode() { try await executor.stages.propose(node.stages) }
            }
            proposed = current
        }
    }
}
