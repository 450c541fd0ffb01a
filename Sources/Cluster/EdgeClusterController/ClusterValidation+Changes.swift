import APIMachinery
import ClusterControllers
import CorbelAPI

extension ClusterValidation {
    /// Returns the changes that a cluster cannot take once its provisioning has started.
    static func irreversibleChanges(from old: EdgeCluster, to new: EdgeCluster) -> [FieldError] {
        var problems = changes(from: old.network ?? NetworkSpec(), to: new.network ?? NetworkSpec())
        let endpoint = (new.network ?? NetworkSpec()).endpoint
        if endpoint != (old.network ?? NetworkSpec()).endpoint, !old.isAtSite || old.firstEndpoint == nil {
            let detail = "cannot change while the cluster is being provisioned; try again when it is running"
            problems.append(.invalid("spec.network.controlPlaneEndpoint", endpoint.json, detail))
        }
        // Keys that were made outside FIPS mode would stay in use.
        if old.isFIPS != new.isFIPS {
            let detail = "must remain \(old.isFIPS) once provisioning has started; to change it, create another cluster"
            problems.append(.invalid("spec.fips", .bool(new.isFIPS), detail))
        }
        if let reached = old.currentSettings?.caRotation, new.caRotation < reached, new.caRotation != old.caRotation {
            let detail = "must not be before \(reached.text), which the hosts have completed"
            problems.append(.invalid("spec.caRotation", new.caRotation.json, detail))
        }
        return problems
    }

    private static func changes(from old: NetworkSpec, to new: NetworkSpec) -> [FieldError] {
        func change<Value>(of field: Field<Value>) -> FieldError? {
            let before = field.value(in: old.json).encodedField
            let after = field.value(in: new.json).encodedField
            guard before != after else { return nil }
            return .invalid(
                "spec.network.\(field.key)", after ?? .null,
                "must remain \(before?.encodedText ?? "unset") once provisioning has started; to change it, delete "
                    + "the cluster and create it again, which loses all its data")
        }
        let fields = NetworkSpec.fields
        return [change(of: fields.podCIDR), change(of: fields.serviceCIDR), change(of: fields.overlay)]
            .compactMap(\.self)
    }

    static func poolProblems(of pools: [HostPool], in old: EdgeCluster?) -> [FieldError] {
        let syntax = pools.enumerated().flatMap { index, pool -> [FieldError] in
            let path = "spec.pools[\(index)]"
            return LabelSyntax.problems(of: pool.labels.encodedField, at: "\(path).labels")
                + problems(ofTaints: pool.taints ?? [], at: "\(path).taints")
        }
        return PoolValidation.problems(of: pools, accepted: old?.acceptedPools ?? [], members: old?.memberDetails ?? [])
            + syntax
    }

    /// Returns the errors for which kube-apiserver would reject a Node with these taints.
    private static func problems(ofTaints taints: [JSONValue], at path: String) -> [FieldError] {
        taints.enumerated().flatMap { index, taint -> [FieldError] in
            let field = "\(path)[\(index)]"
            let isRepeated = taints[..<index].contains { $0["key"] == taint["key"] && $0["effect"] == taint["effect"] }
            if isRepeated {
                return [FieldError(.duplicate, field, value: taint, "another taint has the same key and effect")]
            }
            return LabelSyntax.problems(of: [taint["key"]?.stringValue ?? "": taint["value"] ?? ""], at: field)
        }
    }
}
