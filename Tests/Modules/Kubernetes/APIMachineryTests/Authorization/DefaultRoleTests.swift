import APIMachinery
import CorbelAPI
import Testing

@Suite("Default roles")
struct DefaultRoleTests {
    private let defaults = DefaultRoles(for: .hub)

    /// The roles with their aggregated rules.
    private var aggregatedRoles: [String: ClusterRole] {
        var roles = defaults.roles
        while case let outdated = RoleAggregation.outdated(roles), !outdated.isEmpty {
            for role in outdated { roles = roles.filter { $0.name != role.name } + [role] }
        }
        return Dictionary(roles.map { ($0.name, $0) }) { $1 }
    }

    @Test(
        "admin, edit and view grant the same as in Kubernetes, for Corbel's kinds too",
        arguments: [
            ("view", "get", "corbel.dev", "edgeclusters", true),
            ("view", "watch", "corbel.dev", "edgehosts/status", true),
            ("view", "update", "corbel.dev", "edgeclusters", false), ("view", "get", "", "secrets", false),
            ("view", "list", "", "namespaces", true), ("view", "get", "corbel.dev", "registrationtokens", false),
            ("view", "get", "rbac.authorization.k8s.io", "roles", false),
            ("view", "get", "corbel.dev", "repositories", true),
            ("view", "create", "corbel.dev", "repositories", false),
            ("edit", "delete", "corbel.dev", "repositories", true),
            ("view", "view", "corbel.dev", "edgeclusters/kubeconfig", true),
            ("view", "admin", "corbel.dev", "edgeclusters/kubeconfig", false),
            ("edit", "admin", "corbel.dev", "edgeclusters/kubeconfig", true),
            ("edit", "get", "", "secrets", true), ("edit", "patch", "corbel.dev", "edgeclusters", true),
            ("edit", "get", "corbel.dev", "edgeclusters", true),
            ("edit", "create", "corbel.dev", "clusterrevisions", false),
            ("edit", "update", "corbel.dev", "edgeclusters/status", false),
            ("edit", "create", "rbac.authorization.k8s.io", "rolebindings", false),
            ("edit", "create", "corbel.dev", "registrationtokens", false),
            ("admin", "create", "rbac.authorization.k8s.io", "rolebindings", true),
            ("admin", "create", "corbel.dev", "registrationtokens", true),
            ("admin", "delete", "corbel.dev", "edgehosts", true),
            ("admin", "create", "authorization.k8s.io", "localsubjectaccessreviews", true),
            ("admin", "create", "rbac.authorization.k8s.io", "clusterrolebindings", false),
            ("admin", "escalate", "rbac.authorization.k8s.io", "roles", false),
            ("admin", "update", "", "namespaces", false),
            ("edit", "create", "certificates.k8s.io", "certificatesigningrequests", false),
            ("view", "list", "corbel.dev", "users", false), ("admin", "update", "corbel.dev", "users", false),
            ("tenant-admin", "update", "corbel.dev", "users", true), ("tenant-admin", "create", "", "namespaces", true),
            ("tenant-admin", "get", "corbel.dev", "edgeclusters", true),
            ("tenant-admin", "list", "corbel.dev", "auditrecords", true),
            ("tenant-admin", "update", "corbel.dev", "tenants", false),
            ("tenant-admin", "escalate", "rbac.authorization.k8s.io", "roles", false),
            ("cluster-admin", "escalate", "any", "thing/part", true),
        ])
    func userRolesMatchKubernetes(role: String, verb: String, group: String, resource: String, isAllowed: Bool) throws {
        let parts = resource.split(separator: "/").map(String.init)
        let access = ResourceAccess(
            verb: verb, group: group, resource: parts[0], subresource: parts.count > 1 ? parts[1] : "",
            namespace: "a", name: "x")
        let rules = try #require(aggregatedRoles[role]).rules
        #expect(rules.contains { $0.allows(access) } == isAllowed)
    }

    @Test("Every default has Kubernetes' label and annotation, and every binding refers to an existing role")
    func defaultsAreLabelledAndBound() {
        for object in defaults.roles.map({ Unstructured($0) }) + defaults.bindings.map({ Unstructured($0) }) {
            #expect(object.annotations["rbac.authorization.kubernetes.io/autoupdate"] == "true")
            #expect(object.labels["kubernetes.io/bootstrapping"] == "rbac-defaults")
        }
        let names = Set(defaults.roles.map(\.name))
        #expect(defaults.bindings.allSatisfy { names.contains($0.role.name) })
    }

    // MARK: Reconciliation

    private static func role(_ rules: [PolicyRule], update: Bool = true) -> ClusterRole {
        var role = ClusterRole(name: "r")
        role.annotations = [RoleReconciliation.autoUpdate: update ? "true" : "false"]
        role.rules = rules
        return role
    }

    @Test("Missing rules are added and others kept, unless auto-update is off")
    func restoresMissingRules() {
        let get = PolicyRule(["get"], of: ["a"], in: [""])
        let list = PolicyRule(["list"], of: ["a"], in: [""])
        let expected = Self.role([get])
        #expect(RoleReconciliation.change(of: expected, toward: expected) == nil)
        #expect(RoleReconciliation.change(of: Self.role([list]), toward: expected)?.rules == [list, get])
        #expect(RoleReconciliation.change(of: Self.role([list], update: false), toward: expected) == nil)
        #expect(RoleReconciliation.change(of: Self.role(PolicyRule.everything), toward: expected) == nil)
        var bare = ClusterRole(name: "r")
        bare.labels = ["mine": "1"]
        let changed = RoleReconciliation.change(of: bare, toward: expected)
        #expect(changed?.labels == ["mine": "1"] && changed?.annotations[RoleReconciliation.autoUpdate] == "true")
    }

    @Test("An aggregated role keeps its rules and regains missing selectors")
    func restoresMissingSelectors() {
        var expected = Self.role([])
        expected.aggregationSelectors = [["matchLabels": ["x": "true"]]]
        var existing = Self.role([PolicyRule(["get"], of: ["a"], in: [""])])
        existing.aggregationSelectors = [["matchLabels": ["y": "true"]]]
        let changed = RoleReconciliation.change(of: existing, toward: expected)
        #expect(changed?.rules == existing.rules)
        #expect(changed?.aggregationSelectors == [["matchLabels": ["y": "true"]], ["matchLabels": ["x": "true"]]])
    }

    @Test("A binding regains missing subjects; one to another role is replaced")
    func restoresOrReplacesBindings() {
        var expected = ClusterRoleBinding(name: "b")
        expected.role = RoleReference(kind: "ClusterRole", name: "r")
        expected.subjects = [RoleSubject(.group, "g")]
        var existing = expected
        existing.subjects = [RoleSubject(.user, "ada")]
        var merged = existing
        merged.subjects = [RoleSubject(.user, "ada"), RoleSubject(.group, "g")]
        #expect(RoleReconciliation.change(of: existing, toward: expected) == .update(merged))
        #expect(RoleReconciliation.change(of: merged, toward: expected) == nil)
        existing.role = RoleReference(kind: "ClusterRole", name: "other")
        #expect(RoleReconciliation.change(of: existing, toward: expected) == .replace(expected))
    }

    @Test("An aggregated role has the rules of all selected roles once each, but never its own")
    func aggregatesSelectedRoles() {
        func role(_ name: String, _ labels: [String: String], _ verbs: String...) -> ClusterRole {
            var role = ClusterRole(name: name)
            role.labels = labels
            role.rules = verbs.map { PolicyRule([$0], of: ["a"], in: [""]) }
            return role
        }
        var all = role("all", ["x": "true"], "old")
        all.aggregationSelectors = [["matchLabels": ["x": "true"]]]
        let roles = [
            all, role("c", ["x": "true"], "get", "list"), role("b", ["x": "true"], "get"), role("d", [:], "no"),
        ]
        #expect(RoleAggregation.outdated(roles).map(\.rules) == [role("", [:], "get", "list").rules])
        #expect(RoleAggregation.rules(of: roles[1], among: roles) == nil)
    }

    @Test("Roles that aggregate each other converge, and the order of rules does not matter")
    func cyclicAggregationConverges() {
        func rule(_ verb: String) -> PolicyRule { PolicyRule([verb], of: ["a"], in: [""]) }
        func role(_ name: String, aggregating: [String] = [], _ verbs: String...) -> ClusterRole {
            var role = ClusterRole(name: name)
            role.labels = ["name": name]
            role.rules = verbs.map(rule)
            if !aggregating.isEmpty {
                role.aggregationSelectors = aggregating.map { other -> JSONValue in
                    ["matchLabels": ["name": .string(other)]]
                }
            }
            return role
        }
        let sources = [role("c", "get"), role("d", "list")]
        let roles = [role("a", aggregating: ["b", "c"], "old"), role("b", aggregating: ["a", "d"])] + sources
        let outdated = RoleAggregation.outdated(roles)
        #expect(outdated.map(\.name) == ["a", "b"])
        #expect(outdated.allSatisfy { Set($0.rules) == [rule("get"), rule("list")] })
        #expect(RoleAggregation.outdated(outdated + sources).isEmpty)
        let reversed = outdated.map { role in
            var role = role
            role.rules = role.rules.reversed()
            return role
        }
        #expect(RoleAggregation.outdated(reversed + sources).isEmpty)
    }
}
