import APIServer
import CorbelAPI

/// Protects what the hub writes outside a status: the computed fields of a spec, and the room for its annotations.
struct HubFieldAdmission: AdmissionPlugin {
    /// The bytes of annotations that users may write: 16 KiB less than an object may have.
    private static let annotationLimit = 240 << 10

    let kinds: Set<GroupKind>? = nil
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let (object, old) = (request.object, request.old)
        guard !request.definition.isBuiltIn, request.subresource.isEmpty, !request.isFromHub else { return object }
        let size = Self.annotationBytes(of: object)
        if size > Self.annotationLimit, size > old.map(Self.annotationBytes) ?? 0 {
            let detail = "may not be more than \(Self.annotationLimit) bytes, has \(size)"
            throw request.invalid([FieldError(.tooLong, "metadata.annotations", detail)])
        }
        // Whoever may write the status of clusters, as a move between hubs does, could forge more than these.
        if let error = Self.computedFieldError(object, old: old),
            (try? await authorizer.require(request.user, mayMoveIn: object.namespace)) == nil
        {
            throw request.invalid([error])
        }
        return object
    }

    private static func annotationBytes(of object: Unstructured) -> Int {
        object.annotations.reduce(0) { $0 + $1.key.utf8.count + $1.value.utf8.count }
    }

    private static func computedFieldError(_ object: Unstructured, old: Unstructured?) -> FieldError? {
        if object.hasKind(EdgeHost.groupKind), object.spec["consumerRef"] != old?.spec["consumerRef"] {
            return .forbidden("spec.consumerRef", "only the hub claims hosts; change the pools of the EdgeCluster")
        }
        if object.hasKind(ClusterUpdate.groupKind), let new = object.spec["forecast"], new != old?.spec["forecast"] {
            return .forbidden("spec.forecast", "only the hub makes forecasts; remove the field to get a new one")
        }
        return nil
    }
}
