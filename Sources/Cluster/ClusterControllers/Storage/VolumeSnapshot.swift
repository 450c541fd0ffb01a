import CorbelAPI

/// A view of the kind `VolumeSnapshot` of `snapshot.storage.k8s.io/v1`, which the CSI snapshot controller implements.
struct VolumeSnapshot: Resource {
    /// Why Corbel has taken a snapshot. Retention counts each cause separately.
    enum Cause: String, CaseIterable {
        case schedule, update
    }

    static let groupKind = GroupKind("snapshot.storage.k8s.io", "VolumeSnapshot")
    static let layerLabel = "corbel.dev/snapshot-layer"
    static let policyLabel = "corbel.dev/snapshot-policy"
    static let causeLabel = "corbel.dev/snapshot-cause"

    var json: JSONValue

    var claimName: String? { spec["source", "persistentVolumeClaimName"]?.stringValue }
    var cause: Cause? { label(Self.causeLabel).flatMap(Cause.init(rawValue:)) }
    var isReady: Bool { status["readyToUse"] == true }
    /// The error of the last attempt. The snapshot controller keeps trying.
    var error: String? { isReady ? nil : status["error", "message"]?.stringValue }
}
