import CorbelAPI

/// The number of a pool's hosts that serve, and its record in the scaled object (MachineDeployment, EdgeControlPlane).
///
/// As in a Cluster API topology, the topology owns a count that the pool sets. If the pool sets none, the count
/// belongs to whatever scales the object.
///
///     the pool's replicas   the object's replicas            hosts that serve         the object's replicas then
///     set                   anything                         as set                   as set
///     open                  what serves                      all named, or as scaled  what serves
///     open                  another count, within bounds     that count               as requested
///     open                  another count, beyond bounds     as before                as requested, and refused
///
/// A pool that is scaled to all of its hosts follows their number again.
struct PoolScale: Sendable, Hashable {
    /// How many hosts serve.
    let serving: Int
    /// The object's `spec.replicas`.
    let replicas: Int
    /// The count that a user has scaled the pool to, or `nil` while the pool follows the number of its hosts.
    let scaledTo: Int?
    /// Why the requested count is refused.
    let refusal: String?
    private let pool: HostPool

    /// - Parameter object: The scaled object as it is, or `nil` if there is none yet.
    init(_ pool: HostPool, object: (any Resource)?) {
        self.pool = pool
        let asked = object?.spec["replicas"]?.intValue
        let before = object.flatMap(Self.serving)
        let scaledBefore = object?.annotation(Annotation.scaledTo).flatMap { Int($0) }
        guard !pool.setsReplicas, let asked, let before, asked != before else {
            scaledTo = pool.setsReplicas ? nil : scaledBefore
            serving = Self.count(of: pool, scaledTo: scaledTo)
            replicas = serving
            refusal = nil
            return
        }
        refusal = Self.refusal(of: asked, pool, before: before)
        scaledTo = refusal != nil ? scaledBefore : asked == pool.replicas ? nil : asked
        serving = Self.count(of: pool, scaledTo: scaledTo)
        replicas = asked
    }

    /// Returns the number of hosts that serve, as the scaled object records it, or `nil` if nothing is recorded yet.
    static func serving(_ object: any Resource) -> Int? {
        object.annotation(Annotation.serving).flatMap { Int($0) }
    }

    /// Whether a user has scaled an object, and nothing has acted on that yet.
    static func isRequested(in object: any Resource) -> Bool {
        serving(object).map { $0 != object.spec["replicas"]?.intValue } ?? false
    }

    /// Records in the object's annotations how many hosts serve, and the count that a user has scaled the pool to.
    func record(in annotations: inout [String: String]) {
        annotations[Annotation.serving] = pool.setsReplicas ? nil : String(serving)
        annotations[Annotation.scaledTo] = scaledTo.map { String($0) }
    }

    /// The counts that may be requested, for display.
    var bounds: String {
        let range = Self.range(of: pool)
        guard pool.role == .controlPlane else { return "\(range.lowerBound) to \(range.upperBound)" }
        let sizes = PoolValidation.controlPlaneSizes.filter { range.contains($0) && ($0 >= 3 || serving < 3) }
        return sizes.map { String($0) }.joined(separator: " or ")
    }

    private static func range(of pool: HostPool) -> ClosedRange<Int> {
        let most = min(pool.maximum ?? pool.hosts.count, pool.hosts.count)
        return min(pool.minimum ?? 0, most)...most
    }

    private static func refusal(of asked: Int, _ pool: HostPool, before: Int) -> String? {
        if asked > pool.hosts.count { return "the pool names no more than \(pool.hosts.count)" }
        if let maximum = pool.maximum, asked > maximum { return "maxReplicas is \(maximum)" }
        if let minimum = pool.minimum, asked < minimum { return "minReplicas is \(minimum)" }
        guard pool.role == .controlPlane else { return nil }
        guard PoolValidation.controlPlaneSizes.contains(asked) else {
            return "a control plane has 1, 3 or 5 hosts: etcd needs an odd number to survive the loss of one"
        }
        guard before >= 3, asked < 3 else { return nil }
        return "a control plane that shrinks below 3 no longer survives the loss of a host"
    }

    /// Returns the number of hosts that serve. A scaled count applies as far as the pool's bounds allow.
    private static func count(of pool: HostPool, scaledTo: Int?) -> Int {
        let all = pool.activeHosts.count
        guard let scaledTo else { return all }
        let range = range(of: pool)
        let bounded = min(max(scaledTo, range.lowerBound), range.upperBound)
        let isSize = pool.role == .worker || PoolValidation.controlPlaneSizes.contains(bounded)
        return isSize ? bounded : all
    }
}
