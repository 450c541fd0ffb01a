public import CorbelAPI

/// A control plane with one host more than a supported size: why it is refused, and where that host can go instead.
public struct EvenControlPlane: Sendable, Hashable {
    private let size: Int
    /// The first worker pool of the cluster, or a free name for a new one.
    public let workerPool: String
    /// Whether the cluster has no pool of that name yet.
    public let needsPool: Bool

    /// Returns `nil` unless `size` is one more than a supported size.
    public init?(size: Int, among pools: [HostPool]) {
        guard Redundancy.supportedSizes.contains(size - 1) else { return nil }
        self.size = size
        let existing = pools.first { $0.role == .worker }?.name
        workerPool = existing ?? (pools.contains { $0.name == "workers" } ? "worker-pool" : "workers")
        needsPool = existing == nil
    }

    /// What the size would mean, as the end of a sentence.
    public var explanation: String {
        let quorum = size / 2 + 1
        let tolerated = size == 2 ? "no host" : size == 4 ? "one host" : "two hosts"
        return "etcd with \(size) members needs \(quorum) for its quorum, so it survives the loss of \(tolerated), "
            + "which is no better than etcd with \(size - 1)"
    }

    /// Returns how to add `host` as a worker instead.
    public func offer(for host: String) -> String {
        let pool =
            needsPool ? "a new pool: {name: \(workerPool), role: worker, hosts: [\(host)]}" : "the pool \(workerPool)"
        return "To add \(host) as a worker, move it to \(pool)"
    }
}
