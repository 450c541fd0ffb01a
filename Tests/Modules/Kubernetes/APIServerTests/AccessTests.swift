import APIMachinery
import APIServer
import CorbelAPI
import Logging
import ResourceStore
import TestSupport
import Testing

/// A server whose users have the permissions that roles grant.
private struct RBACServer {
    static let roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles"
    static let bindings = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings"
    static let clusterRoles = "/apis/rbac.authorization.k8s.io/v1/clusterroles"

    let server: Server
    let cache: RoleCache

    init(confinedGroups: Set<String> = []) async throws {
        let store = MemoryStore()
        let plain = try await Server(store: store)
        cache = RoleCache(store: store, time: plain.clock, logger: Logger(label: "test"))
        let authorizer = UnionAuthorizer([
            MastersAuthorizer(), RoleAuthorizer(cache: cache, confinedGroups: confinedGroups),
        ])
        let api = APIServer(
            .init(
                registry: .hub, authorizer: authorizer,
                plugins: [RoleAdmission(cache: cache, authorizer: authorizer)], version: "1"),
            store: store, clock: plain.clock, random: CountedRandom())
        server = Server(api: api, of: plain)
    }

    static func user(_ name: String, _ groups: String...) -> UserInfo {
        UserInfo(name: name, groups: groups + ["system:authenticated"])
    }

    static func role(_ name: String, _ rules: [PolicyRule], kind: String = "Role") -> JSONValue {
        [
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": .string(kind), "metadata": ["name": .string(name)],
            "rules": .array(rules.map(\.json)),
        ]
    }

    static func binding(_ name: String, of role: String, kind: String = "Role", to user: String) -> JSONValue {
        [
            "apiVersion": "rbac.authorization.k8s.io/v1", "kind": "RoleBinding", "metadata": ["name": .string(name)],
            "roleRef": ["apiGroup": "rbac.authorization.k8s.io", "kind": .string(kind), "name": .string(role)],
            "subjects": [["kind": "User", "apiGroup": "rbac.authorization.k8s.io", "name": .string(user)]],
        ]
    }

    /// Grants a user rules in `default`, as the administrator.
    func grant(_ user: String, _ rules: [PolicyRule]) async throws {
        #expect(await server.send("POST", Self.roles, Self.role("of-\(user)", rules)).status == 201)
        #expect(
            await server.send("POST", Self.bindings, Self.binding("to-\(user)", of: "of-\(user)", to: user)).status
                == 201)
        try await cache.load()
    }
}

@Suite("Role-based access")
struct AccessTests {
    @Test("A rule for one name allows lists of that name; a role can allow reading its own namespace")
    func namedRuleAllowsListOfThatName() async throws {
        let rbac = try await RBACServer()
        let server = rbac.server
        for name in ["a", "b"] { await server.createConfigMap(name) }
        try await rbac.grant(
            "eve",
            [
                PolicyRule(["get", "list", "watch"], of: ["configmaps"], in: [""], named: ["a"]),
                PolicyRule(["get"], of: ["namespaces"], in: [""]),
            ])
        let eve = RBACServer.user("eve")
        let maps = Server.configMaps
        #expect(await server.send("GET", maps, as: eve).status == 403)
        #expect(await server.send("GET", maps + "?fieldSelector=metadata.name=a", as: eve).json.names == ["a"])
        let other = await server.send("GET", maps + "?fieldSelector=metadata.name=b", as: eve)
        #expect(other.status == 403 && other.message.hasPrefix("configmaps \"b\" is forbidden"))
        #expect(await server.send("GET", maps + "?fieldSelector=metadata.name!=b", as: eve).status == 403)
        #expect(await server.send("GET", "/api/v1/namespaces/default", as: eve).status == 200)
        #expect(await server.send("GET", "/api/v1/namespaces/kube-system", as: eve).status == 403)
        #expect(await server.send("GET", "/api/v1/namespaces", as: eve).status == 403)
    }

    private static let ada = RBACServer.user("ada")

    @Test("Roles grant access, and anything else is forbidden with kube-apiserver's message")
    func forbidsWithKubernetesMessage() async throws {
        let rbac = try await RBACServer()
        let server = rbac.server
        try await rbac.grant("ada", [PolicyRule(["get", "list"], of: ["configmaps"], in: [""])])
        await server.createConfigMap("one")
        #expect(await server.send("GET", Server.configMaps + "/one", as: Self.ada).status == 200)
        #expect(await server.send("GET", Server.configMaps, as: Self.ada).json.names == ["one"])
        let deleted = await server.send("DELETE", Server.configMaps + "/one", as: Self.ada)
        #expect(deleted.status == 403)
        #expect(
            deleted.message
                == "configmaps \"one\" is forbidden: User \"ada\" cannot delete resource \"configmaps\" in API group "
                + "\"\" in the namespace \"default\"")
        #expect(await server.send("GET", "/api/v1/configmaps", as: Self.ada).json.names == ["one"])
        let everywhere = await server.send("GET", "/api/v1/secrets", as: Self.ada)
        #expect(
            everywhere.message
                == "secrets is forbidden: User \"ada\" cannot list resource \"secrets\" in API group \"\" at the "
                + "cluster scope")
        let unknown = await server.send("GET", "/apis/nobody.example/v1/things", as: Self.ada)
        #expect(unknown.status == 403)
        #expect(await server.send("GET", "/apis/nobody.example/v1/things").status == 404)
        #expect(await server.send("GET", "/apis", as: Self.ada).message.contains("cannot get path \"/apis\""))
    }

    @Test("Members of a confined group get no access from roles")
    func confinedGroupIgnoresRoles() async throws {
        let rbac = try await RBACServer(confinedGroups: ["corbel:hosts"])
        try await rbac.grant("host", [PolicyRule(["*"], of: ["*"], in: ["*"])])
        #expect(await rbac.server.send("GET", Server.configMaps, as: RBACServer.user("host")).status == 200)
        let host = RBACServer.user("host", "corbel:hosts")
        #expect(await rbac.server.send("GET", Server.configMaps, as: host).status == 403)
    }

    @Test("An apply that creates an object requires permission to create")
    func applyNeedsCreatePermission() async throws {
        let rbac = try await RBACServer()
        try await rbac.grant("ada", [PolicyRule(["patch", "get"], of: ["configmaps"], in: [""])])
        let path = Server.configMaps + "/new?fieldManager=t"
        let type = "application/apply-patch+yaml"
        let rejected = await rbac.server.send("PATCH", path, configMap("new", ["a": "1"]), type: type, as: Self.ada)
        #expect(rejected.status == 403 && rejected.message.contains("cannot create resource"))
        await rbac.server.createConfigMap("new")
        #expect(
            await rbac.server.send("PATCH", path, configMap("new", ["a": "1"]), type: type, as: Self.ada).status
                == 200)
    }

    @Test("The role cache follows the store", .timeLimit(.minutes(1)))
    func roleCacheFollowsStore() async throws {
        let rbac = try await RBACServer()
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await rbac.cache.run() }
            _ = await rbac.server.send(
                "POST", RBACServer.roles,
                RBACServer.role("r", [PolicyRule(["get"], of: ["configmaps"], in: [""])]))
            _ = await rbac.server.send(
                "POST", RBACServer.bindings, RBACServer.binding("b", of: "r", to: "ada"))
            let path = Server.configMaps + "/none"
            try await until { await rbac.server.send("GET", path, as: Self.ada).status != 403 }
            #expect(await rbac.server.send("GET", path, as: Self.ada).status == 404)
            _ = await rbac.server.send("DELETE", RBACServer.bindings + "/b")
            try await until { await rbac.server.send("GET", path, as: Self.ada).status != 404 }
            #expect(await rbac.server.send("GET", path, as: Self.ada).status == 403)
            group.cancelAll()
        }
    }
}

@Suite("Privilege escalation")
struct EscalationTests {
    private static let ada = RBACServer.user("ada")
    private static let get = PolicyRule(["get"], of: ["configmaps"], in: [""])
    private static let writing = PolicyRule(
        ["create", "update", "patch", "get"], of: ["roles", "rolebindings", "clusterroles"],
        in: ["rbac.authorization.k8s.io"])

    @Test("Users cannot grant permissions that they do not have, in new or in changed roles")
    func preventsEscalationThroughRoles() async throws {
        let rbac = try await RBACServer()
        let server = rbac.server
        try await rbac.grant("ada", [Self.get, Self.writing])
        let fine = await server.send("POST", RBACServer.roles, RBACServer.role("fine", [Self.get]), as: Self.ada)
        #expect(fine.status == 201)
        let more = PolicyRule(["get", "delete"], of: ["configmaps"], in: [""])
        let rejected = await server.send("POST", RBACServer.roles, RBACServer.role("more", [more]), as: Self.ada)
        #expect(rejected.status == 403)
        #expect(
            rejected.message.hasPrefix(
                "roles.rbac.authorization.k8s.io \"more\" is forbidden: user \"ada\" "
                    + "(groups=[\"system:authenticated\"]) is attempting to grant RBAC permissions not currently "
                    + "held:\n"
            ))
        #expect(rejected.message.contains("Verbs:[\"delete\"]"))
        for (method, type) in [("PUT", "application/json"), ("PATCH", "application/merge-patch+json")] {
            let changed = await server.send(
                method, RBACServer.roles + "/fine", RBACServer.role("fine", [more]), type: type, as: Self.ada)
            #expect(changed.status == 403, "\(method)")
        }
        let apply = await server.send(
            "PATCH", RBACServer.roles + "/applied?fieldManager=x", RBACServer.role("applied", [more]),
            type: "application/apply-patch+yaml", as: Self.ada)
        #expect(apply.status == 403)
    }

    @Test("Users with the verb escalate can grant permissions that they do not have")
    func escalateVerbAllowsEscalation() async throws {
        let rbac = try await RBACServer()
        let rule = PolicyRule(["escalate"], of: ["roles"], in: ["rbac.authorization.k8s.io"])
        try await rbac.grant("ada", [Self.writing, rule])
        let role = RBACServer.role("all", [PolicyRule(["*"], of: ["*"], in: ["*"])])
        #expect(await rbac.server.send("POST", RBACServer.roles, role, as: Self.ada).status == 201)
    }

    @Test("Binding a role requires its permissions or the verb bind; a missing role is not found")
    func bindingNeedsPermissionsOrBindVerb() async throws {
        let rbac = try await RBACServer()
        let server = rbac.server
        try await rbac.grant("ada", [Self.get, Self.writing])
        try await rbac.grant(
            "bea",
            [
                Self.writing,
                PolicyRule(["bind"], of: ["roles"], in: ["rbac.authorization.k8s.io"], named: ["power"]),
            ])
        let all = PolicyRule(["*"], of: ["*"], in: ["*"])
        for (name, rule) in [("power", all), ("other", all), ("small", Self.get)] {
            _ = await server.send("POST", RBACServer.roles, RBACServer.role(name, [rule]))
        }
        func bind(_ role: String, as user: UserInfo) async -> Int {
            let binding = RBACServer.binding("\(user.name)-\(role)", of: role, to: "eve")
            return await server.send("POST", RBACServer.bindings, binding, as: user).status
        }
        #expect(await bind("small", as: Self.ada) == 201)
        #expect(await bind("power", as: Self.ada) == 403)
        #expect(await bind("gone", as: Self.ada) == 404)
        #expect(await bind("power", as: RBACServer.user("bea")) == 201)
        #expect(await bind("other", as: RBACServer.user("bea")) == 403)
        #expect(await bind("gone", as: Server.admin) == 201)
    }

    @Test("The role of a binding is immutable")
    func roleRefIsImmutable() async throws {
        let rbac = try await RBACServer()
        _ = await rbac.server.send("POST", RBACServer.bindings, RBACServer.binding("b", of: "one", to: "ada"))
        let response = await rbac.server.send(
            "PUT", RBACServer.bindings + "/b", RBACServer.binding("b", of: "two", to: "ada"))
        #expect(response.status == 422 && response.message.contains("cannot change roleRef"))
    }

    @Test("Creating an aggregated role requires cluster-admin privileges")
    func aggregationNeedsClusterAdmin() async throws {
        let rbac = try await RBACServer()
        let server = rbac.server
        let rules = [Self.get, Self.writing]
        _ = await server.send("POST", RBACServer.clusterRoles, RBACServer.role("w", rules, kind: "ClusterRole"))
        var binding = RBACServer.binding("w", of: "w", kind: "ClusterRole", to: "ada")
        binding["kind"] = "ClusterRoleBinding"
        _ = await server.send("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding)
        try await rbac.cache.load()
        var role = RBACServer.role("gather", [], kind: "ClusterRole")
        #expect(await server.send("POST", RBACServer.clusterRoles, role, as: Self.ada).status == 201)
        role["metadata", "name"] = "gather2"
        role["aggregationRule"] = ["clusterRoleSelectors": [["matchLabels": ["a": "b"]]]]
        let response = await server.send("POST", RBACServer.clusterRoles, role, as: Self.ada)
        #expect(response.status == 403 && response.message.contains("must have cluster-admin privileges"))
        #expect(await server.send("POST", RBACServer.clusterRoles, role).status == 201)
    }

    @Test(
        "Invalid roles and bindings are rejected with the invalid field",
        arguments: [
            (#"{"kind":"Role","rules":[{"verbs":[],"apiGroups":[""],"resources":["a"]}]}"#, "rules[0].verbs"),
            (#"{"kind":"Role","rules":[{"verbs":["get"],"resources":["a"]}]}"#, "rules[0].apiGroups"),
            (#"{"kind":"Role","rules":[{"verbs":["get"],"apiGroups":[""]}]}"#, "rules[0].resources"),
            (#"{"kind":"Role","rules":[{"verbs":["get"],"nonResourceURLs":["/a"]}]}"#, "rules[0].nonResourceURLs"),
            (#"{"kind":"RoleBinding","roleRef":{"kind":"Rule","name":"a"}}"#, "roleRef.kind"),
            (#"{"kind":"RoleBinding","roleRef":{"kind":"Role","name":"a","apiGroup":"x"}}"#, "roleRef.apiGroup"),
            (
                #"{"kind":"RoleBinding","roleRef":{"kind":"Role","name":"a"},"subjects":[{"kind":"Dog","name":"a"}]}"#,
                "subjects[0].kind"
            ),
            (#"{"kind":"RoleBinding"}"#, "roleRef.kind"),
        ])
    func rejectsInvalidRolesAndBindings(body: String, field: String) async throws {
        let rbac = try await RBACServer()
        var json = try JSONValue(parsing: Array(body.utf8))
        json["apiVersion"] = "rbac.authorization.k8s.io/v1"
        json["metadata"] = ["name": "Any:name"]
        let path = json["kind"] == "Role" ? RBACServer.roles : RBACServer.bindings
        let response = await rbac.server.send("POST", path, json)
        #expect(response.status == 422 && response.causes.contains(field), "\(response.message)")
    }
}

@Suite("Access reviews")
struct ReviewTests {
    private static let ada = RBACServer.user("ada")
    private static let reviewing = PolicyRule(
        ["create"],
        of: [
            "selfsubjectaccessreviews", "selfsubjectrulesreviews", "subjectaccessreviews", "localsubjectaccessreviews",
            "tokenreviews",
        ], in: ["authorization.k8s.io", "authentication.k8s.io"])

    private func send(
        _ server: Server, _ kind: String, _ spec: JSONValue, in namespace: String = "", as user: UserInfo = Server.admin
    ) async -> Response {
        let group = kind == "SelfSubjectReview" || kind == "TokenReview" ? "authentication" : "authorization"
        let place = namespace.isEmpty ? "" : "/namespaces/\(namespace)"
        return await server.send(
            "POST", "/apis/\(group).k8s.io/v1\(place)/\(kind.lowercased())s",
            ["apiVersion": .string("\(group).k8s.io/v1"), "kind": .string(kind), "spec": spec], as: user)
    }

    @Test("A review returns the decision for a request, and the reason")
    func reviewReturnsDecisionAndReason() async throws {
        let rbac = try await RBACServer()
        try await rbac.grant("ada", [PolicyRule(["get"], of: ["configmaps"], in: [""])])
        func review(_ verb: String, user: String = "ada", namespace: String = "default") async -> JSONValue? {
            let response = await send(
                rbac.server, "SubjectAccessReview",
                [
                    "user": .string(user),
                    "resourceAttributes": [
                        "verb": .string(verb), "resource": "configmaps", "namespace": .string(namespace),
                    ],
                ])
            #expect(response.status == 201)
            return response.json["status"]
        }
        #expect(await review("get")?["allowed"] == true)
        #expect(
            await review("get")?["reason"]
                == "RBAC: allowed by RoleBinding \"to-ada/default\" of Role \"of-ada\" to User \"ada\"")
        #expect(await review("list") == ["allowed": false])
        #expect(await review("get", namespace: "other") == ["allowed": false])
        #expect(await review("get", user: "eve") == ["allowed": false])
    }

    @Test("Users can review their own access to resources and paths, and list all their rules")
    func usersReviewOwnAccess() async throws {
        let rbac = try await RBACServer()
        let server = rbac.server
        let rule: JSONValue = ["verbs": ["get"], "apiGroups": [""], "resources": ["configmaps"]]
        var clusterRole = RBACServer.role("reviewing", [Self.reviewing], kind: "ClusterRole")
        _ = await server.send("POST", RBACServer.clusterRoles, clusterRole)
        clusterRole = RBACServer.binding("reviewing", of: "reviewing", kind: "ClusterRole", to: "ada")
        clusterRole["kind"] = "ClusterRoleBinding"
        _ = await server.send("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", clusterRole)
        try await rbac.grant("ada", [PolicyRule(json: rule)])
        let attributes: JSONValue = ["verb": "get", "resource": "configmaps", "namespace": "default"]
        let allowed = await send(
            server, "SelfSubjectAccessReview", ["resourceAttributes": attributes], as: Self.ada)
        #expect(allowed.status == 201 && allowed.json["status", "allowed"] == true)
        let path = await send(
            server, "SelfSubjectAccessReview", ["nonResourceAttributes": ["path": "/metrics", "verb": "get"]],
            as: Self.ada)
        #expect(path.json["status", "allowed"] == false)
        let rules = await send(server, "SelfSubjectRulesReview", ["namespace": "default"], as: Self.ada)
        #expect(rules.json["status", "resourceRules"]?.arrayValue?.contains(rule) == true)
        #expect(rules.json["status", "incomplete"] == false)
        let whoami = await send(server, "SelfSubjectReview", [:], as: Self.ada)
        #expect(whoami.status == 403)
        let admin = await send(server, "SelfSubjectReview", [:])
        #expect(admin.json["status", "userInfo", "username"] == "admin")
    }

    @Test("Reviews that are empty, ambiguous or outside their namespace are rejected")
    func rejectsMalformedReviews() async throws {
        let server = try await RBACServer().server
        let attributes: JSONValue = ["verb": "get", "resource": "configmaps", "namespace": "other"]
        let path: JSONValue = ["path": "/a", "verb": "get"]
        #expect(await send(server, "SelfSubjectAccessReview", [:]).status == 422)
        let both: JSONValue = ["resourceAttributes": attributes, "nonResourceAttributes": path]
        #expect(await send(server, "SelfSubjectAccessReview", both).status == 422)
        #expect(await send(server, "SubjectAccessReview", ["resourceAttributes": attributes]).status == 422)
        let local: JSONValue = ["user": "ada", "resourceAttributes": attributes]
        #expect(await send(server, "LocalSubjectAccessReview", local, in: "default").status == 422)
        #expect(await send(server, "LocalSubjectAccessReview", local, in: "other").status == 201)
        #expect(await send(server, "SubjectAccessReview", local, in: "other").status == 404)
        let reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
        #expect(await server.send("GET", reviews).status == 405)
        #expect(await server.send("GET", reviews + "/a").status == 404)
    }

    @Test("Discovery lists reviews as resources that can only be created")
    func reviewsAreCreateOnly() async throws {
        let server = try await Server()
        let list = await server.send("GET", "/apis/authorization.k8s.io/v1").json
        let resources = list["resources"]?.arrayValue ?? []
        #expect(resources.count == 4 && resources.allSatisfy { $0["verbs"] == ["create"] })
        let document = await server.send("GET", "/openapi/v3/apis/authorization.k8s.io/v1").json
        #expect(document["paths"]?.objectValue?.keys.count == 4)
    }

    @Test("A token review returns the user, but not the token")
    func tokenReviewOmitsToken() async throws {
        let plain = try await Server()
        let api = APIServer(
            .init(
                registry: .hub, authorizer: MastersAuthorizer(), version: "1",
                tokenReviewer: { $0 == "good" ? UserInfo(name: "ada", groups: ["devs"]) : nil }),
            store: plain.store, clock: plain.clock, random: CountedRandom())
        let server = Server(api: api, of: plain)
        let good = await send(server, "TokenReview", ["token": "good"])
        #expect(good.json["status", "authenticated"] == true && good.json["status", "user", "username"] == "ada")
        #expect(good.json["spec", "token"] == nil)
        #expect(await send(server, "TokenReview", ["token": "bad"]).json["status", "authenticated"] == false)
    }
}

@Suite("Impersonation")
struct ImpersonationTests {
    /// Responds with the name and the groups of the user as whom a request arrives.
    private struct Echo: RequestHandler {
        func handle(_ request: APIRequest) async -> APIResponse {
            .document(.init(body: Array("\(request.user.name) \(request.user.groups.joined(separator: ","))".utf8)))
        }
    }

    private func send(
        _ impersonation: Impersonation, _ rules: [PolicyRule], as user: UserInfo = RBACServer.user("ada")
    ) async throws -> (status: Int, body: String) {
        let rbac = try await RBACServer()
        let role = RBACServer.role("r", rules, kind: "ClusterRole")
        _ = await rbac.server.send("POST", RBACServer.clusterRoles, role)
        var binding = RBACServer.binding("b", of: "r", kind: "ClusterRole", to: "ada")
        binding["kind"] = "ClusterRoleBinding"
        _ = await rbac.server.send("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding)
        try await rbac.cache.load()
        let handler = ImpersonationHandler(
            Echo(), authorizer: UnionAuthorizer([MastersAuthorizer(), RoleAuthorizer(cache: rbac.cache)]))
        let request = APIRequest(method: "GET", path: "/", user: user, impersonation: impersonation)
        guard case .document(let document) = await handler.handle(request) else { return (0, "") }
        return (document.status, String(decoding: document.body, as: UTF8.self))
    }

    private static func rule(_ resource: String, _ name: String, group: String = "") -> PolicyRule {
        PolicyRule(["impersonate"], of: [resource], in: [group], named: [name])
    }

    @Test("Each part of an impersonation requires its own permission")
    func eachPartNeedsPermission() async throws {
        let bob = Self.rule("users", "bob")
        let plain = try await send(Impersonation(user: "bob"), [bob])
        #expect(plain == (200, "bob system:authenticated"))
        #expect(try await send(Impersonation(user: "eve"), [bob]).status == 403)
        let grouped = Impersonation(user: "bob", groups: ["system:masters"])
        let rejected = try await send(grouped, [bob])
        #expect(rejected.status == 403 && rejected.body.contains(#"cannot impersonate resource \"groups\""#))
        #expect(
            try await send(grouped, [bob, Self.rule("groups", "system:masters")])
                == (200, "bob system:masters,system:authenticated"))
        let extra = Impersonation(user: "bob", uid: "u1", extra: ["scopes": ["view"]])
        let uid = Self.rule("uids", "u1", group: "authentication.k8s.io")
        let scope = Self.rule("userextras/scopes", "view", group: "authentication.k8s.io")
        #expect(try await send(extra, [bob, uid]).status == 403)
        #expect(try await send(extra, [bob, scope]).status == 403)
        #expect(try await send(extra, [bob, uid, scope]).status == 200)
    }

    @Test("Service accounts get their groups, system:anonymous stays unauthenticated, and groups need a user")
    func addsImplicitGroups() async throws {
        let masters = Server.admin
        let account = try await send(Impersonation(user: "system:serviceaccount:a:b"), [], as: masters)
        #expect(
            account.body
                == "system:serviceaccount:a:b system:serviceaccounts,system:serviceaccounts:a,system:authenticated")
        let anonymous = try await send(Impersonation(user: "system:anonymous"), [], as: masters)
        #expect(anonymous.body == "system:anonymous system:unauthenticated")
        #expect(try await send(Impersonation(groups: ["devs"]), [], as: masters).status == 400)
    }
}
