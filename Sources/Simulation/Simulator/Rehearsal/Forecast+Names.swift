public import Revisions

extension Forecast {
    /// Replaces the placeholder names of a `ChangeShape` with the real ones.
    public func resolving(_ names: NameAliases) -> Forecast {
        var resolved = self
        resolved.cluster = names.resolving(cluster)
        resolved.fromRevision = names.resolving(fromRevision)
        resolved.toRevision = names.resolving(toRevision)
        resolved.ending = ending.resolving(names)
        resolved.durations = names.resolving(durations)
        for index in hosts.indices { resolved.hosts[index].name = names.resolving(hosts[index].name) }
        for index in trials.indices {
            resolved.trials[index].scenario = trials[index].scenario.resolving(names)
            resolved.trials[index].run = trials[index].run.resolving(names)
        }
        return resolved
    }
}

extension FaultScenario {
    fileprivate func resolving(_ names: NameAliases) -> FaultScenario {
        switch self {
        case .hostStaysDown(let host): .hostStaysDown(names.resolving(host))
        case .imageDoesNotStart(let host): .imageDoesNotStart(names.resolving(host))
        case .imageUnhealthy(let host): .imageUnhealthy(names.resolving(host))
        case .hostLost(let host, let other): .hostLost(names.resolving(host), during: names.resolving(other))
        case .evictedPodsNotReady, .newPodsNotReady, .registryDown, .linkDown: self
        }
    }
}

extension RehearsedRun {
    fileprivate func resolving(_ names: NameAliases) -> RehearsedRun {
        var resolved = self
        resolved.ending = ending.resolving(names)
        for index in hosts.indices { resolved.hosts[index].name = names.resolving(hosts[index].name) }
        return resolved
    }
}

extension RehearsedRun.Ending {
    fileprivate func resolving(_ names: NameAliases) -> RehearsedRun.Ending { mapText { names.resolving($0) } }

    /// Returns the same ending with its texts changed.
    func mapText(_ change: (String) -> String) -> RehearsedRun.Ending {
        switch self {
        case .completes: .completes
        case .halts(let message, let unblockedBy): .halts(message: change(message), unblockedBy: change(unblockedBy))
        case .waits(let message, let unblockedBy): .waits(message: change(message), unblockedBy: change(unblockedBy))
        case .violatesAnInvariant(let text): .violatesAnInvariant(change(text))
        }
    }
}
