import APIServer
import CorbelAPI

/// Validates `spec.network` while a cluster is pending, and makes it immutable afterwards, when certificates, pods and
/// services depend on it.
struct NetworkAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeCluster.groupKind]

    func admit(_ request: AdmissionRequest) throws -> Unstructured {
        // An unchanged spec is not validated again, because it may predate a rule.
        guard request.subresource.isEmpty, !request.adoptsSiteSpec, request.old?.spec != request.object.spec else {
            return request.object
        }
        let network = EdgeCluster(request.object).network ?? NetworkSpec()
        let problems =
            if let old = request.old.map({ EdgeCluster($0) }), old.phase != .pending {
                Self.changes(from: old.network ?? NetworkSpec(), to: network)
            } else {
                NetworkValidation(network).problems
            }
        guard problems.isEmpty else { throw request.invalid(problems) }
        return request.object
    }

    private static func changes(from old: NetworkSpec, to new: NetworkSpec) -> [FieldError] {
        func change<Value>(of field: Field<Value>) -> FieldError? {
            let before = field.value(in: old.json).encodedField
            let after = field.value(in: new.json).encodedField
            guard before != after else { return nil }
            return .invalid(
                "spec.network.\(field.key)", after ?? .null,
                "must remain \(before?.encodedText ?? "unset") once provisioning has started; to change it, delete "
                    + "the cluster and create it again")
        }
        let fields = NetworkSpec.fields
        return [
            change(of: fields.podCIDR), change(of: fields.serviceCIDR), change(of: fields.controlPlaneEndpoint),
            change(of: fields.overlay),
        ].compactMap(\.self)
    }
}
