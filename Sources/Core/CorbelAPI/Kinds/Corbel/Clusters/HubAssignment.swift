/// The hub that a cluster moves to, with all that its hosts need to trust that hub. It contains no secret.
public struct HubAssignment: NestedObject {
    public final class Fields: Sendable {
        public let url = Field<String>("url", "The URL at which hosts reach the hub.")
        public let ca = Field<String>("ca", "The CA of the hub's certificate, in PEM format.")
        public let hostCA = Field<String>("hostCA", "The CA of the hosts' certificates, which identifies the hub.")
        public let revisionKey = Field<String>("revisionKey", "The public key that verifies the hub's revisions.")
        public let isLocal = Field<Bool>("local", "Whether the hub runs on the cluster's own hosts.", .omitEmpty)
        public let clusterUID = Field<String>("clusterUID", "The UID that the cluster had at its first hub.")
        public let epoch = Field<Int>("epoch", "The cluster's first epoch at the hub.", .counter)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Whether a host has to leave its hub for this one. An earlier move of the same cluster never takes it back.
    ///
    /// - Parameters:
    ///   - current: The assignment that the host has followed last.
    ///   - hostCA: The CA of the host's certificate.
    public func supersedes(_ current: HubAssignment?, hostCA: String) -> Bool {
        guard self.hostCA != hostCA else { return false }
        guard let current, current.clusterUID == self.clusterUID else { return true }
        return self.epoch > current.epoch
    }
}

/// The state of a cluster's move, at one of the two hubs.
public struct MoveState: NestedObject {
    public final class Fields: Sendable {
        public let phase = Field<Phase>("phase", "How far the move has come at this hub.", ifAbsent: .leaving)
        public let id = Field<String>("id", "Tells this attempt from those that were aborted.")
        public let hub = Field<HubAssignment>("hub", "The hub that the cluster moves to.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public enum Phase: String, CaseIterable, FieldValue {
        /// At the source, while the cluster is copied. The move can be aborted.
        case leaving = "Leaving"
        /// At the target, until the source has committed the move.
        case arriving = "Arriving"
        /// Final: the hub never manages this EdgeCluster again, and deleting it does not affect the site.
        case left = "Left"
    }

    /// Returns the same move in another phase.
    public func at(_ phase: Phase) -> MoveState {
        var changed = self
        changed.phase = phase
        return changed
    }
}

extension EdgeCluster {
    /// The annotation with the ``MoveState`` as JSON. Unlike a status, it is there from the creation of the object on.
    public static let moveAnnotation = "corbel.dev/move"

    /// Whether a move keeps this hub from managing the cluster.
    public var isMoving: Bool { annotation(Self.moveAnnotation) != nil }

    /// The content of ``moveAnnotation``.
    public var move: MoveState? {
        get { annotation(Self.moveAnnotation).map { MoveState(json: (try? JSONValue(parsing: $0)) ?? [:]) } }
        set { annotations[Self.moveAnnotation] = newValue?.json.encodedText }
    }
}
