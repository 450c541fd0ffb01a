import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient

/// Validates `spec.site` of hosts and clusters, and lets only those who may read the proxy's Secret choose the proxy.
struct SitePropertiesAdmission: AdmissionPlugin {
    let kinds: Set<GroupKind>? = [EdgeHost.groupKind, EdgeCluster.groupKind]
    let client: any ResourceClient
    let authorizer: any Authorizer
    /// Whether the hub runs on the hosts of its own cluster.
    var isLocal = false

    func admit(_ request: AdmissionRequest) async throws -> Unstructured {
        let site = SiteProperties(json: request.object.spec["site"] ?? [:])
        let old = SiteProperties(json: request.old?.spec["site"] ?? [:])
        guard request.subresource.isEmpty, !request.adoptsSiteSpec, site != old else { return request.object }
        var problems = site.problems(at: "spec.site", allowsCredentials: false)
        if request.object.groupKind == EdgeHost.groupKind {
            problems += try await addressProblems(of: EdgeHost(request.object), old: request.old.map { EdgeHost($0) })
            problems += Self.unreadFields(in: site, by: request.old.flatMap { EdgeHost($0).agent })
        } else {
            for key in SiteProperties.machineKeys where site.json[key] != nil {
                problems.append(.forbidden("spec.site.\(key)", "set \(key) in spec.site of each EdgeHost"))
            }
        }
        guard problems.isEmpty else { throw request.invalid(problems) }
        if site.proxy != old.proxy, let name = site.proxy?.credentialsFrom?.name {
            try await authorizer.require(request.user, mayReadSecret: name, in: request.object.namespace)
        }
        return request.object
    }

    func warnings(_ request: AdmissionRequest) -> [String] {
        guard let site = request.object.spec["site"], site != request.old?.spec["site"] else { return [] }
        return SiteProperties(json: site).network.warnings(at: "spec.site.network")
    }

    /// A host without a cluster gets its properties without a plan, which would check its agent.
    private static func unreadFields(in site: SiteProperties, by agent: AgentRelease?) -> [FieldError] {
        guard let agent else { return [] }
        let needed = SiteProperties.fieldSchema.capabilities(for: site.json, at: "spec.site")
        return needed.filter { !agent.has($0.key) }.values.sorted().map {
            .forbidden($0, "the host's agent \(agent.version) does not read this key; update the agent first")
        }
    }

    /// Refuses to take its address from a host that a pool lists, unless `nodeAddresses` asks for another one. The plan
    /// judges that, and the host itself refuses what the hub cannot foresee.
    private func addressProblems(of host: EdgeHost, old: EdgeHost?) async throws -> [FieldError] {
        guard let text = old?.address, let address = IPAddress(text),
            let name = host.consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: name),
            cluster.pools.contains(where: { $0.hosts.contains(host.name) })
        else { return [] }
        let (site, rule) = (host.site, SiteProperties.fixedAddressRule(for: text))
        if host.consumer?.overlayAddress == nil, !site.selects(address) {
            guard isLocal else { return [] }
            let detail = "a hub on the site's own hosts needs their addresses; first remove the host from its pool"
            return [.invalid("spec.site.nodeAddresses", JSONValue(site.nodeAddresses), detail)]
        }
        guard !site.mayKeep(address) else { return [] }
        let field = site.has(\.network) ? "spec.site.network" : "spec.site.interfaces"
        return [.invalid(field, JSONValue(site.links.flatMap { $0.device.addresses }), rule)]
    }
}
