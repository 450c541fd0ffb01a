import CorbelAPI
import Revisions

/// Checks the constraints of a cluster's packs on each other.
struct PackDependencies {
    /// Palette's name for the Kubernetes pack of its cloud clusters. Packs use it to state the versions that they were
    /// made for, which Palette does not enforce on edge clusters.
    private static let kubernetes = "kubernetes"

    private(set) var problems: [ProfileProblem] = []
    private(set) var warnings: [Finding] = []

    /// - Parameter running: The revision that the cluster runs; `nil` for a new cluster.
    init(of layers: [LayerSource], running: ClusterRevision?) {
        for source in layers {
            for dependency in source.pack?.dependencies ?? [] {
                if dependency.type == .upgradesFrom {
                    let before = running?.layers.first { $0.pack == dependency.pack }?.packVersion
                    guard before != source.pack?.version, let message = Self.violation(of: dependency, by: before)
                    else {
                        continue
                    }
                    warnings.append(source.warning(.unsupportedUpgrade, message))
                    continue
                }
                let isKubernetes = dependency.pack == Self.kubernetes
                let other = layers.first { isKubernetes ? $0.layer.type == .k8s : $0.pack?.packName == dependency.pack }
                guard let message = Self.violation(of: dependency, by: other?.pack?.version) else { continue }
                if isKubernetes {
                    warnings.append(source.warning(.unsupportedKubernetes, message))
                } else {
                    problems.append(source.problem(.dependency, field: source.packField, message))
                }
            }
        }
    }

    /// - Parameter version: The version of the other pack; `nil` if the cluster does not have it.
    private static func violation(of dependency: PackDependency, by version: String?) -> String? {
        let (lowest, highest) = (dependency.minVersion ?? "", dependency.maxVersion ?? "")
        let other =
            dependency.pack + (lowest.isEmpty ? "" : " from \(lowest)") + (highest.isEmpty ? "" : " to \(highest)")
        guard let version else {
            return dependency.type == .required ? "the pack requires \(other): add a layer with it" : nil
        }
        // A limit of 1.21 covers all of its patch versions.
        let isCovered =
            !numbers(version).lexicographicallyPrecedes(numbers(lowest))
            && !numbers(highest).lexicographicallyPrecedes(numbers(version).prefix(numbers(highest).count))
        if dependency.type == .conflicts {
            return isCovered ? "the pack conflicts with \(other), and the cluster has \(version): remove one" : nil
        }
        let relation = dependency.type == .upgradesFrom ? "supports upgrades of" : "works with"
        return isCovered ? nil : "the pack \(relation) \(other), but the cluster has \(version)"
    }

    private static func numbers(_ version: String) -> [Int] {
        version.trimmingPrefix("v").prefix { $0.isNumber || $0 == "." }.split(separator: ".").compactMap { Int($0) }
    }
}
