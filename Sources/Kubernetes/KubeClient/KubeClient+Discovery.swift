public import CorbelAPI

// Discovery of the kinds that the server serves (`apidiscovery.k8s.io/v2`, aggregated discovery).
extension KubeClient {
    private static let discoveryType = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"

    /// Returns the kinds that the server serves, each in its preferred version, without their schemas.
    ///
    /// - Throws: `notAcceptable` if the server is older than Kubernetes 1.30 and has no aggregated discovery.
    public func discover() async throws -> ResourceRegistry {
        let core = try await call("GET", "/api", accept: Self.discoveryType)
        let groups = try await call("GET", "/apis", accept: Self.discoveryType)
        guard core["kind"] == "APIGroupDiscoveryList", groups["kind"] == "APIGroupDiscoveryList" else {
            throw StatusError(
                .notAcceptable,
                "the server does not support aggregated discovery, which requires Kubernetes 1.30 or later")
        }
        return Self.registry(of: [core, groups])
    }

    /// Returns one kind, as any version of Kubernetes describes it (`APIGroup`, `APIResourceList`), without its schema.
    ///
    /// - Parameter version: The requested version; `nil` for the first one that has the kind, in the server's order
    ///   of preference.
    /// - Throws: `notFound` if the server does not serve the kind.
    func discover(_ kind: GroupKind, in version: GroupVersion?) async throws -> ResourceDefinition {
        let versions = if let version { [version] } else { try await versions(of: kind.group) }
        for version in versions {
            for resource in try await call("GET", "/\(version.path)")["resources"]?.arrayValue ?? [] {
                // Names with a slash are subresources, which may be of any kind.
                guard let plural = resource["name"]?.stringValue, !plural.utf8.contains(UInt8(ascii: "/")),
                    resource["kind"]?.stringValue == kind.kind
                else { continue }
                return ResourceDefinition(
                    group: version.group, version: version.version, kind: kind.kind, plural: plural,
                    scope: resource["namespaced"] == true ? .namespaced : .cluster, schema: .anyObject(""))
            }
        }
        throw StatusError(.notFound, "\(server) does not serve the kind \(kind)")
    }

    private func versions(of group: String) async throws -> [GroupVersion] {
        if group.isEmpty { return [GroupVersion("", "v1")] }
        let document = try await call("GET", "/apis/\(group)")
        let preferred = document["preferredVersion", "version"]?.stringValue
        let versions = (document["versions"]?.arrayValue ?? []).compactMap { $0["version"]?.stringValue }
        return ([preferred].compactMap(\.self) + versions.filter { $0 != preferred }).map { GroupVersion(group, $0) }
    }

    /// Returns the same client for other kinds.
    public func using(_ registry: ResourceRegistry) -> KubeClient {
        KubeClient(copying: self, registry: registry)
    }

    /// Returns a document of the server that is not a resource, such as `/version`.
    public func document(_ path: String) async throws -> JSONValue { try await call("GET", path) }

    /// Returns the name under which the server knows the user of this client.
    public func userName() async throws -> String {
        let review: JSONValue = ["apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"]
        let response = try await call("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", body: review)
        return response["status", "userInfo", "username"]?.stringValue ?? ""
    }

    /// Returns the registry of aggregated discovery documents. The versions of a group are in the server's order of
    /// preference, and the first one that has a kind is used.
    static func registry(of documents: [JSONValue]) -> ResourceRegistry {
        var kinds: Set<GroupKind> = []
        var resources: Set<GroupResource> = []
        var definitions: [ResourceDefinition] = []
        for group in documents.flatMap({ $0["items"]?.arrayValue ?? [] }) {
            let name = group["metadata", "name"]?.stringValue ?? ""
            for version in group["versions"]?.arrayValue ?? [] {
                for resource in version["resources"]?.arrayValue ?? [] {
                    let groupVersion = GroupVersion(name, version["version"]?.stringValue ?? "")
                    guard let definition = Self.definition(resource, groupVersion) else { continue }
                    guard kinds.insert(definition.groupKind).inserted else { continue }
                    if resources.insert(definition.groupResource).inserted { definitions.append(definition) }
                }
            }
        }
        return ResourceRegistry(definitions)
    }

    private static func definition(_ json: JSONValue, _ groupVersion: GroupVersion) -> ResourceDefinition? {
        guard let plural = json["resource"]?.stringValue, let kind = json["responseKind", "kind"]?.stringValue else {
            return nil
        }
        let scope: ResourceDefinition.Scope = json["scope"]?.stringValue == "Cluster" ? .cluster : .namespaced
        return ResourceDefinition(
            group: groupVersion.group, version: groupVersion.version, kind: kind, plural: plural,
            shortNames: json["shortNames"]?.stringList ?? [], categories: json["categories"]?.stringList ?? [],
            scope: scope, schema: .anyObject(""))
    }
}
