/// The kinds with which clients query their permissions and their identity (authorization.k8s.io/v1,
/// authentication.k8s.io/v1).
enum AccessReviews {
    private static let selfSubjectAccess = definition(
        APIGroup.authorization, "SelfSubjectAccessReview",
        spec: .object("The request being evaluated.", attributes), status: decision)

    private static let subjectAccess = definition(
        APIGroup.authorization, "SubjectAccessReview", spec: accessOfSubject, status: decision)

    private static let localSubjectAccess = definition(
        APIGroup.authorization, "LocalSubjectAccessReview", scope: .namespaced,
        spec: accessOfSubject, status: decision)

    private static let selfSubjectRules = definition(
        APIGroup.authorization, "SelfSubjectRulesReview",
        spec: .object("The scope of the request.", ["namespace": .string("The namespace to evaluate rules for.")]),
        status: rules)

    private static let selfSubject = definition(
        APIGroup.authentication, "SelfSubjectReview", spec: nil,
        status: .object("The caller.", ["userInfo": user]))

    private static let token = definition(
        APIGroup.authentication, "TokenReview",
        spec: .object(
            "The token being evaluated.",
            [
                "token": .string("The bearer token."),
                "audiences": .array("The audiences that the token must be valid for.", of: Schema(.string)),
            ]),
        status: .object(
            "The result of the authentication.",
            [
                "authenticated": .boolean("Whether the token belongs to a known user."), "user": user,
                "audiences": .array("The audiences that the token is valid for.", of: Schema(.string)),
                "error": .string("Why the token could not be checked."),
            ]))

    static let definitions = [
        selfSubjectAccess, subjectAccess, localSubjectAccess, selfSubjectRules, selfSubject, token,
    ]

    private static func definition(
        _ group: String, _ kind: String, scope: ResourceDefinition.Scope = .cluster, spec: Schema?, status: Schema
    ) -> ResourceDefinition {
        var properties = ["status": status]
        properties["spec"] = spec
        let schema = Schema.object("A query, with the server's result in the status.", properties)
        return ResourceDefinition(
            group: group, version: "v1", kind: kind, plural: kind.lowercased() + "s", scope: scope, schema: schema,
            hasStatus: false, isBuiltIn: true)
    }

    private static let attributes: [String: Schema] = [
        "resourceAttributes": .object(
            "A request for a resource.",
            [
                "namespace": .string("The namespace; empty means all namespaces."),
                "verb": .string("The verb, such as get or list."),
                "group": .string("The API group."), "version": .string("The API version."),
                "resource": .string("The resource."), "subresource": .string("The subresource."),
                "name": .string("The object's name; empty means all objects."),
                "fieldSelector": .anyObject("Limits the request to objects whose fields match."),
                "labelSelector": .anyObject("Limits the request to objects whose labels match."),
            ]),
        "nonResourceAttributes": .object(
            "A request for a path that is not a resource.",
            ["path": .string("The path."), "verb": .string("The HTTP method in lower case.")]),
    ]

    private static let accessOfSubject = Schema.object(
        "The request being evaluated and the user who makes it.", attributes.merging(subject) { first, _ in first })

    private static let extra = Schema.map(
        "Additional attributes of the user.", of: .array("Values.", of: Schema(.string)))

    private static let subject: [String: Schema] = [
        "user": .string("The user's name."), "groups": .array("The user's groups.", of: Schema(.string)),
        "uid": .string("The user's UID."), "extra": extra,
    ]

    private static let user = Schema.object(
        "A user.",
        [
            "username": .string("The user's name."), "uid": .string("The user's UID."),
            "groups": .array("The user's groups.", of: Schema(.string)), "extra": extra,
        ])

    private static let decision = Schema.object(
        "The result of the evaluation.", required: ["allowed"],
        [
            "allowed": .boolean("Whether the request is allowed."),
            "denied": .boolean("Whether the request is denied, whatever else might allow it."),
            "reason": .string("Why the request is allowed or denied."),
            "evaluationError": .string("An error that occurred during the evaluation."),
        ])

    private static let rules = Schema.object(
        "What the caller may do.", required: ["resourceRules", "nonResourceRules", "incomplete"],
        [
            "resourceRules": .array(
                "The rules for resources.",
                of: .object(
                    "A rule.", required: ["verbs"],
                    [
                        "verbs": .array("The allowed verbs.", of: Schema(.string)),
                        "apiGroups": .array("The API groups.", of: Schema(.string)),
                        "resources": .array("The resources.", of: Schema(.string)),
                        "resourceNames": .array("The names of the objects.", of: Schema(.string)),
                    ])),
            "nonResourceRules": .array(
                "The rules for paths that are not resources.",
                of: .object(
                    "A rule.", required: ["verbs"],
                    [
                        "verbs": .array("The allowed verbs.", of: Schema(.string)),
                        "nonResourceURLs": .array("The paths.", of: Schema(.string)),
                    ])),
            "incomplete": .boolean("Whether the lists may be incomplete."),
            "evaluationError": .string("An error that occurred during the evaluation."),
        ])
}
