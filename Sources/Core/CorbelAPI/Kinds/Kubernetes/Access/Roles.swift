/// The common interface of Role and ClusterRole: rules.
public protocol RoleResource: TypedResource {}

extension RoleResource {
    public var rules: [PolicyRule] {
        get { (json["rules"]?.arrayValue ?? []).map(PolicyRule.init(json:)) }
        set { json["rules"] = .array(newValue.map(\.json)) }
    }
}

/// Rules within one namespace (rbac.authorization.k8s.io/v1 Role).
public struct Role: RoleResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.accessControl, version: "v1", kind: "Role", plural: "roles",
        schema: .object("A set of permissions within a namespace.", ["rules": .rules]), hasStatus: false,
        columns: roleColumns, isBuiltIn: true)
}

/// Rules for the whole server or for one namespace, depending on the binding (rbac.authorization.k8s.io/v1
/// ClusterRole).
public struct ClusterRole: RoleResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.accessControl, version: "v1", kind: "ClusterRole", plural: "clusterroles", scope: .cluster,
        schema: .object(
            "A set of permissions that a ClusterRoleBinding grants everywhere, or a RoleBinding in its namespace.",
            [
                "rules": .rules,
                "aggregationRule": .object(
                    "Selects the ClusterRoles whose rules the server combines in this role.",
                    [
                        "clusterRoleSelectors": .array(
                            "The selectors; a ClusterRole is included if any of them matches it.", of: .roleSelector)
                    ]),
            ]), hasStatus: false, columns: roleColumns, isBuiltIn: true)

    /// The selectors of the roles whose rules this one aggregates; `nil` if the rules are its own.
    public var aggregationSelectors: [JSONValue]? {
        get {
            guard let rule = json["aggregationRule"], !rule.isNull else { return nil }
            return rule["clusterRoleSelectors"]?.arrayValue ?? []
        }
        set { json["aggregationRule"] = newValue.map { ["clusterRoleSelectors": .array($0)] } }
    }
}

/// The common interface of RoleBinding and ClusterRoleBinding: a role and the subjects that have it.
public protocol BindingResource: TypedResource {}

extension BindingResource {
    public var role: RoleReference {
        get { RoleReference(json: json["roleRef"] ?? [:]) }
        set { json["roleRef"] = newValue.json }
    }

    public var subjects: [RoleSubject] {
        get { (json["subjects"]?.arrayValue ?? []).compactMap(RoleSubject.init(json:)) }
        set { json["subjects"] = .array(newValue.map(\.json)) }
    }
}

/// Grants a role within one namespace (rbac.authorization.k8s.io/v1 RoleBinding).
public struct RoleBinding: BindingResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.accessControl, version: "v1", kind: "RoleBinding", plural: "rolebindings",
        schema: bindingSchema, hasStatus: false, columns: bindingColumns, isBuiltIn: true)
}

/// Grants a ClusterRole for the whole server (rbac.authorization.k8s.io/v1 ClusterRoleBinding).
public struct ClusterRoleBinding: BindingResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.accessControl, version: "v1", kind: "ClusterRoleBinding", plural: "clusterrolebindings",
        scope: .cluster, schema: bindingSchema, hasStatus: false, columns: bindingColumns, isBuiltIn: true)
}

extension ResourceDefinition {
    /// Whether any single path segment is a valid name for an object, as for roles and bindings.
    public var allowsPathSegmentNames: Bool { group == APIGroup.accessControl }
}

private let roleColumns: [ResourceDefinition.PrinterColumn] = [
    .init("Created At", .field(["metadata", "creationTimestamp"]), "When the role was created.")
]

private let bindingColumns: [ResourceDefinition.PrinterColumn] = [
    .init("Role", .joined([["roleRef", "kind"], ["roleRef", "name"]]), "The role that is granted."),
    .age,
    .init("Users", .subjects("User"), "The users that the role is granted to.", wide: true),
    .init("Groups", .subjects("Group"), "The groups that the role is granted to.", wide: true),
    .init(
        "ServiceAccounts", .subjects("ServiceAccount"), "The service accounts that the role is granted to.",
        wide: true),
]

private let bindingSchema = Schema.object(
    "Grants a role to users, groups and service accounts.", required: ["roleRef"],
    [
        "roleRef": Schema.object(
            "The role that is granted. Cannot be updated.", required: ["kind", "name"],
            [
                "apiGroup": Schema(.string, "The API group of the role.").defaulting(
                    to: .string(APIGroup.accessControl)),
                "kind": .string("Role or ClusterRole."),
                "name": .string("The name of the role."),
            ]
        ).atomic,
        "subjects": .array(
            "The subjects that the role is granted to.",
            of: Schema.object(
                "A user, a group or a service account.", required: ["kind", "name"],
                [
                    "kind": .string("User, Group or ServiceAccount."),
                    "apiGroup": .string("The API group of the subject."),
                    "name": .string("The name of the subject."),
                    "namespace": .string("The namespace of a service account."),
                ]
            ).atomic),
    ])

extension Schema {
    fileprivate static let rules = Schema.array(
        "The permissions of the role.",
        of: .object(
            "Allows verbs on resources or on paths.", required: ["verbs"],
            [
                "verbs": .array("The allowed verbs; * means all verbs.", of: Schema(.string)),
                "apiGroups": .array("The API groups of the resources; * means all groups.", of: Schema(.string)),
                "resources": .array(
                    "The resources, and subresources as resource/subresource; * means all.", of: Schema(.string)),
                "resourceNames": .array(
                    "The names of the objects; an empty list means all objects.", of: Schema(.string)),
                "nonResourceURLs": .array(
                    "Paths that are not resources; a trailing * matches everything below.", of: Schema(.string)),
            ]))

    fileprivate static let roleSelector = Schema.object(
        "A label selector.",
        [
            "matchLabels": .strings("The required labels and their values."),
            "matchExpressions": .array(
                "Further requirements, all of which must be met.",
                of: .object(
                    "A requirement.", required: ["key", "operator"],
                    [
                        "key": .string("The key of the label."),
                        "operator": .string("In, NotIn, Exists or DoesNotExist."),
                        "values": .array("The values for In and NotIn.", of: Schema(.string)),
                    ])),
        ]
    ).atomic
}
