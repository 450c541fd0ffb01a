import APIServer
import CorbelAPI

/// Tells users about writes that would have no effect. Fields that Cluster API defines are accepted with a warning,
/// so that its tools keep working.
struct UnreadFieldAdmission: AdmissionPlugin {
    private static let machine = [
        "failureDomain", "minReadySeconds", "readinessGates", "taints", "deletion.nodeDeletionTimeoutSeconds",
    ]
    private static let template = machine.map { "template.spec.\($0)" } + ["machineNaming"]

    /// The fields below `spec` that nothing reads, as dotted paths.
    private static let unread: [GroupKind: [String]] = [
        Cluster.groupKind: ["availabilityGates"], Machine.groupKind: machine,
        MachineSet.groupKind: template + ["deletion.order"],
        MachineDeployment.groupKind: template + ["remediation", "rollout.after", "rollout.strategy.rollingUpdate"],
        MachineHealthCheck.groupKind: ["checks.unhealthyMachineConditions", "remediation"],
    ]

    let kinds: Set<GroupKind>? = Set(UnreadFieldAdmission.unread.keys).union([ClusterProfile.groupKind])

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func warnings(_ request: AdmissionRequest) -> [String] {
        guard request.subresource.isEmpty, !request.isFromHub else { return [] }
        let object = request.object
        let set = (Self.unread[object.groupKind] ?? []).filter { field in
            let path = field.split(separator: ".").map(String.init)
            return object.spec[path: path] != nil && object.spec[path: path] != request.old?.spec[path: path]
        }
        return set.map { "spec.\($0): has no effect, because Corbel does not read it" } + otherWarnings(request)
    }

    private func otherWarnings(_ request: AdmissionRequest) -> [String] {
        switch request.object.groupKind {
        case ClusterProfile.groupKind:
            guard request.old?.spec != request.object.spec else { return [] }
            return ClusterProfile(request.object).variables.enumerated().filter { $0.element.isHidden }.map {
                "spec.variables[\($0.offset)].hidden: hides nothing; to keep a value secret, set `sensitive`"
            }
        case Cluster.groupKind where request.old?.spec != request.object.spec:
            let providers = [
                ("infrastructureRef", HostCluster.groupKind), ("controlPlaneRef", EdgeControlPlane.groupKind),
            ]
            return providers.compactMap { field, supported -> String? in
                guard let kind = request.object.spec[field, "kind"]?.stringValue, kind != supported.kind else {
                    return nil
                }
                return "spec.\(field).kind: nothing provisions a \(kind); the only provider is \(supported.kind)"
            }
        default: return []
        }
    }
}
