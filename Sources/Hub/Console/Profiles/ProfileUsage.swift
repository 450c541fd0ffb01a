import CorbelAPI

/// How many clusters use each version of a profile.
struct ProfileUsage: Sendable {
    private var countsByProject: [String: [ClusterRow.Profile: Int]] = [:]

    init(_ clusters: [ClusterRow]) {
        for cluster in clusters {
            for reference in cluster.profiles {
                countsByProject[cluster.namespace, default: [:]][reference, default: 0] += 1
            }
        }
    }

    subscript(profile: ClusterProfile) -> Int {
        profile.references.reduce(0) { $0 + (countsByProject[profile.namespace]?[$1] ?? 0) }
    }
}
