import ControlLoop
import CorbelAPI
import Logging

extension ControllerStateMachine.Action {
    /// Returns the reconciler and the object that caused the action, with the object's `cluster`, `host` and `update`
    /// where it has them. Empty for reads, which all reconcilers share.
    func logMetadata(in snapshot: Snapshot) -> Logger.Metadata {
        switch self {
        case .list, .unwatch, .read, .load: [:]
        case .perform(let work): work.key.logMetadata(in: snapshot)
        case .waits(let key, _): key.logMetadata(in: snapshot)
        }
    }
}

extension ControllerStateMachine.WorkKey {
    fileprivate func logMetadata(in snapshot: Snapshot) -> Logger.Metadata {
        let object = snapshot[key]
        var names: [String: String] = ["reconciler": reconciler, "object": "\(key)"]
        names["cluster"] = object?.labels[WellKnown.clusterName]
        switch key.kind {
        case EdgeCluster.groupKind, Cluster.groupKind: names["cluster"] = key.name
        case EdgeHost.groupKind: names["host"] = key.name
        case HostMachine.groupKind: names["host"] = object.map { HostMachine($0).hostName }
        case ClusterUpdate.groupKind:
            names["update"] = key.name
            names["cluster"] = object.map { ClusterUpdate($0).clusterName }
        default: break
        }
        return names.mapValues { .string($0) }
    }
}
