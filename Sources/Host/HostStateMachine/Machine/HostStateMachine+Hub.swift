import CorbelAPI

/// What a host needs the hub itself for: its task while it belongs to no cluster, and the test of whether a new OS
/// image is to blame for not reaching the hub.
extension HostStateMachine {
    /// Lets the hub's standalone task, or its withdrawal, take the place of the spec while no cluster wants the host.
    mutating func followStandaloneSpec() {
        guard let standaloneSpec, isFreeOfClusters else { return }
        let tasks = [standaloneSpec.task, spec?.task, record.current?.task]
        if tasks.contains(where: { $0?.isStandalone == true }) { spec = standaloneSpec }
    }

    /// Whether the host runs no Kubernetes, and has no task from a cluster other than a finished reset.
    private var isFreeOfClusters: Bool {
        guard record.running?.kubernetesVersion.isEmpty ?? true, world?.hasDatastoreMember == false,
            record.current.map({ $0.task.isStandalone || $0.isReconstructed }) ?? true
        else { return false }
        guard let task = spec?.task else { return spec?.unknownTask == nil }
        return task.isStandalone || task.type == .reset && hasEnded(task.id)
    }

    /// Ends the rollback from a system that did not reach the hub, when no neighbour could tell whether the hub was up.
    /// The previous OS image reached the hub before the trial. The same holds for new stages in the same slot.
    ///
    ///     the previous OS image now                       | so                     | then
    ///     reaches the hub                                 | the image is at fault  | Reverted, cause Host
    ///     is healthy without it, after the grace period   | the hub is unreachable | the task starts again
    ///
    /// The controllers repeat a bootstrap themselves.
    mutating func settleAfterUnreachableHub(_ progress: TaskProgress) {
        // Also after the grace period: a host that always starts slowly would otherwise repeat the task forever.
        if reachesHub { return blameImageForHub(progress) }
        let isInGracePeriod = (progress.clock?.elapsed ?? .zero) < configuration.hubGracePeriod
        guard !isInGracePeriod, health.isHealthy(for: configuration.settlePeriod) else { return }
        guard progress.task.type == .repave || progress.task.type == .reboot else { return advance() }
        record.current = nil
        accept(progress.task)
    }

    private mutating func blameImageForHub(_ progress: TaskProgress) {
        var blamed = progress
        blamed.cause = .host
        guard progress.newSlot != nil else {
            blamed.message += "; with its previous stages, it reached the hub before and after"
            return set(blamed)
        }
        blamed.message += "; the previous OS image reached the hub before and after"
        let failure = progress.task.target.map { JournalEntry.failedImage(digest: $0.osDigest) }
        // Written twice, as in `rollBack`.
        if let failure { persist(failure) }
        set(blamed)
        if let failure { persist(failure) }
    }
}
