import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient

/// Warns of references that match nothing. They are accepted, since a pipeline may create objects in any order.
struct DanglingReferenceAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [
        EdgeHost.groupKind, AlertReceiver.groupKind, RoleBinding.groupKind, ClusterRoleBinding.groupKind,
    ]
    let client: any ResourceClient
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) -> Unstructured { request.object }

    func warnings(_ request: AdmissionRequest) async -> [String] {
        guard request.subresource.isEmpty, !request.isFromHub else { return [] }
        do {
            return switch request.object.groupKind {
            case EdgeHost.groupKind: try await bmcWarnings(request)
            case AlertReceiver.groupKind: try await selectorWarnings(request)
            default: try await subjectWarnings(request)
            }
        } catch {
            return []
        }
    }

    /// ``SecretReferenceAdmission`` has made sure that the user may read the Secret.
    private func bmcWarnings(_ request: AdmissionRequest) async throws -> [String] {
        let host = EdgeHost(request.object)
        guard let bmc = host.bmc, let name = bmc.credentialsFrom?.name,
            bmc.json != request.old.flatMap({ EdgeHost($0).bmc?.json })
        else { return [] }
        let secret = try await client.find(Secret.self, namespace: host.namespace, name: name)
        return bmc.problem(ofCredentials: secret).map { ["spec.bmc.credentialsFrom: \($0)"] } ?? []
    }

    private func selectorWarnings(_ request: AdmissionRequest) async throws -> [String] {
        let receiver = AlertReceiver(request.object)
        guard !receiver.clusterSelector.isEmpty else { return [] }
        var options = ListOptions(namespace: receiver.namespace)
        options.labelSelector = receiver.clusterSelector
        options.limit = 1
        let page = try await client.list(EdgeCluster.groupKind, options)
        guard page.items.isEmpty, page.continueToken.isEmpty else { return [] }
        let field = AlertReceiver.fields.clusterSelector.path.joined(separator: ".")
        return ["\(field): \"\(receiver.clusterSelector)\" matches no cluster, so the receiver gets nothing for now"]
    }

    /// Only those who may read users or teams learn which ones exist.
    private func subjectWarnings(_ request: AdmissionRequest) async throws -> [String] {
        let known = request.old.map { RoleBinding($0).subjects } ?? []
        let added = RoleBinding(request.object).subjects.filter { $0.kind != .serviceAccount && !known.contains($0) }
        var warnings: [String] = []
        for subject in added.prefix(10) {
            let kind = subject.kind == .user ? User.definition : Team.definition
            let name = TenantName.shortName(ofUser: subject.name)
            let home = TenantName(ofUser: subject.name).systemNamespace
            let reading = RequestAttributes(
                user: request.user, verb: "get", resource: kind.groupResource, namespace: home, name: name)
            // The names of hosts, of built-in groups and of an identity provider's users and groups have prefixes.
            guard !name.contains(":"), await authorizer.allows(reading),
                try await !client.exists(ObjectKey(kind.groupKind, namespace: home, name: name))
            else { continue }
            let noun = kind.kind.lowercased()
            warnings.append(
                "subjects: the hub has no \(noun) \"\(name)\"; `corbel \(noun) list` lists them, and the names from an "
                    + "identity provider start with oidc:")
        }
        return warnings
    }
}
