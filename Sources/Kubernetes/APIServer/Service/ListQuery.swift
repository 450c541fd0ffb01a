import APIMachinery
import CorbelAPI
import ResourceStore

/// The parameters of a list or a watch.
struct ListQuery: Sendable {
    /// How the revision of a list relates to the one in the request (`resourceVersionMatch`).
    enum Match: String, Sendable, CaseIterable {
        case exact = "Exact"
        case notOlderThan = "NotOlderThan"
    }

    var definition: ResourceDefinition
    /// Empty for all namespaces.
    var namespace: String
    var labels: LabelSelector = .everything
    var fields: FieldSelector = .everything
    /// The revision in the request; `nil` if there is none, or if it is 0, which stands for any.
    var resourceVersion: StoreRevision?
    /// Whether the request has `resourceVersion=0`.
    var acceptsAnyRevision = false
    var match: Match?
    var limit = 0
    var continuation: Continuation?

    /// The exact revision at which to read the list; `nil` for the newest. With a limit, a revision is exact unless
    /// the request says otherwise.
    var exactRevision: StoreRevision? {
        if let continuation { return continuation.revision }
        return match == .exact || (match == nil && limit > 0) ? resourceVersion : nil
    }

    var selectsEverything: Bool { labels == .everything && fields == .everything }

    /// The kinds whose names start with that of their cluster, and of which a fleet has the most.
    private static let namedAfterCluster = [ClusterRevision.groupKind, ClusterUpdate.groupKind]

    /// The prefix of all keys that can match: the whole key if the query selects an object by name, and the start of
    /// the name if it selects the revisions or updates of one cluster.
    var prefix: StoreKey {
        let prefix = StoreKeys.prefix(of: definition, namespace: namespace)
        guard definition.isNamespaced != namespace.isEmpty else { return prefix }
        if let name = fields.exactValue(of: ["metadata", "name"]) { return StoreKey(prefix.text + name) }
        let cluster = labels.requirements.first {
            $0.key == WellKnown.clusterName && $0.operator == .in && $0.values.count == 1
        }
        guard let cluster, Self.namedAfterCluster.contains(definition.groupKind) else { return prefix }
        return StoreKey(prefix.text + cluster.values[0] + "-")
    }

    func selects(_ object: Unstructured) -> Bool { labels.matches(object.labels) && fields.matches(object) }
}

/// The position at which the next page of a list starts, and the revision of the list.
struct Continuation: Sendable, Hashable {
    /// `nil` to continue with the current state.
    var revision: StoreRevision?
    /// The last key of the previous page.
    var after: String

    var token: String {
        let json: JSONValue = ["v": "corbel/1", "rv": .integer(revision?.rawValue ?? -1), "after": .string(after)]
        return Base64.encode(json.encoded)
    }

    /// The error for a page whose revision is compacted, with kube-apiserver's message. Its token lets the client
    /// continue nevertheless.
    var expired: StatusError {
        var error = StatusError(
            .expired,
            "The provided continue parameter is too old to display a consistent list result. You can start a new "
                + "list without the continue parameter, or use the continue token in this response to retrieve the "
                + "remainder of the results. Continuing with the provided token results in an inconsistent list - "
                + "objects that were created, modified, or deleted between the time the first chunk was returned and "
                + "now may show up in the list.")
        error.continueToken = Continuation(revision: nil, after: after).token
        return error
    }

    init(revision: StoreRevision?, after: String) {
        self.revision = revision
        self.after = after
    }

    init(token: String) throws {
        guard let bytes = Base64.decode(token), let json = try? JSONValue(parsing: bytes), json["v"] == "corbel/1",
            let revision = json["rv"]?.intValue, let after = json["after"]?.stringValue
        else { throw StatusError(.badRequest, "query parameter continue: the token was not issued by this server") }
        self.init(revision: revision < 0 ? nil : StoreRevision(Int64(revision)), after: after)
    }
}

extension ListQuery {
    init(_ request: APIRequest, _ definition: ResourceDefinition, namespace: String) throws {
        self.init(definition: definition, namespace: namespace)
        labels = try request.parameter("labelSelector").map(LabelSelector.init(parsing:)) ?? .everything
        fields =
            try request.parameter("fieldSelector").map { try FieldSelector(parsing: $0, for: definition) }
            ?? .everything
        limit = try request.number("limit")
        continuation = try request.parameter("continue").map(Continuation.init(token:))
        let revision = request.parameter("resourceVersion")
        acceptsAnyRevision = revision == "0"
        resourceVersion = try acceptsAnyRevision ? nil : revision.map(Self.revision)
        match = try request.parameter("resourceVersionMatch").map { text in
            guard let match = Match(rawValue: text) else {
                throw Self.invalidMatch(
                    .notSupported("resourceVersionMatch", .string(text), supported: Match.allCases.map(\.rawValue)))
            }
            return match
        }
    }

    static func revision(_ text: String) throws -> StoreRevision {
        guard let revision = StoreRevision(resourceVersion: text) else {
            throw StatusError(
                .badRequest, "query parameter resourceVersion: \"\(text)\" is not a revision of this server")
        }
        return revision
    }

    /// Validates the combination of parameters for a list (Kubernetes' `ValidateListOptions`).
    func validateForList() throws {
        if continuation != nil, resourceVersion != nil {
            throw StatusError(.badRequest, "specifying resource version is not allowed when using continue")
        }
        guard let match else { return }
        let field = "resourceVersionMatch"
        guard continuation == nil else {
            throw Self.invalidMatch(.forbidden(field, "\(field) is forbidden when continue is provided"))
        }
        guard resourceVersion != nil || acceptsAnyRevision else {
            throw Self.invalidMatch(.forbidden(field, "\(field) is forbidden unless resourceVersion is provided"))
        }
        if match == .exact, acceptsAnyRevision {
            throw Self.invalidMatch(.forbidden(field, "\(field) \"Exact\" is forbidden for resourceVersion \"0\""))
        }
    }

    static func invalidMatch(_ problem: FieldError) -> StatusError {
        .invalid(GroupKind("meta.k8s.io", "ListOptions"), "", [problem])
    }
}
