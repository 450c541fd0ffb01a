import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient

/// Validates `spec.site` of hosts and clusters, and lets only those who may read the proxy's Secret choose the proxy.
struct SitePropertiesAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind, EdgeCluster.groupKind]
    let client: any ResourceClient
    let authorizer: any Authorizer

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let site = SiteProperties(json: request.object.spec["site"] ?? [:])
        let old = SiteProperties(json: request.old?.spec["site"] ?? [:])
        guard request.subresource.isEmpty, !request.adoptsSiteSpec, site != old else { return request.object }
        var problems = site.problems(at: "spec.site", allowsCredentials: false)
        if request.object.groupKind == EdgeHost.groupKind {
            problems += try await addressProblems(of: EdgeHost(request.object), old: request.old.map { EdgeHost($0) })
        } else if site.has(\.interfaces) {
            problems.append(.forbidden("spec.site.interfaces", "set interfaces in spec.site of each EdgeHost"))
        }
        guard problems.isEmpty else { throw request.invalid(problems) }
        if site.proxy != old.proxy, let name = site.proxy?.credentialsFrom?.name {
            try await authorizer.require(request.user, mayReadSecret: name, in: request.object.namespace)
        }
        return request.object
    }

    /// Refuses another address for a host that a pool lists. The host itself refuses what the hub cannot foresee.
    private func addressProblems(of host: EdgeHost, old: EdgeHost?) async throws -> [FieldError] {
        guard let text = old?.address, let address = IPAddress(text), !host.site.mayKeep(address),
            let name = host.consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: name),
            cluster.pools.contains(where: { $0.hosts.contains(host.name) })
        else { return [] }
        let addresses = JSONValue(host.site.interfaces.flatMap { $0.addresses })
        return [.invalid("spec.site.interfaces", addresses, SiteProperties.fixedAddressRule(for: text))]
    }
}
