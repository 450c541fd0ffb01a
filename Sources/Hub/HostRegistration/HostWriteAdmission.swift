public import APIServer
public import CorbelAPI
public import Effects

/// Limits what a host can make the hub store: a stolen one could otherwise fill its disk.
public struct HostWriteAdmission: AdmissionPlugin {
    /// The status that a host writes about its machine takes about two thousand bytes.
    private static let statusLimit = 64 << 10
    /// The status of an EdgeHost takes about one thousand. The hub keeps the EdgeHosts of the whole fleet in memory,
    /// where a status of many small values takes up to twenty times as much.
    private static let edgeHostStatusLimit = 8 << 10
    /// These describe a whole site, and may be as large as any object.
    private static let siteKinds: Set<GroupKind> = [EdgeCluster.groupKind, ClusterUpdate.groupKind]

    public let kinds: Set<GroupKind>? = nil
    private let budget: HostWriteBudget

    public init(budget: HostWriteBudget) { self.budget = budget }

    public func admit(_ request: AdmissionRequest) throws -> Unstructured {
        var object = request.object
        guard request.user.groups.contains(HostIdentity.group) else { return object }
        if object.groupKind == EdgeHost.groupKind {
            // A revocation names the token, so that it can be revoked too, and the EdgeHost is kept until the
            // certificate expires. By its key, a host that has lost its certificate is found in any project. A host in
            // the wrong hands must not be able to change any of them.
            for field in ["registrationToken", "certificateExpires", "publicKeyDigest"] {
                object.json["status", field] = request.old?.json["status", field]
            }
        }
        let size = object.json["status"]?.encoded.count ?? 0
        let isEdgeHost = object.groupKind == EdgeHost.groupKind
        let limit = isEdgeHost ? Self.edgeHostStatusLimit : Self.statusLimit
        guard size <= limit || Self.siteKinds.contains(object.groupKind) else {
            throw StatusError(
                .requestEntityTooLarge,
                "status: has \(size) bytes, but a host may write at most \(limit) to \(request.definition.plural)",
                group: request.definition.group, kind: request.definition.kind, name: object.name)
        }
        if isEdgeHost {
            try budget.spend(on: EdgeHost(object))
        } else {
            try budget.spend(on: object.json, by: request.user.name)
        }
        return object
    }
}

/// Limits how many bytes each host may write over time. All handlers share one budget, and the store keeps every
/// version of an object in full for up to ten minutes.
public struct HostWriteBudget: Sendable {
    /// The leader of a site with three hosts writes 150 kB in the busiest minute of an update.
    private static let bytesPerMinute = 16.0 * 1024 * 1024

    private let limiter: RateLimiter

    public init(time: any TimeSource) {
        limiter = RateLimiter(
            Self.bytesPerMinute, perSecond: Self.bytesPerMinute / 60, userLimit: 100_000, time: time)
    }

    /// - Throws: `tooManyRequests`, saying when there is room for the object.
    public func spend(on object: JSONValue, by user: String) throws(StatusError) {
        guard let wait = limiter.take(Double(object.encoded.count), of: user) else { return }
        throw StatusError(
            .tooManyRequests, "\(user) has exceeded the amount of data that a host may write in a minute",
            retryAfter: wait)
    }

    /// Limits a write to an EdgeHost. Whoever has a registration token can create any number of hosts, so these share
    /// one limit until a cluster claims them.
    func spend(on host: EdgeHost) throws(StatusError) {
        let token = host.consumerCluster == nil ? host.registrationToken : nil
        try spend(
            on: host.json,
            by: token.map { "the registration token \(host.namespace)/\($0)" }
                ?? EdgeHost.userName(namespace: host.namespace, name: host.name))
    }
}
