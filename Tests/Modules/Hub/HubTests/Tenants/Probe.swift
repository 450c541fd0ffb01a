import CorbelAPI
import Effects
import KubeClient

/// A request with which one tenant or project tries to reach another.
struct Probe: Sendable, CustomStringConvertible {
    static let tenant = TenantName("zebra")
    static let project = tenant.namespace(ofProject: "quokka")
    /// The name of the victim's object of each kind.
    static let name = "walrus"

    var method = "GET"
    var path: String
    var headers: [HTTPRequest.Header] = []
    var body: JSONValue?
    /// Whether the request names the victim. If not, it lists whatever its user may see.
    var isTargeted = true
    /// Whether only a system administrator may send it.
    var isClusterScoped = false
    /// Whether a user who may send it gets an object of the victim.
    var findsVictim = false
    /// Whether it is for the console, which may answer that a hidden object does not exist.
    var isPage = false

    var description: String { "\(method) \(path)" }

    /// Returns the namespaces in which the victim has an object of a kind.
    static func namespaces(of definition: ResourceDefinition) -> [String] {
        guard definition.isNamespaced else { return [""] }
        if Tenant.accountKinds.contains(where: { $0.groupKind == definition.groupKind }) {
            return [tenant.systemNamespace]
        }
        let isInBoth = [Secret.groupKind, RoleBinding.groupKind].contains(definition.groupKind)
        return isInBoth ? [project, tenant.systemNamespace] : [project]
    }

    /// Returns a probe for every verb of every resource and subresource that the server's discovery lists.
    static func discover(_ client: KubeClient) async throws -> [Probe] {
        let groups = try await client.document("/apis")["groups"]?.arrayValue ?? []
        let versions = groups.flatMap { $0["versions"]?.arrayValue ?? [] }.compactMap {
            $0["groupVersion"]?.stringValue
        }
        var probes: [Probe] = []
        for version in (["v1"] + versions).compactMap({ GroupVersion(apiVersion: $0) }) {
            for resource in try await client.document("/\(version.path)")["resources"]?.arrayValue ?? [] {
                probes += try Self.probes(of: resource, in: version)
            }
        }
        return probes
    }

    private static func probes(of resource: JSONValue, in version: GroupVersion) throws -> [Probe] {
        let parts = (resource["name"]?.stringValue ?? "").split(separator: "/").map(String.init)
        let key = GroupResource(version.group, parts[0])
        guard let definition = ResourceRegistry.hub[key] ?? ResourceRegistry.hub.review(key) else {
            throw StatusError(.notFound, "the test does not know \(key)")
        }
        return namespaces(of: definition).flatMap { namespace in
            (resource["verbs"]?.stringList ?? []).flatMap { verb in
                probes(verb, definition, subresource: parts.count > 1 ? "/\(parts[1])" : "", in: namespace)
            }
        }
    }

    private static func probes(
        _ verb: String, _ definition: ResourceDefinition, subresource: String, in namespace: String
    ) -> [Probe] {
        let name = definition.groupKind == Namespace.groupKind ? project : Self.name
        let everywhere = "/\(definition.groupVersion.path)/\(definition.plural)"
        let collection =
            namespace.isEmpty
            ? everywhere : "/\(definition.groupVersion.path)/namespaces/\(namespace)/\(definition.plural)"
        let object = "\(collection)/\(name)\(subresource)"
        let body: JSONValue = [
            "apiVersion": .string(definition.groupVersion.description), "kind": .string(definition.kind),
            "metadata": ["name": .string(name)],
        ]
        func read(_ path: String, accept: String = "application/json") -> Probe {
            Probe(
                path: path, headers: [.init("Accept", accept)],
                isTargeted: !path.hasPrefix(everywhere) || verb == "get",
                isClusterScoped: namespace.isEmpty, findsVictim: !definition.isReadOnly)
        }
        // As a dry run, so that the positive control leaves the victim's objects for the other probes.
        func write(_ method: String, _ path: String, type: String = "application/json") -> Probe {
            Probe(
                method: method, path: path + "?dryRun=All&fieldManager=test", headers: [.init("Content-Type", type)],
                body: method == "DELETE" ? nil : body, isTargeted: !definition.plural.hasPrefix("selfsubject"),
                isClusterScoped: namespace.isEmpty)
        }
        let lists = Set([collection, everywhere]).sorted()
        switch verb {
        case "get": return [read(object)]
        case "list":
            return lists.map { read($0) } + [read(everywhere, accept: "application/json;as=Table;v=v1;g=meta.k8s.io")]
        case "watch": return lists.map { read($0 + watchQuery) }
        case "create": return [write("POST", collection)]
        case "update": return [write("PUT", object)]
        case "patch":
            return ["merge-patch+json", "apply-patch+yaml"].map { write("PATCH", object, type: "application/\($0)") }
        case "delete": return [write("DELETE", object)]
        case "deletecollection": return [write("DELETE", collection)]
        default: preconditionFailure("the test does not know the verb \(verb)")
        }
    }

    private static let watchQuery =
        "?watch=true&sendInitialEvents=true&allowWatchBookmarks=true&resourceVersionMatch=NotOlderThan"
        + "&timeoutSeconds=10"

    /// Sends the request. Of a watch, returns the initial events.
    func send(to server: String, over http: any HTTPClient) async throws -> (status: Int, text: String) {
        let request = HTTPRequest(method, server + path, headers: headers, body: body?.encoded ?? [])
        guard path.hasSuffix(Self.watchQuery) else {
            let response = try await http.send(request, limit: 16 << 20)
            return (response.status, String(decoding: response.body, as: UTF8.self))
        }
        let stream = try await http.open(request)
        var text = ""
        for try await chunk in stream.body {
            text += String(decoding: chunk, as: UTF8.self)
            if text.suffix(1000).contains("initial-events-end") { break }
        }
        return (stream.status, text)
    }
}
