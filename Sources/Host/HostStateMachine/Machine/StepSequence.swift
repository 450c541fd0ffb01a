import CorbelAPI

/// The steps that a task takes, and those of its rollback.
///
///     type                    | forward                             | rollback
///     Repave                  | downloading writing importing       | returning [undoing]
///                             | prepared [snapshotting] [applying]  | configuringBack settling
///                             | rebooting configuring validating    |
///     Repave, image is booted | prepared configuring validating     | configuringBack settling
///     Repave, standalone      | downloading writing importing       | returning
///                             | prepared rebooting validating       |
///     Bootstrap, other image  | downloading writing importing       | undoing returning
///                             | prepared rebooting applying         |
///                             | validating                          |
///     Bootstrap               | prepared applying validating        | undoing [rebootingBack]
///       of an existing member |                                     | [returning]
///     UpgradeKubernetes       | prepared [snapshotting] applying    | undoing configuringBack settling
///                             | configuring validating              |
///     Reboot                  | prepared [snapshotting] [applying]  | [undoing] configuringBack
///                             | configuring rebooting validating    | rebootingBack settling
///     RestartServices         | prepared configuring restarting     | configuringBack restartingBack
///                             | validating                          | settling
///     UpdateAgent             | prepared configuring validating     | configuringBack settling
///     ReloadConfiguration     | prepared configuring validating     | configuringBack settling
///       standalone            | prepared configuring                |
///     RenewCertificates       | prepared applying validating        |
///     datastore tasks         | prepared applying                   |
///     Reset                   | prepared applying [rebooting]       |
///
/// Any task whose target has another Kubernetes image starts with `downloading` and, unless it is a `Bootstrap`,
/// `importing`. `configuring` activates that image, and `undoing` or `configuringBack` the previous one. A repave whose
/// system is booted then also takes `applying` and `undoing` if the version changes.
///
/// Any task whose target has another agent downloads that too. Without a new slot, `switchingAgent` follows `prepared`,
/// and the rollback starts with `returningAgent`.
///
/// If the `applying` of a `Bootstrap` finds stages that only a boot can run, `rebooting` follows, and then `applying`
/// again.
///
/// Datastore members take `snapshotting` before the Kubernetes minor version changes. A repave or a reboot takes
/// `applying` if Kubernetes changes with it: the control plane is upgraded before the new kubelet starts, as the
/// version skew policy requires. `undoing` a `Bootstrap` wipes the host, so a host whose datastore member belongs to
/// its cluster skips it and retries the task. A failure in `snapshotting` or earlier has changed nothing and needs no
/// rollback. A repave that fails in `applying` is still in its committed slot, and its rollback starts with `undoing`.
/// After a failure in `rebooting`, the rollback starts with `returning`. A host that was not bootstrapped skips
/// `settling`, unless it has to find out there why its new OS image did not reach the hub.
struct StepSequence {
    var progress: TaskProgress
    var hasDatastoreMember: Bool

    /// The step after the current one; `nil` at the end.
    var next: TaskProgress.Step? {
        if progress.task.type == .bootstrap, progress.step == .rebooting { return .applying }
        let steps = progress.step.isRollingBack ? back : forward
        guard let index = steps.firstIndex(of: progress.step), index + 1 < steps.count else { return nil }
        return steps[index + 1]
    }

    var forward: [TaskProgress.Step] {
        let gate: [TaskProgress.Step] = progress.switchesAgent ? [.prepared, .switchingAgent] : [.prepared]
        guard progress.newSlot != nil || progress.changesKubernetesImage else {
            return (progress.downloadsAgent ? [.downloading] : []) + gate + forwardAfterGate
        }
        let writing: [TaskProgress.Step] = progress.newSlot == nil ? [] : [.writing]
        let importing: [TaskProgress.Step] = progress.task.type == .bootstrap && writing.isEmpty ? [] : [.importing]
        return [.downloading] + writing + importing + gate + forwardAfterGate
    }

    private var forwardAfterGate: [TaskProgress.Step] {
        let snapshot: [TaskProgress.Step] = hasDatastoreMember && progress.changesKubernetesMinor ? [.snapshotting] : []
        let upgrade: [TaskProgress.Step] = progress.changesKubernetes ? snapshot + [.applying] : []
        switch progress.task.type {
        case .repave where progress.task.isStandalone:
            return (progress.newSlot == nil ? [] : [.rebooting]) + [.validating]
        case .repave where progress.newSlot != nil: return upgrade + [.rebooting, .configuring, .validating]
        case .repave: return (progress.changesKubernetesImage ? upgrade : []) + [.configuring, .validating]
        case .bootstrap: return (progress.newSlot == nil ? [] : [.rebooting]) + [.applying, .validating]
        case .upgradeKubernetes: return snapshot + [.applying, .configuring, .validating]
        case .reboot: return upgrade + [.configuring, .rebooting, .validating]
        case .restartServices: return [.configuring, .restarting, .validating]
        // The trial of site properties validates and undoes them itself.
        case .reloadConfiguration: return progress.task.isStandalone ? [.configuring] : [.configuring, .validating]
        case .updateAgent: return [.configuring, .validating]
        case .renewCertificates: return [.applying, .validating]
        // Only a reboot removes the links, rules and BPF programs of every pod network. A restore keeps its network.
        case .reset where progress.wasBootstrapped && progress.task.parameters.restore == nil:
            return [.applying, .rebooting]
        case .removeDatastoreMember, .moveDatastoreLeader, .snapshotDatastore, .reset: return [.applying]
        }
    }

    /// The complete rollback of the task. It may undo changes that were never made, since every step leads to the
    /// previous state.
    var back: [TaskProgress.Step] {
        guard progress.switchesAgent else { return backWithoutAgent }
        // An agent that has failed to start has changed nothing else.
        return [.returningAgent] + (progress.reason == .agentFailed ? settling : backWithoutAgent)
    }

    private var backWithoutAgent: [TaskProgress.Step] {
        switch progress.task.type {
        // Both slots share the Kubernetes configuration. The old kubelet returns first, since a kubelet may be older
        // than the control plane, but not newer.
        case .repave where progress.newSlot != nil: [.returning] + undoing + configuringBack + settling
        case .bootstrap:
            (progress.mayBeOnlyDatastoreMember ? [] : [.undoing] + leavingStages)
                + (progress.newSlot == nil ? [] : [.returning]) + testingHub
        case .upgradeKubernetes: [.undoing] + configuringBack + settling
        case .repave: (progress.changesKubernetesImage ? undoing : []) + configuringBack + settling
        // Site properties fail before the reboot.
        case .reboot where progress.reason == .sitePropertiesFailed: undoing + configuringBack + settling
        case .reboot: undoing + configuringBack + [.rebootingBack] + settling
        case .restartServices: configuringBack + [.restartingBack] + settling
        case .updateAgent: configuringBack + settling
        case .reloadConfiguration: progress.task.isStandalone ? [] : configuringBack + settling
        case .renewCertificates, .removeDatastoreMember, .moveDatastoreLeader, .snapshotDatastore, .reset: []
        }
    }

    /// The first rollback step of a task that failed in its current step; `nil` if nothing was changed.
    var firstRollbackStep: TaskProgress.Step? {
        switch progress.step {
        case .downloading, .writing, .importing, .prepared, .snapshotting: nil
        case .applying where progress.isUpgradingFromNewSlot: .undoing
        case .rebooting where progress.newSlot != nil: .returning
        default: back.first
        }
    }

    private var undoing: [TaskProgress.Step] { progress.changesKubernetes ? [.undoing] : [] }
    private var settling: [TaskProgress.Step] { progress.wasBootstrapped ? [.settling] : testingHub }
    /// Only a boot undoes the stages of a cluster that the host has failed to join, and they may have cut it off.
    private var leavingStages: [TaskProgress.Step] {
        progress.newSlot == nil && progress.awaitsHub ? [.rebootingBack] : []
    }
    private var testingHub: [TaskProgress.Step] { progress.reason == .hubUnreachable ? [.settling] : [] }
    private var configuringBack: [TaskProgress.Step] { progress.previous == nil ? [] : [.configuringBack] }
}
