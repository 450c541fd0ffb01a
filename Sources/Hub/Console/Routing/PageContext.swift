import APIServer
import CorbelAPI
import Effects
import ResourceClient
import WebUI

/// What a route knows about its request, and its access to the hub with the permissions of the user.
struct PageContext: Sendable {
    /// The name under which the console owns the fields that it writes.
    static let fieldManager = "corbel-console"
    /// The base URL for ``http``.
    static let baseURL = InProcessHTTPClient.baseURL

    /// The browser's request, for its `source`, `userAgent` and `signInCookie`.
    let request: APIRequest
    let services: ConsoleServices
    /// Sends requests to ``baseURL`` as the user, within the process. They are authorized and audited like any other.
    let http: InProcessHTTPClient
    /// The API, over ``http``.
    let client: any ResourceClient
    let now: Timestamp
    /// The values of the route's parameters.
    var parameters: [String: String] = [:]
    /// The namespaces of the tenant's projects that the user may see, sorted.
    var projects: [String] = []
    /// The namespace that `?project=` or the user's last choice selects; `nil` for all. It is one of ``projects``.
    var project: String?
    /// What was posted. It also renders the fields of a form.
    var form = FormState()
    /// The file of a form with ``FormState/file(_:_:accept:hint:)``; `nil` if none was chosen.
    var upload: Upload?

    /// Anonymous only in a route ``Route/withoutUser``.
    var user: UserInfo { request.user }
    var tenant: TenantName { TenantName(ofUser: user.name) }
    var query: PageQuery { PageQuery(path: request.path, request.query) }
    /// The selected project, or all.
    var selectedProjects: [String] { project.map { [$0] } ?? projects }

    /// Returns the path's segment for `:name` in the route's pattern.
    func parameter(_ name: String) -> String { parameters[name] ?? "" }

    /// Returns whether the user may do something, to decide whether a button is shown. This is cheap.
    ///
    /// - Parameter namespace: Empty for a cluster-scoped kind.
    func may<Kind: TypedResource>(
        _ verb: String, _: Kind.Type, in namespace: String = "", name: String = "", subresource: String = ""
    ) async -> Bool {
        let attributes = RequestAttributes(
            user: user, verb: verb, resource: Kind.definition.groupResource, subresource: subresource,
            namespace: Kind.groupKind == Namespace.groupKind ? name : namespace, name: name)
        return await services.authorizer.allows(attributes)
    }

    /// Returns those of ``projects`` in which the user may do something.
    func projects<Kind: TypedResource>(allowing verb: String, _ kind: Kind.Type) async -> [String] {
        var allowed: [String] = []
        for project in projects where await may(verb, kind, in: project) { allowed.append(project) }
        return allowed
    }

    /// Returns whether the user may create objects of a kind in the selected project or, if there is none, in any.
    func mayCreate<Kind: TypedResource>(_ kind: Kind.Type) async -> Bool {
        for project in selectedProjects where await may("create", kind, in: project) { return true }
        return false
    }

    /// Returns the object that the route's parameters `:project` and `:name` identify.
    func read<Kind: TypedResource>(_ kind: Kind.Type) async throws -> Kind {
        try await read(kind, in: parameter("project"), name: parameter("name"))
    }

    /// Returns the subject of a page.
    ///
    /// - Throws: `notFound` or `forbidden`, which become error pages.
    func read<Kind: TypedResource>(_: Kind.Type, in namespace: String = "", name: String) async throws -> Kind {
        Kind(json: try await client.get(Kind.key(namespace: namespace, name: name)).json)
    }

    /// Returns an object that a page shows beside its subject; `nil` if it does not exist or the user may not read it.
    func find<Kind: TypedResource>(_ kind: Kind.Type, in namespace: String = "", name: String) async throws -> Kind? {
        // A denied request would add a line to the audit log each time that a live page is rendered.
        guard !name.isEmpty, await may("get", kind, in: namespace, name: name) else { return nil }
        return try await unlessForbidden(else: nil) { try await client.find(kind, namespace: namespace, name: name) }
    }

    /// Returns those of the named objects that exist and that the user may read.
    func find<Kind: TypedResource>(_ kind: Kind.Type, in namespace: String, names: [String]) async throws -> [Kind] {
        var found: [Kind] = []
        for name in names {
            if let object = try await find(kind, in: namespace, name: name) { found.append(object) }
        }
        return found
    }

    /// Returns at most `limit` objects, in the order of their names; none if the user may not list them.
    ///
    /// - Parameters:
    ///   - namespace: `nil` for a cluster-scoped kind, or for all namespaces.
    ///   - labels: A label selector.
    ///   - fields: A field selector.
    func list<Kind: TypedResource>(
        _ kind: Kind.Type, in namespace: String? = nil, labels: String = "", fields: String = "", limit: Int = 500
    ) async throws -> [Kind] {
        if let namespace, await !may("list", kind, in: namespace) { return [] }
        var options = ListOptions(namespace: namespace)
        options.labelSelector = labels
        options.fieldSelector = fields
        options.limit = limit
        return try await unlessForbidden(else: []) {
            try await client.list(Kind.groupKind, options).items.map { Kind(json: $0.json) }
        }
    }

    func unlessForbidden<Value>(else fallback: Value, _ read: () async throws -> Value) async throws -> Value {
        do {
            return try await read()
        } catch let error as StatusError where error.reason == .forbidden {
            return fallback
        }
    }

    /// Changes an object with a merge patch that `change` derives from its current state; `nil` changes nothing.
    @discardableResult
    func amend<Kind: TypedResource>(
        _: Kind.Type, in namespace: String = "", name: String, _ change: (Kind) throws -> JSONValue?
    ) async throws -> Kind {
        let key = Kind.key(namespace: namespace, name: name)
        // If there is nothing to change, an empty patch still requires permission.
        let object = try await client.amend(key, by: Self.fieldManager) { try change(Kind(json: $0.json)) ?? [:] }
        return Kind(json: object.json)
    }
}

extension StatusError {
    static let noSuchPage = StatusError(.notFound, "the console has no such page")
}
