public import CorbelAPI

/// The record of a request, as a search returns it.
public struct AuditEntry: Sendable, Hashable {
    /// How a request ended.
    public enum Outcome: String, Sendable, CaseIterable {
        case succeeded
        /// 401 or 403.
        case denied
        /// Any other error.
        case failed
    }

    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    public var time: Timestamp? { json["time"]?.stringValue.flatMap(Timestamp.init(rfc3339:)) }
    /// The name of the user; empty if the reader may not know it.
    public var user: String { json["user", "name"]?.stringValue ?? "" }
    /// The name of the user that ``user`` acted as; `nil` if there is none.
    public var impersonatedUser: String? { json["impersonated", "name"]?.stringValue }
    public var verb: String { json["verb"]?.stringValue ?? "" }
    /// The resource in the plural, such as `edgeclusters`; empty if the path names none.
    public var resource: String { json["object", "resource"]?.stringValue ?? "" }
    public var name: String { json["object", "name"]?.stringValue ?? "" }
    public var path: String { json["path"]?.stringValue ?? "" }
    /// The client's address; empty if the reader may not know it.
    public var source: String { json["source"]?.stringValue ?? "" }
    public var code: Int { json["code"]?.intValue ?? 0 }
    /// Kubernetes' reason for a failure, such as `Conflict`.
    public var reason: String { json["reason"]?.stringValue ?? "" }
    public var isDryRun: Bool { json["dryRun"]?.boolValue ?? false }

    public var outcome: Outcome { code < 400 ? .succeeded : [401, 403].contains(code) ? .denied : .failed }

    /// What the request was for: `edgehosts/host-1/status`, or its path.
    public var target: String {
        guard !resource.isEmpty else { return path }
        let subresource = json["object", "subresource"]?.stringValue ?? ""
        return [resource, name, subresource].filter { !$0.isEmpty }.joined(separator: "/")
    }

    /// The namespace that the request was for; `nil` if there is none.
    public var namespace: String? {
        guard resource.isEmpty else {
            return resource == "namespaces" && !name.isEmpty ? name : json["object", "namespace"]?.stringValue
        }
        let segments = path.split(separator: "/")
        guard let index = segments.first.flatMap({ Self.namespaceSegments[$0] }), index < segments.count,
            !segments[index].hasPrefix("_")
        else { return nil }
        return String(segments[index])
    }

    /// Which segment of a path outside the resource API is a namespace, by the path's first segment.
    private static let namespaceSegments: [Substring: Int] = [
        "v2": 1, "pivot": 2, "plan": 3, "connections": 3, "sites": 3, "software": 2,
    ]
}
