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

    /// What follows the cluster's name in the names of those kinds of which a fleet has the most.
    private static let separators = [
        ClusterRevision.groupKind: "-", ClusterUpdate.groupKind: "-", EtcdSnapshot.groupKind: ".",
    ]

    /// The name of the only object that can match.
    var exactName: String? {
        definition.isNamespaced != namespace.isEmpty ? fields.exactValue(of: ["metadata", "name"]) : nil
    }

    /// The start of all names that can match, if the query selects the objects of one cluster.
    private var namePrefix: String? {
        guard !namespace.isEmpty, let separator = Self.separators[definition.groupKind] else { return nil }
        let label = separator == "-" ? exactValue(ofLabel: WellKnown.clusterName) : nil
        return (fields.exactValue(of: ["spec", "clusterName"]) ?? label).map { $0 + separator }
    }

    /// The prefix of all keys that can match.
    var prefix: StoreKey {
        StoreKey(StoreKeys.prefix(of: definition, namespace: namespace).text + (exactName ?? namePrefix ?? ""))
    }

    /// A requirement by which ``ObjectIndex`` finds the objects; `nil` if there is none, or if ``prefix`` does that.
    var indexedTerm: (attribute: ObjectIndex.Attribute, value: String)? {
        guard exactName == nil, namePrefix == nil, exactRevision == nil, continuation == nil else { return nil }
        for attribute in ObjectIndex.attributes {
            switch attribute {
            case .label(let key): if let value = exactValue(ofLabel: key) { return (attribute, value) }
            case .field(let path): if let value = fields.exactValue(of: path) { return (attribute, value) }
            }
        }
        return nil
    }

    private func exactValue(ofLabel key: String) -> String? {
        labels.requirements.first { $0.key == key && $0.operator == .in && $0.values.count == 1 }?.values[0]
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
