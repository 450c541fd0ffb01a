public import CorbelAPI
import Disruption

/// The number of a pool's active hosts, and its record in the scaled object (MachineDeployment or EdgeControlPlane).
///
/// As in a Cluster API topology, the topology owns the count if the pool sets `replicas`. Otherwise, the count belongs
/// to whoever scales the object.
///
///     the pool's replicas   the object's replicas          active hosts              the object's replicas afterwards
///     set                   anything                       as set                    as set
///     unset                 the active count               all named, or as scaled   the active count
///     unset                 another count, within bounds   that count                as requested
///     unset                 another count, out of bounds   as before                 as requested, but refused
///
/// A pool that is scaled to all of its hosts follows their number again. An elastic pool keeps its count.
public struct PoolScale: Sendable, Hashable {
    /// The number of active hosts.
    let activeReplicas: Int
    /// The object's `spec.replicas`.
    let replicas: Int
    /// The count that a user has scaled the pool to, or `nil` while the pool follows the number of its hosts.
    let scaledTo: Int?
    /// Why the requested count is refused.
    let validationError: String?
    private let pool: HostPool

    /// - Parameter object: The scaled object as it is, or `nil` if there is none yet.
    init(_ pool: HostPool, object: (any Resource)?) {
        self.pool = pool
        let requested = object.flatMap(Self.requestedReplicas)
        let before = object.flatMap(Self.activeReplicas)
        let scaledBefore = object?.annotation(Annotation.scaledTo).flatMap { Int($0) }
        guard !pool.setsReplicas, let requested, let before, requested != before else {
            scaledTo = pool.setsReplicas ? nil : pool.isElastic ? requested : scaledBefore
            activeReplicas = Self.count(of: pool, scaledTo: scaledTo)
            replicas = activeReplicas
            validationError = nil
            return
        }
        validationError = Self.validationError(of: requested, pool, before: before)
        scaledTo = validationError != nil ? scaledBefore : requested == pool.replicas ? nil : requested
        activeReplicas = Self.count(of: pool, scaledTo: scaledTo)
        replicas = requested
    }

    /// Returns the number of active hosts that the scaled object records, or `nil` if nothing is recorded yet.
    static func activeReplicas(of object: any Resource) -> Int? {
        object.annotation(Annotation.activeReplicas).flatMap { Int($0) }
    }

    /// Whether a user has scaled an object, and nothing has acted on that yet.
    public static func isRequested(in object: any Resource) -> Bool {
        activeReplicas(of: object).map { $0 != requestedReplicas(of: object) } ?? false
    }

    /// Returns `spec.replicas`, which both scaled kinds declare at the same path.
    private static func requestedReplicas(of object: any Resource) -> Int? {
        object.json[path: MachineDeployment.fields.replicas.path]?.intValue
    }

    /// Records `activeReplicas` and `scaledTo` in the object's annotations.
    func record(in annotations: inout [String: String]) {
        annotations[Annotation.activeReplicas] = pool.setsReplicas ? nil : String(activeReplicas)
        annotations[Annotation.scaledTo] = scaledTo.map { String($0) }
    }

    /// The counts that may be requested, for display.
    var bounds: String {
        let range = Self.range(of: pool)
        guard pool.role == .controlPlane else { return "\(range.lowerBound) to \(range.upperBound)" }
        let sizes = Redundancy.supportedSizes.filter {
            range.contains($0) && !Redundancy.isLost(from: activeReplicas, to: $0)
        }
        return sizes.map { String($0) }.joined(separator: " or ")
    }

    private static func range(of pool: HostPool) -> ClosedRange<Int> {
        let most = min(pool.maximum ?? pool.hosts.count, pool.hosts.count)
        return min(pool.minimum ?? 0, most)...most
    }

    private static func validationError(of requested: Int, _ pool: HostPool, before: Int) -> String? {
        if requested > pool.hosts.count { return "the pool names no more than \(pool.hosts.count)" }
        if let maximum = pool.maximum, requested > maximum { return "maxReplicas is \(maximum)" }
        if let minimum = pool.minimum, requested < minimum { return "minReplicas is \(minimum)" }
        guard pool.role == .controlPlane else { return nil }
        guard Redundancy.supportedSizes.contains(requested) else {
            return "a control plane has 1, 3 or 5 hosts: etcd needs an odd number to survive the loss of one"
        }
        guard Redundancy.isLost(from: before, to: requested) else { return nil }
        return "a control plane that shrinks below 3 no longer survives the loss of a host"
    }

    /// Returns the number of active hosts. A scaled count is clamped to the pool's bounds.
    private static func count(of pool: HostPool, scaledTo: Int?) -> Int {
        let all = pool.activeHosts.count
        guard let scaledTo else { return all }
        let range = range(of: pool)
        let bounded = min(max(scaledTo, range.lowerBound), range.upperBound)
        let isSize = pool.role == .worker || Redundancy.supportedSizes.contains(bounded)
        return isSize ? bounded : all
    }
}
