import APIMachinery
import CorbelAPI
import Testing

/// Rules and bindings as described in "Using RBAC Authorization" in Kubernetes' documentation.
@Suite("Roles and bindings")
struct AccessPolicyTests {
    // MARK: Rules

    private static let pods = PolicyRule(["get", "list"], of: ["pods"], in: [""])

    /// Parses `verb resource[/sub] [group] [name]`, where a dash stands for an empty word.
    private static func access(_ text: String) -> ResourceAccess {
        let words = text.split(separator: " ").map { $0 == "-" ? "" : String($0) }
        let resource = words[1].split(separator: "/", maxSplits: 1).map(String.init)
        return ResourceAccess(
            verb: words[0], group: words.count > 2 ? words[2] : "", resource: resource[0],
            subresource: resource.count > 1 ? resource[1] : "", name: words.count > 3 ? words[3] : "")
    }

    @Test(
        "A rule applies only to its verbs, groups, resources and names",
        arguments: [
            (pods, "get pods", true), (pods, "list pods", true), (pods, "watch pods", false),
            (pods, "get pods apps", false), (pods, "get nodes", false), (pods, "get pods/log", false),
            (pods, "get pods - p1", true), (pods, "GET pods", false), (pods, "get Pods", false),
            (PolicyRule(["*"], of: ["pods"], in: [""]), "impersonate pods", true),
            (PolicyRule(["get"], of: ["*"], in: [""]), "get pods", true),
            (PolicyRule(["get"], of: ["*"], in: [""]), "get pods/log", true),
            (PolicyRule(["get"], of: ["*"], in: [""]), "get deployments apps", false),
            (PolicyRule(["get"], of: ["*"], in: ["*"]), "get deployments/scale apps", true),
            (PolicyRule(["get"], of: ["pods/log"], in: [""]), "get pods/log", true),
            (PolicyRule(["get"], of: ["pods/log"], in: [""]), "get pods", false),
            (PolicyRule(["get"], of: ["*/scale"], in: ["*"]), "get deployments/scale apps", true),
            (PolicyRule(["get"], of: ["*/scale"], in: ["*"]), "get deployments/status apps", false),
            (PolicyRule(["get"], of: ["*/scale"], in: ["*"]), "get deployments apps", false),
            (PolicyRule(["get"], of: ["pods/*"], in: [""]), "get pods/log", false),
            (PolicyRule(["get"], of: ["pods"], in: [""], named: ["a"]), "get pods - a", true),
            (PolicyRule(["get"], of: ["pods"], in: [""], named: ["a"]), "get pods - b", false),
            (PolicyRule(["list"], of: ["pods"], in: [""], named: ["a"]), "list pods", false),
            (PolicyRule(["create"], of: ["pods"], in: [""], named: ["a"]), "create pods", false),
            (PolicyRule(["get"], of: ["pods"], in: []), "get pods", false),
            (PolicyRule(["*"], paths: ["*"]), "get pods", false),
        ])
    func matchesResourceRules(rule: PolicyRule, access: String, isAllowed: Bool) {
        #expect(rule.allows(Self.access(access)) == isAllowed)
    }

    @Test(
        "A star at the end of a path matches any suffix; elsewhere it is literal",
        arguments: [
            ("/healthz", "/healthz", true), ("/healthz", "/healthz/etcd", false), ("/healthz/*", "/healthz/etcd", true),
            ("/healthz/*", "/healthz", false), ("*", "/anything", true), ("/api*", "/apis/apps", true),
            ("/a/*/c", "/a/b/c", false), ("/a/*/c", "/a/*/c", true),
        ])
    func matchesPathRules(rule: String, path: String, isAllowed: Bool) {
        #expect(PolicyRule(["get"], paths: [rule]).allows(verb: "get", path: path) == isAllowed)
        #expect(!PolicyRule(["get"], paths: [rule]).allows(verb: "post", path: path))
    }

    // MARK: Escalation

    private static let all = PolicyRule(["*"], of: ["*"], in: ["*"])

    @Test(
        "Users can grant only permissions that they hold, however the rules divide them",
        arguments: [
            ([pods], [pods], true), ([all], [pods], true), ([pods], [all], false),
            ([pods], [PolicyRule(["get", "watch"], of: ["pods"], in: [""])], false),
            (
                [
                    PolicyRule(["get"], of: ["pods"], in: [""]), PolicyRule(["get"], of: ["nodes"], in: [""]),
                    PolicyRule(["list"], of: ["pods", "nodes"], in: [""]),
                ], [PolicyRule(["get", "list"], of: ["pods", "nodes"], in: [""])], true
            ),
            ([pods], [PolicyRule(["get"], of: ["pods"], in: [""], named: ["a"])], true),
            ([PolicyRule(["get"], of: ["pods"], in: [""], named: ["a"])], [pods], false),
            (
                [PolicyRule(["get"], of: ["pods"], in: [""], named: ["a", "b"])],
                [PolicyRule(["get"], of: ["pods"], in: [""], named: ["b"])], true
            ),
            (
                [PolicyRule(["get"], of: ["pods"], in: [""], named: ["a"])],
                [PolicyRule(["get"], of: ["pods"], in: [""], named: ["a", "b"])], false
            ),
            (
                [PolicyRule(["get"], of: ["*/scale"], in: ["*"])],
                [PolicyRule(["get"], of: ["deployments/scale"], in: ["apps"])], true
            ),
            (
                [PolicyRule(["get"], of: ["*/scale"], in: ["*"])],
                [PolicyRule(["get"], of: ["deployments"], in: ["apps"])], false
            ),
            ([PolicyRule(["get"], of: ["pods"], in: [""])], [PolicyRule(["*"], of: ["pods"], in: [""])], false),
            ([PolicyRule(["get"], of: ["pods"], in: [""])], [PolicyRule(["get"], of: ["*"], in: [""])], false),
            ([PolicyRule(["get"], of: ["pods"], in: [""])], [PolicyRule(["get"], of: ["pods"], in: ["*"])], false),
            ([PolicyRule(["get"], paths: ["/a/*"])], [PolicyRule(["get"], paths: ["/a/b"])], true),
            ([PolicyRule(["get"], paths: ["/a/*"])], [PolicyRule(["get"], paths: ["/a/*"])], true),
            ([PolicyRule(["get"], paths: ["/a/b"])], [PolicyRule(["get"], paths: ["/a/*"])], false),
            ([all], [PolicyRule(["get"], paths: ["/a"])], false),
            ([], [PolicyRule([], of: ["pods"], in: [""])], true),
        ] as [([PolicyRule], [PolicyRule], Bool)])
    func findsMissingPermissions(held: [PolicyRule], granted: [PolicyRule], isCovered: Bool) {
        #expect(PolicyRule.missing(from: held, of: granted).isEmpty == isCovered)
    }

    // MARK: Size

    @Test("Rules that are too many or too large to compare are rejected with their size")
    func rejectsOversizedRules() {
        func problems(_ rules: [PolicyRule]) -> [FieldError] {
            var role = ClusterRole(name: "r")
            role.rules = rules
            return RoleValidation.problems(of: role, isNamespaced: false)
        }
        let thousand = (0..<1000).map { "x\($0)" }
        let hundred = Array(thousand.prefix(100))
        let huge = problems([Self.pods, PolicyRule(thousand, of: thousand, in: thousand, named: thousand)])
        #expect(huge.map(\.field) == ["rules[1]"])
        #expect(huge.first?.value == JSONValue(1_000_000_000_000))
        #expect(problems([PolicyRule(thousand, paths: thousand)]).map(\.reason) == [.tooMany])
        let large = PolicyRule(hundred, of: hundred, in: [""])
        #expect(problems([large, large]).isEmpty)
        #expect(problems([large, large, large]).map(\.field) == ["rules"])
        #expect(problems(Array(repeating: Self.pods, count: 500)).isEmpty)
        #expect(problems(Array(repeating: Self.pods, count: 501)).map(\.field) == ["rules"])
    }

    // MARK: Bindings

    private static func role(_ name: String, in namespace: String = "", _ rules: [PolicyRule]) -> Unstructured {
        if namespace.isEmpty {
            var role = ClusterRole(name: name)
            role.rules = rules
            return Unstructured(role)
        }
        var role = Role(namespace: namespace, name: name)
        role.rules = rules
        return Unstructured(role)
    }

    private static func binding(
        _ role: RoleReference, in namespace: String = "", to subjects: RoleSubject...
    ) -> Unstructured {
        if namespace.isEmpty {
            var binding = ClusterRoleBinding(name: "binding")
            binding.role = role
            binding.subjects = subjects
            return Unstructured(binding)
        }
        var binding = RoleBinding(namespace: namespace, name: "binding")
        binding.role = role
        binding.subjects = subjects
        return Unstructured(binding)
    }

    private static func cluster(_ name: String) -> RoleReference { RoleReference(kind: "ClusterRole", name: name) }
    private static func local(_ name: String) -> RoleReference { RoleReference(kind: "Role", name: name) }

    /// Returns the namespaces in which a user may get pods. An empty one stands for cluster-wide access.
    private func allowedNamespaces(_ objects: [Unstructured], user: String, groups: [String] = []) -> [String] {
        let policy = AccessPolicy(objects)
        return ["", "a", "b"].filter { namespace in
            let access = ResourceAccess(verb: "get", group: "", resource: "pods", namespace: namespace, name: "p")
            return policy.reason(allowing: access, user: user, groups: groups) != nil
        }
    }

    @Test("A ClusterRoleBinding grants access everywhere, a RoleBinding only in its namespace")
    func bindingsGrantInTheirScope() {
        let ada = RoleSubject(.user, "ada")
        let role = Self.role("reader", [Self.pods])
        let everywhere = [role, Self.binding(Self.cluster("reader"), to: ada)]
        #expect(allowedNamespaces(everywhere, user: "ada") == ["", "a", "b"])
        let within = [role, Self.binding(Self.cluster("reader"), in: "a", to: ada)]
        #expect(allowedNamespaces(within, user: "ada") == ["a"])
        let local = [
            Self.role("reader", in: "a", [Self.pods]), Self.binding(Self.local("reader"), in: "a", to: ada),
        ]
        #expect(allowedNamespaces(local, user: "ada") == ["a"])
        #expect(allowedNamespaces(everywhere, user: "Ada").isEmpty)
    }

    @Test("Access to one namespace is found fast although a group has access to very many", .timeLimit(.minutes(1)))
    func lookupScalesWithManyBindings() {
        let tills = RoleSubject(.group, "tills")
        let bindings = (0..<50_000).map { Self.binding(Self.cluster("reader"), in: "shop-\($0)", to: tills) }
        let policy = AccessPolicy([Self.role("reader", [Self.pods])] + bindings)
        let access = ResourceAccess(verb: "delete", group: "", resource: "pods", namespace: "shop-7")
        let reasons = (0..<100_000).compactMap { _ in policy.reason(allowing: access, user: "ada", groups: ["tills"]) }
        #expect(reasons.isEmpty)
    }

    @Test("A binding to a role that is missing or in another namespace grants nothing")
    func danglingBindingGrantsNothing() {
        let ada = RoleSubject(.user, "ada")
        let role = Self.role("reader", in: "a", [Self.pods])
        #expect(allowedNamespaces([role, Self.binding(Self.local("reader"), in: "b", to: ada)], user: "ada").isEmpty)
        #expect(allowedNamespaces([role, Self.binding(Self.cluster("reader"), in: "a", to: ada)], user: "ada").isEmpty)
        #expect(allowedNamespaces([role, Self.binding(Self.local("reader"), to: ada)], user: "ada").isEmpty)
        #expect(allowedNamespaces([Self.binding(Self.cluster("gone"), to: ada)], user: "ada").isEmpty)
    }

    @Test("Users, groups and service accounts of the same name are distinct subjects")
    func subjectKindsAreDistinct() {
        let role = Self.role("reader", [Self.pods])
        let group = [role, Self.binding(Self.cluster("reader"), to: RoleSubject(.group, "devs"))]
        #expect(allowedNamespaces(group, user: "ada", groups: ["ops", "devs"]).count == 3)
        #expect(allowedNamespaces(group, user: "devs").isEmpty)
        let account = [
            role,
            Self.binding(Self.cluster("reader"), in: "a", to: RoleSubject(.serviceAccount, "bot", namespace: "b")),
        ]
        #expect(allowedNamespaces(account, user: "system:serviceaccount:b:bot") == ["a"])
        #expect(allowedNamespaces(account, user: "system:serviceaccount:a:bot").isEmpty)
        let here = [role, Self.binding(Self.cluster("reader"), in: "a", to: RoleSubject(.serviceAccount, "bot"))]
        #expect(allowedNamespaces(here, user: "system:serviceaccount:a:bot") == ["a"])
        let nowhere = [role, Self.binding(Self.cluster("reader"), to: RoleSubject(.serviceAccount, "bot"))]
        #expect(allowedNamespaces(nowhere, user: "system:serviceaccount::bot").isEmpty)
    }

    @Test("Users and groups whose names only look the same are distinct")
    func comparesNamesByBytes() {
        let (composed, decomposed) = ("jos\u{E9}", "jose\u{301}")
        for kind in [RoleSubject.Kind.user, .group] {
            let objects = [
                Self.role("reader", [Self.pods]),
                Self.binding(Self.cluster("reader"), in: "a", to: RoleSubject(kind, composed)),
            ]
            func allowed(_ name: String) -> [String] {
                kind == .user
                    ? allowedNamespaces(objects, user: name) : allowedNamespaces(objects, user: "ada", groups: [name])
            }
            #expect(allowed(composed) == ["a"])
            #expect(allowed(decomposed).isEmpty)
        }
    }

    @Test(
        "A binding applies only within its tenant, and one in a system namespace to all of the tenant's projects",
        arguments: [
            ("a--x", "corbel:tenant:a:ada", ["a--x"]), ("a--system", "corbel:tenant:a:ada", ["a--x", "a--y"]),
            ("corbel-system", "ada", ["x"]), ("a--x", "ada", []), ("a--system", "corbel:tenant:ab:ada", []),
            ("x", "corbel:tenant:a:ada", []), ("", "corbel:tenant:a:ada", []), ("x", "corbel:tenant:a:\u{301}", []),
            ("x", "system:serviceaccount:a--x:bot", []),
        ] as [(String, String, [String])])
    func bindingsStopAtTenant(namespace: String, user: String, expected: [String]) {
        let all = ["", "x", "..", "kube-system", "corbel-system", "a--x", "a--y", "a--system", "ab--x"]
        for subject in [RoleSubject(.user, user), RoleSubject(.group, "system:authenticated")] {
            let binding = Self.binding(Self.cluster("reader"), in: namespace, to: subject)
            let policy = AccessPolicy([Self.role("reader", [Self.pods]), binding])
            var access = ResourceAccess(verb: "list", group: "", resource: "pods")
            let groups = ["system:authenticated"]
            #expect(policy.allowsInSomeNamespace(access, user: user, groups: groups) == !expected.isEmpty)
            let allowed = all.filter { namespace in
                access.namespace = namespace
                return policy.reason(allowing: access, user: user, groups: groups) != nil
            }
            #expect(allowed == expected)
        }
    }

    @Test(
        "In the system namespace itself, a role applies to more than accounts only if it may change users",
        arguments: [("update", true), ("list", false)])
    func protectsSystemNamespace(verb: String, appliesFully: Bool) {
        let rules = [Self.pods, PolicyRule([verb], of: ["users"], in: ["corbel.dev"])]
        let binding = Self.binding(Self.cluster("r"), in: "corbel-system", to: RoleSubject(.user, "ada"))
        let held = AccessPolicy([Self.role("r", rules), binding]).rules(user: "ada", groups: [], in: "corbel-system")
        #expect(held == (appliesFully ? rules : [rules[1]]))
    }

    @Test("Only ClusterRoleBindings grant access to paths")
    func onlyClusterBindingsGrantPaths() {
        let role = Self.role("paths", [PolicyRule(["get"], paths: ["/metrics"])])
        func allows(_ binding: Unstructured) -> Bool {
            AccessPolicy([role, binding]).reason(
                allowingVerb: "get", path: "/metrics", user: "ada", groups: []) != nil
        }
        #expect(allows(Self.binding(Self.cluster("paths"), to: RoleSubject(.user, "ada"))))
        #expect(!allows(Self.binding(Self.cluster("paths"), in: "a", to: RoleSubject(.user, "ada"))))
    }

    @Test("The reason names the binding, the role and the subject as in Kubernetes")
    func reasonNamesBindingRoleAndSubject() {
        let policy = AccessPolicy([
            Self.role("reader", [Self.pods]),
            Self.binding(Self.cluster("reader"), in: "a", to: RoleSubject(.group, "devs")),
        ])
        let access = ResourceAccess(verb: "get", group: "", resource: "pods", namespace: "a")
        #expect(
            policy.reason(allowing: access, user: "ada", groups: ["devs"])
                == "RBAC: allowed by RoleBinding \"binding/a\" of ClusterRole \"reader\" to Group \"devs\"")
    }
}
