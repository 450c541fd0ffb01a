import APIMachinery
public import CorbelAPI

/// What a request wants to do to a resource, in the terms of Kubernetes' authorization.
public struct RequestAttributes: Sendable, Hashable {
    public var user: UserInfo
    /// `get`, `list`, `watch`, `create`, `update`, `patch`, `delete`, `deletecollection`, or a verb that no HTTP
    /// method stands for, such as `escalate`, `bind` or `impersonate`.
    public var verb: String
    public var resource: GroupResource
    public var subresource: String
    public var namespace: String
    public var name: String

    public init(
        user: UserInfo, verb: String, resource: GroupResource, subresource: String = "", namespace: String = "",
        name: String = ""
    ) {
        self.user = user
        self.verb = verb
        self.resource = resource
        self.subresource = subresource
        self.namespace = namespace
        self.name = name
    }
}

/// What a request wants to do to a path that names no resource, such as `/version`.
public struct PathAttributes: Sendable, Hashable {
    public var user: UserInfo
    /// The method in lower case.
    public var verb: String
    public var path: String
}

/// The decision of an authorizer.
public enum AuthorizationDecision: Sendable, Hashable {
    /// Allowed, and reads return every object.
    case allowed(reason: String)
    /// Allowed, but reads return only the objects that ``Authorizer/maySee(_:user:)`` permits.
    case confined(reason: String)
    /// Not allowed by this authorizer.
    case denied

    public var isAllowed: Bool { self != .denied }

    /// Whether the request is allowed without being confined to some objects.
    public var showsEverything: Bool { if case .allowed = self { true } else { false } }

    public var reason: String {
        switch self {
        case .allowed(let reason), .confined(let reason): reason
        case .denied: ""
        }
    }
}

/// Decides whether a request is allowed. The server consults it for every request.
public protocol Authorizer: Sendable {
    /// Returns whether the request is allowed. Anything else is forbidden.
    func allows(_ attributes: RequestAttributes) async -> Bool

    /// Returns whether an allowed get, list or watch may return this object.
    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool

    /// Returns whether the user may see every object, so that none has to be checked.
    func seesEverything(_ user: UserInfo) -> Bool

    /// Returns whether the request is allowed, why, and whether reads return every object.
    func decide(_ attributes: RequestAttributes) async -> AuthorizationDecision

    /// Returns whether a request without a namespace would be allowed in at least one. A list or a watch across
    /// namespaces then returns the objects of those in which it is.
    func allowsInSomeNamespace(_ attributes: RequestAttributes) -> Bool

    /// Returns whether a request for a path that names no resource is allowed.
    func decide(_ attributes: PathAttributes) async -> AuthorizationDecision

    /// Returns the user's rules in a namespace, as far as this authorizer is based on rules.
    func rules(of user: UserInfo, in namespace: String) -> RuleList
}

/// The rules that apply to a user.
public struct RuleList: Sendable, Hashable {
    public var rules: [PolicyRule]
    /// Whether the user may have permissions beyond these rules.
    public var isIncomplete: Bool

    public init(_ rules: [PolicyRule], isIncomplete: Bool = false) {
        self.rules = rules
        self.isIncomplete = isIncomplete
    }
}

extension Authorizer {
    public func seesEverything(_ user: UserInfo) -> Bool { false }

    public func allowsInSomeNamespace(_ attributes: RequestAttributes) -> Bool { false }

    public func decide(_ attributes: RequestAttributes) async -> AuthorizationDecision {
        guard await allows(attributes) else { return .denied }
        return seesEverything(attributes.user) ? .allowed(reason: "") : .confined(reason: "")
    }

    /// Lets authenticated users read every path, and anonymous users only the version.
    public func decide(_ attributes: PathAttributes) async -> AuthorizationDecision {
        guard ["get", "head"].contains(attributes.verb) else { return .denied }
        return attributes.user.isAnonymous && attributes.path != "/version" ? .denied : .allowed(reason: "")
    }

    public func rules(of user: UserInfo, in namespace: String) -> RuleList { RuleList([], isIncomplete: true) }
}

/// Lets members of Kubernetes' group `system:masters` do everything, and all others only read the version.
public struct MastersAuthorizer: Authorizer {
    public init() {}

    public func allows(_ attributes: RequestAttributes) async -> Bool { seesEverything(attributes.user) }

    public func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { seesEverything(user) }

    public func seesEverything(_ user: UserInfo) -> Bool { user.isMaster }

    public func decide(_ attributes: PathAttributes) async -> AuthorizationDecision {
        seesEverything(attributes.user) || attributes.path == "/version" ? .allowed(reason: "") : .denied
    }

    public func rules(of user: UserInfo, in namespace: String) -> RuleList {
        RuleList(user.isMaster ? PolicyRule.everything : [])
    }
}

/// Allows whatever any of several authorizers allows. Unrestricted access takes precedence over confined access.
public struct UnionAuthorizer: Authorizer {
    private let authorizers: [any Authorizer]

    public init(_ authorizers: [any Authorizer]) { self.authorizers = authorizers }

    public func allows(_ attributes: RequestAttributes) async -> Bool { await decide(attributes).isAllowed }

    public func maySee(_ object: Unstructured, user: UserInfo) async -> Bool {
        for authorizer in authorizers where await authorizer.maySee(object, user: user) { return true }
        return false
    }

    public func seesEverything(_ user: UserInfo) -> Bool { authorizers.contains { $0.seesEverything(user) } }

    public func allowsInSomeNamespace(_ attributes: RequestAttributes) -> Bool {
        authorizers.contains { $0.allowsInSomeNamespace(attributes) }
    }

    public func decide(_ attributes: RequestAttributes) async -> AuthorizationDecision {
        var best = AuthorizationDecision.denied
        for authorizer in authorizers {
            switch await authorizer.decide(attributes) {
            case .allowed(let reason): return .allowed(reason: reason)
            case .confined(let reason): if best == .denied { best = .confined(reason: reason) }
            case .denied: continue
            }
        }
        return best
    }

    public func decide(_ attributes: PathAttributes) async -> AuthorizationDecision {
        for authorizer in authorizers {
            let decision = await authorizer.decide(attributes)
            if decision.isAllowed { return decision }
        }
        return .denied
    }

    public func rules(of user: UserInfo, in namespace: String) -> RuleList {
        authorizers.map { $0.rules(of: user, in: namespace) }.reduce(RuleList([])) { all, part in
            RuleList(
                all.rules + part.rules.filter { !all.rules.contains($0) },
                isIncomplete: all.isIncomplete || part.isIncomplete)
        }
    }
}

extension RequestAttributes {
    /// Creates the attributes of a request for an object or a collection. As in Kubernetes, a Namespace object is
    /// authorized in its own namespace, so a Role can grant access to it.
    init(
        user: UserInfo, verb: String, definition: ResourceDefinition, subresource: String = "", namespace: String,
        name: String = ""
    ) {
        self.init(
            user: user, verb: verb, resource: definition.groupResource, subresource: subresource,
            namespace: definition.groupKind == Namespace.groupKind ? name : namespace, name: name)
    }

    var access: ResourceAccess {
        ResourceAccess(
            verb: verb, group: resource.group, resource: resource.resource, subresource: subresource,
            namespace: namespace, name: name)
    }

    /// The `forbidden` error, with kube-apiserver's message.
    public var forbiddenError: StatusError {
        let object = name.isEmpty ? "\(resource)" : "\(resource) \"\(name)\""
        return StatusError(
            .forbidden, "\(object) is forbidden: \(denialMessage)", group: resource.group, kind: resource.resource,
            name: name)
    }

    private var denialMessage: String {
        let part = subresource.isEmpty ? resource.resource : "\(resource.resource)/\(subresource)"
        let scope = namespace.isEmpty ? " at the cluster scope" : " in the namespace \"\(namespace)\""
        return "User \"\(user.name)\" cannot \(verb) resource \"\(part)\" in API group \"\(resource.group)\"\(scope)"
    }
}

extension PathAttributes {
    /// Creates the attributes of a request whose path names no resource.
    public init(_ request: APIRequest) {
        self.init(user: request.user, verb: request.method.lowercased(), path: request.path)
    }

    /// The `forbidden` error, with kube-apiserver's message.
    public var forbiddenError: StatusError {
        StatusError(.forbidden, "forbidden: User \"\(user.name)\" cannot \(verb) path \"\(path)\"")
    }
}
