import CorbelAPI

/// Predicts which workloads replace their pods when a site applies the layers of another revision.
enum WorkloadRestarts {
    /// Returns one sentence for each such workload, of any layer.
    static func sentences(from old: ClusterRevision, to new: ClusterRevision) -> [String] {
        let (before, after) = (objects(of: old), objects(of: new))
        return after.filter { $0.value.rollsOutPods && !$0.value.usesOnDelete }.keys.sorted().compactMap { key in
            guard let former = before[key], let workload = after[key], workload.spec["replicas"] != 0 else {
                return nil
            }
            if former.spec["template"] != workload.spec["template"] { return "\(key): its pod template changes" }
            let sources = PodConfiguration.sources(of: workload)
            // The first hash of a workload is only recorded.
            guard sources.contains(where: { before[$0] != nil }) else { return nil }
            let changed = sources.filter {
                before[$0].flatMap(PodConfiguration.dataHash) != after[$0].flatMap(PodConfiguration.dataHash)
            }
            return changed.isEmpty ? nil : "\(key): it reads \(changed.map(\.description).joined(separator: ", "))"
        }
    }

    private static func objects(of revision: ClusterRevision) -> [ObjectKey: Unstructured] {
        Dictionary(revision.layers.flatMap(\.manifests).filter(\.hookEvents.isEmpty).map { ($0.key, $0) }) { $1 }
    }
}
