import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import PKI
import ResourceClient
import TestSupport
import Testing

@Suite("Users, teams, roles, API keys and sessions", .timeLimit(.minutes(2)))
struct AccountTests {
    private static let password = "correct horse battery\n"

    /// Runs `corbel` as the user of a kubeconfig, with the password on standard input.
    @discardableResult
    private static func corbel(
        _ line: String, as user: String = "admin.kubeconfig", _ hub: TestHub, failsWith message: String? = nil,
        input: String = password
    ) async throws -> CommandLineRun {
        let run = try await CommandLineRun(
            line.split(separator: " ").map(String.init), in: hub.directory, environment: ["CORBEL_KUBECONFIG": user],
            input: input)
        #expect(run.code == (message == nil ? 0 : 1), "\(line): \(run.progress)")
        if let message { #expect(run.progress.contains(message), "\(line): \(run.progress)") }
        return run
    }

    /// Creates a user, and a kubeconfig of that name.
    private static func logIn(_ user: String, _ hub: TestHub) async throws {
        try await corbel("user create \(user)", hub)
        try await corbel("login \(hub.url) --user \(user) --ca pki/ca.pem --out \(user)", hub)
    }

    /// Waits until the hub's cache of roles allows a user something.
    private static func waitForAccess(_ words: [String], as user: String, _ hub: TestHub) async throws {
        try await until { try await CommandLineRun(words + ["--kubeconfig", user], in: hub.directory).code == 0 }
    }

    private static func text(_ name: String, _ hub: TestHub) async throws -> String {
        String(decoding: try await LinuxFiles().read("\(hub.directory)/\(name)", limit: 1 << 20), as: UTF8.self)
    }

    @Test("A user signs in, gets a role through a team, and uses an API key until it is revoked")
    func managesAccess() async throws {
        try await TestHub.run { hub in
            try await Self.logIn("ada", hub)
            let unknown = "login \(hub.url) --user bob --ca pki/ca.pem --out bob"
            #expect(try await Self.corbel(unknown, hub, failsWith: "is wrong").progress.contains("pass --tenant"))
            try await Self.corbel("team create operators --user ada", hub)
            try await Self.corbel("role grant viewer --team operators", hub, failsWith: "no ClusterRole viewer")
            try await Self.corbel("role grant view --team operators", hub)
            #expect(try await Self.corbel("role list", hub).results.contains("operators"))
            try await Self.waitForAccess(["get", "edgeclusters"], as: "ada", hub)

            let key = try await Self.corbel("api-key create -o json", as: "ada", hub).json
            let (name, token) = (key["name"]?.stringValue ?? "", key["token"]?.stringValue ?? "")
            try await hub.write("key", try await Self.text("ada", hub).replacing(/corbel_session_\w+/, with: token))
            try await Self.corbel("get edgeclusters", as: "key", hub)
            for command in ["api-key revoke", "session end"] {
                try await Self.corbel("\(command) \(token)", as: "ada", hub, failsWith: "looks like a token")
            }
            try await Self.corbel("api-key revoke \(name)", as: "ada", hub)
            try await Self.corbel("get edgeclusters", as: "key", hub, failsWith: "has ended")

            try await Self.corbel("role revoke view --team operators", hub)
            #expect(try await hub.client.list(RoleBinding.self, namespace: "default").isEmpty)
            #expect(try await Self.corbel("session list", as: "ada", hub).results.contains("127.0.0.1"))
            try await Self.corbel("user disable ada", hub)
            try await Self.corbel("session list", as: "ada", hub, failsWith: "has ended")

            let log = try await Self.text("audit/audit-000000000001.log", hub)
            let signIns = try log.split(separator: "\n").map { try JSONValue(parsing: String($0)) }
                .filter { $0["object", "resource"] == "signins" && $0["object", "namespace"] == "corbel-system" }
            #expect(signIns.map { $0["user", "name"]?.stringValue } == ["ada", "system:anonymous"])
            #expect(!log.contains("horse") && !log.contains(token))
        }
    }

    /// Checks that the tenant's administrator `eve` controls no account, and then gives her the same role everywhere.
    private static func delegateAccounts(_ hub: TestHub) async throws {
        try await corbel("user create later", hub)
        for line in [
            "user create bob", "user set-password later", "user remove-second-factor later",
            "api-key create --user later", "team create staff --user eve", "get secrets -n corbel-system",
        ] {
            try await corbel(line, as: "eve", hub, failsWith: "cannot")
        }
        try await corbel("role grant edit --user later --tenant-wide", as: "eve", hub)
        var binding = ClusterRoleBinding(name: "accounts")
        binding.role = RoleReference(kind: "ClusterRole", name: "tenant-admin")
        binding.subjects = [RoleSubject(.user, "eve")]
        _ = try await hub.client.create(binding, by: "test")
        try await waitForAccess(["user", "unlock", "later"], as: "eve", hub)
    }

    @Test("A user with a second factor signs in with a code, until an administrator removes the factor")
    func signsInWithSecondFactor() async throws {
        try await TestHub.run { hub in
            try await Self.logIn("ada", hub)
            let app = try #require(OneTimePassword(key: String(repeating: "AB", count: 16)))
            let (now, login) = (SystemClock().now, "login \(hub.url) --user ada --ca pki/ca.pem --out ada")
            let enrolment = "\(app.key)\n\(Self.password)\(app.code(at: now))"
            try await Self.corbel("user add-second-factor", as: "ada", hub, input: enrolment)
            try await Self.corbel(login, hub, failsWith: "second line")
            try await Self.corbel(login, hub, input: Self.password + app.code(at: now + .seconds(30)))
            try await Self.corbel("user remove-second-factor ada", hub)
            try await Self.corbel(login, hub)
        }
    }

    @Test("Only a ClusterRoleBinding controls the accounts of `default`, and none with more permissions")
    func preventsEscalation() async throws {
        try await TestHub.run { hub in
            try await Self.logIn("eve", hub)
            try await Self.corbel("user create root", hub)
            try await Self.corbel("user create member", hub)
            try await Self.corbel("team create owners --user member", hub)
            var binding = ClusterRoleBinding(name: "owners")
            binding.role = RoleReference(kind: "ClusterRole", name: "cluster-admin")
            binding.subjects = [
                RoleSubject(.user, "root"), RoleSubject(.user, "argocd", namespace: "ignored"),
                RoleSubject(.group, "owners", namespace: "ignored"),
            ]
            _ = try await hub.client.create(binding, by: "test")
            try await Self.corbel("role grant tenant-admin --user eve --tenant-wide", hub)
            try await Self.waitForAccess(["user", "list"], as: "eve", hub)
            try await Self.delegateAccounts(hub)
            try await hub.write(
                "provider.yaml",
                """
                apiVersion: corbel.dev/v1alpha1
                kind: IdentityProvider
                metadata: {name: default, namespace: corbel-system}
                spec: {issuerURL: "https://id.example.com", clientID: a, redirectURL: "https://h/session/oidc/callback"}
                """)
            try await hub.write(
                "orphan.yaml",
                """
                apiVersion: corbel.dev/v1alpha1
                kind: User
                metadata:
                  name: root
                  namespace: corbel-system
                  ownerReferences: [{apiVersion: v1, kind: Secret, name: gone, uid: "1"}]
                """)
            for line in [
                "user set-password root", "user set-password member", "user create argocd", "user disable root",
                "user unlock root", "api-key create --user root", "team add owners --user eve",
                "apply -f provider.yaml", "user delete root", "team delete owners", "apply -f orphan.yaml",
            ] {
                try await Self.corbel(line, as: "eve", hub, failsWith: "gives access to the role cluster-admin")
            }
            for line in [
                "user create bob", "role grant edit --user bob", "user set-password bob", "api-key create --user bob",
                "team create staff --user bob", "team remove staff --user bob", "user delete bob",
            ] {
                try await Self.corbel(line, as: "eve", hub)
            }
        }
    }

    @Test("Setting an identity provider replaces its earlier settings, and deleting it removes its Secret")
    func setsIdentityProvider() async throws {
        try await TestHub.run { hub in
            try await hub.write("secret", "s3cr3t\n")
            let set = "identity-provider set https://id.example.com --client-id hub -o json"
            try await Self.corbel("\(set) --required-claim hd", hub, failsWith: "claim=value")
            let first = try await Self.corbel("\(set) --client-secret-file secret --groups-claim groups", hub).json
            #expect(first["spec", "redirectURL"] == .string(hub.url + "/session/oidc/callback"))
            let key = Secret.key(namespace: "corbel-system", name: first["spec", "secretName"]?.stringValue ?? "none")
            #expect(Secret(try await hub.client.get(key)).encodedData == ["clientSecret": "czNjcjN0"])
            #expect(try await Self.corbel(set, hub).json["spec", "groupsClaim"] == nil)

            try await Self.corbel("identity-provider delete", hub)
            #expect(try await hub.client.find(key) == nil)
            #expect(try await Self.corbel("identity-provider show", hub).results.isEmpty)
        }
    }

    @Test("`corbel hub setup-code` prints a code for the setup page")
    func printsSetupCode() async throws {
        try await TestHub.run { hub in
            let json = try await Self.corbel("hub setup-code --data-dir . -o json", hub).json
            #expect(json["address"] == .string(hub.url + "/setup") && json["code"]?.stringValue?.count == 19)
        }
    }
}
