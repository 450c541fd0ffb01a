/// What the hosts of one pool get in place of the values of a revision's OS layer and Kubernetes layer.
public struct RevisionPool: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String?>("name", "The name of a pool of workers; absent for the control plane.")
        public let osVersion = Field<String?>("osVersion", "The tag of the pool's own OS image, if it has one.")
        public let osValues = Field<JSONValue>("osValues", "All values of the OS layer.", ifAbsent: [:], .anyObject)
        public let kubernetesValues = Field<JSONValue>(
            "kubernetesValues", "All values of the Kubernetes layer.", ifAbsent: [:], .anyObject)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// The pool that the values are for.
    public var id: PoolID { self.name.map { .workers($0) } ?? .controlPlane }

    var osImage: String? { self.osValues["options", "system", "uri"]?.stringValue }
    var arm64OSImage: String? { self.osValues["options", "system", "arm64Uri"]?.stringValue }
}

/// Identifies a pool. The control plane's name does not, because it may change while its machines keep the old one.
public enum PoolID: Sendable, Hashable, Comparable {
    case controlPlane
    case workers(String)

    /// Identifies the pool with this name and role.
    public init(_ name: String, role: HostPool.Role) { self = role == .controlPlane ? .controlPlane : .workers(name) }
}

extension HostPool {
    /// What identifies the pool in a revision.
    public var id: PoolID { PoolID(self.name, role: self.role) }
}

extension PlanRecord.Host {
    /// What identifies the host's pool in a revision.
    public var poolID: PoolID { PoolID(self.pool, role: self.role) }
}

extension ClusterRevision {
    /// Returns a copy for reading that has the OS image and the values of one pool as its own, and no `pools`. Its
    /// digest and signatures do not match it.
    ///
    /// - Parameter id: `nil` for a pool without values of its own.
    public func forPool(_ id: PoolID?) -> ClusterRevision {
        guard !self.pools.isEmpty else { return self }
        var copy = self
        copy.pools = []
        guard let pool = self.pools.first(where: { $0.id == id }) else { return copy }
        copy.osVersion = pool.osVersion ?? self.osVersion
        copy.osImage = pool.osImage ?? self.osImage
        copy.arm64OSImage = pool.arm64OSImage
        copy.layers = self.layers.map { shared in
            var layer = shared
            if layer.type == .os { layer.values = pool.osValues }
            if layer.type == .k8s { layer.values = pool.kubernetesValues }
            return layer
        }
        return copy
    }

    /// Returns the arguments of ``forPool(_:)`` that cover all hosts in a change from `other`: `nil`, and then each
    /// pool that has values of its own in either revision.
    public func distinctPools(after other: ClusterRevision? = nil) -> [PoolID?] {
        let ids: [PoolID] = Set((self.pools + (other?.pools ?? [])).map { $0.id }).sorted()
        return [nil] + ids.map { Optional($0) }
    }
}
