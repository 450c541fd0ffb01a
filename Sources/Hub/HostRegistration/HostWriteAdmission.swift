public import APIServer
public import CorbelAPI

/// Limits what a host can make the hub store: a stolen one could otherwise fill its disk.
public struct HostWriteAdmission: AdmissionPlugin {
    /// The status that a host writes about its machine takes about 2 kB.
    private static let statusLimit = 64 << 10
    /// The status of an EdgeHost takes about 2 kB, and 10 kB with many disks. The hub keeps the EdgeHosts of the whole
    /// fleet in memory, where a status of many small values takes up to twenty times as much.
    private static let edgeHostStatusLimit = 16 << 10
    /// These describe a whole site, and may be as large as any object.
    private static let siteKinds: Set<GroupKind> = [EdgeCluster.groupKind, ClusterUpdate.groupKind]

    /// The fields of an EdgeHost that a compromised host must not change. A revocation needs the token, so that it can
    /// be revoked too, and the EdgeHost is kept until the certificate expires. The key identifies a host that has lost
    /// its certificate. A heartbeat time in the future would end the soak time of a fleet rollout early. A forged
    /// `Reachable` condition would hide that heartbeats are missing; the agent reports no conditions of its own. A
    /// host may pull the image of its assigned task, and read the Secret of its restore request.
    private static let protectedPaths = [
        EdgeHost.fields.registrationToken.path, EdgeHost.fields.certificateExpiry.path,
        EdgeHost.fields.publicKeyDigest.path, EdgeHost.fields.lastHeartbeatTime.path, FieldSchema.conditions.path,
        EdgeHost.fields.assignedTask.path, EdgeHost.fields.observedRetries.path, EdgeHost.fields.siteStatus.path,
        EdgeHost.fields.restoreRequest.path, EdgeHost.fields.isFenced.path, EdgeHost.fields.move.path,
    ]

    public let kinds: Set<GroupKind>? = nil
    private let budget: HostWriteBudget

    public init(budget: HostWriteBudget) { self.budget = budget }

    public func admit(_ request: AdmissionRequest) throws -> Unstructured {
        var object = request.object
        guard request.user.groups.contains(HostIdentity.group) else { return object }
        let isEdgeHost = object.groupKind == EdgeHost.groupKind
        if isEdgeHost {
            for path in Self.protectedPaths { object.json[path: path] = request.old?.json[path: path] }
        }
        var written = object.json
        // The host's site properties may have large CAs, and only the hub writes them.
        if isEdgeHost { written[path: EdgeHost.fields.siteStatus.path] = nil }
        let size = written["status"]?.encoded.count ?? 0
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
