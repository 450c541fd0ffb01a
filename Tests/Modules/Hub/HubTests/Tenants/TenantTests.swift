import APIServer
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import OCI
import PKI
import RegistryClient
import ResourceClient
import TestSupport
import Testing

/// A hub with the tenants `acme` and `globex`, each of which has the administrator `ada`.
private struct TenantHub: Sendable {
    let url: String
    let http: any HTTPClient

    var system: KubeClient { KubeClient(server: url, httpClient: http, registry: .hub) }
    var ada: KubeClient { client("ada") }

    static func run(_ body: @escaping @Sendable (TenantHub) async throws -> Void) async throws {
        try await RunningHub.with { running in
            let hub = TenantHub(url: running.url, http: try await running.http())
            for name in ["acme", "globex"] { try await hub.createTenant(name) }
            try await body(hub)
        }
    }

    func createTenant(_ name: String) async throws {
        _ = try await system.create(Tenant(name: name), by: "test")
        try await until { try await system.get(Tenant.key(name: name)).isTrue(.ready) }
        try await grant("tenant-admin", to: "ada", in: TenantName(name).systemNamespace, by: system)
    }

    func http(_ user: String, of tenant: String = "acme") -> any HTTPClient {
        ImpersonatingHTTPClient(http, user: TenantName(tenant).userName(user), groups: [])
    }

    func client(_ user: String, of tenant: String = "acme") -> KubeClient {
        KubeClient(server: url, httpClient: http(user, of: tenant), registry: .hub)
    }

    /// Grants a user of the namespace's tenant a first role, and waits until it applies.
    func grant(_ role: String, to user: String, in namespace: String, by granter: KubeClient) async throws {
        let tenant = TenantName(ofProject: namespace)
        var binding = RoleBinding(namespace: namespace, name: user)
        binding.role = RoleReference(kind: "ClusterRole", name: role)
        binding.subjects = [RoleSubject(.user, tenant.userName(user))]
        _ = try await granter.create(binding, by: "test")
        try await until { (try? await client(user, of: tenant.rawValue).list(Namespace.self)) != nil }
    }

    func limit(_ limits: JSONValue) async throws {
        _ = try await system.amend(Tenant.key(name: "acme"), by: "test") { _ in ["spec": ["limits": limits]] }
    }

    func post(_ path: String, _ body: JSONValue, over http: any HTTPClient) async throws -> HTTPResponse {
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        return try await http.send(
            HTTPRequest("POST", url + path, headers: headers, body: body.encoded), limit: 1 << 20)
    }
}

/// Returns why an operation fails; `nil` if it succeeds.
private func refusal<Value>(of operation: () async throws -> Value) async throws -> StatusError? {
    do {
        _ = try await operation()
        return nil
    } catch let error as StatusError {
        return error
    }
}

@Suite("Tenants", .timeLimit(.minutes(1)))
struct TenantTests {
    @Test("A tenant's administrator manages its projects and roles, and nothing beyond them")
    func administratorStaysInTenant() async throws {
        try await TenantHub.run { hub in
            let ada = hub.ada
            _ = try await ada.create(Namespace(name: "acme--berlin"), by: "test")
            #expect(
                try await ada.list(Namespace.self).map(\.name) == ["acme--berlin", "acme--default", "acme--system"])
            for name in ["berlin", "globex--default", "globex--new", "nobody--new"] {
                let error = try await refusal { try await ada.create(Namespace(name: name), by: "test") }
                #expect(error?.message.hasSuffix("are named acme--NAME") == true, "\(name)")
            }
            for name in ["nobody--new", "default--new"] {
                let error = try await refusal { try await hub.system.create(Namespace(name: name), by: "test") }
                #expect(error?.reason == .invalid, "\(name)")
            }
            #expect(
                try await refusal { try await ada.delete(Namespace.key(name: "acme--system")) }?.reason == .conflict)
            let host = EdgeHost(namespace: "acme--system", name: "h1")
            #expect(try await refusal { try await ada.create(host, by: "test") }?.reason == .invalid)
            let escalation = try await refusal {
                try await hub.grant("cluster-admin", to: "eve", in: "acme--system", by: ada)
            }
            #expect(escalation?.message.contains("not currently held") == true)
            try await hub.grant("admin", to: "bob", in: "acme--system", by: ada)
            let bob = hub.client("bob")
            _ = try await bob.list(Secret.self, namespace: "acme--berlin")
            #expect(try await refusal { try await bob.list(Secret.self, namespace: "acme--system") }?.code == 403)
            #expect(
                try await bob.list(ClusterRole.self).map(\.name) == [
                    "admin", "edit", "host-shell", "tenant-admin", "view",
                ])
            #expect(try await bob.find(Tenant.self, name: "acme") != nil)
        }
    }

    @Test("Pages, watches, reviews and mounts reveal nothing of another tenant")
    func hidesOtherTenants() async throws {
        try await TenantHub.run { hub in
            var options = ListOptions()
            options.resourceVersion = try await hub.ada.list(ConfigMap.groupKind, options).resourceVersion
            var events = try await hub.ada.watch(ConfigMap.groupKind, options).makeAsyncIterator()
            for (project, name) in [("globex--default", "x"), ("acme--default", "a"), ("acme--default", "b")] {
                _ = try await hub.system.create(ConfigMap(namespace: project, name: name), by: "test")
            }
            let first = try await hub.system.get(ConfigMap.key(namespace: "acme--default", name: "a"))
            let event = try await events.next()
            #expect(event == .added(first))
            for limit in [1, 2] {
                let request = HTTPRequest("GET", "\(hub.url)/api/v1/configmaps?limit=\(limit)")
                let page = try JSONValue(parsing: try await hub.http("ada").send(request, limit: 1 << 20).body)
                #expect(page["items"]?.arrayValue?.count == limit && page["metadata", "remainingItemCount"] == nil)
                #expect((page["metadata", "continue"] == nil) == (limit == 2))
            }
            let path = "/apis/authorization.k8s.io/v1/namespaces/acme--default/localsubjectaccessreviews"
            for (user, isAllowed) in [("corbel:tenant:acme:ada", true), ("root", false)] {
                let access: JSONValue = ["namespace": "acme--default", "verb": "get", "resource": "secrets"]
                let spec: JSONValue = [
                    "user": .string(user), "groups": ["system:masters"], "resourceAttributes": access,
                ]
                let response = try await hub.post(path, ["spec": spec], over: hub.http("ada"))
                #expect(try JSONValue(parsing: response.body)["status", "allowed"] == .bool(isAllowed))
            }
            let registry = RegistryClient(url: hub.url, http: hub.http)
            let digest = try await registry.writeBlob([1], as: .bytes, in: .content(of: "globex--default")).digest
            let mount = "/v2/acme--default/app/blobs/uploads/?mount=\(digest)&from=globex--default/content"
            #expect(try await hub.post(mount, [:], over: hub.http("ada")).status == 202)
        }
    }

    @Test("A role in a project is enough to request a site's certificate, and users see only their own requests")
    func confinesSigningRequests() async throws {
        try await TenantHub.run { hub in
            let subject = CertificateSubject(commonName: "ada", organizations: ["corbel:viewers"])
            var request = CertificateSigningRequest(
                generateName: "kubeconfig-", atSiteOf: EdgeCluster(namespace: "acme--default", name: "shop"))
            request.request = try SigningRequest(subject, key: PrivateKey()).pem.bytes
            request.usages = ["client auth"]
            try await hub.grant("view", to: "bob", in: "acme--default", by: hub.ada)
            let bob = hub.client("bob")
            let created = try await bob.create(request, by: "test")
            #expect(try await bob.list(CertificateSigningRequest.self).map(\.name) == [created.name])
            #expect(try await hub.ada.list(CertificateSigningRequest.self).isEmpty)
            let stranger = hub.client("ada", of: "globex")
            #expect(try await refusal { try await stranger.create(request, by: "test") }?.reason == .forbidden)
            request.name = created.name
            #expect(try await hub.ada.create(request, by: "test").name != created.name)
            request.signerName = CertificateSigningRequest.clientSigner
            #expect(try await refusal { try await bob.create(request, by: "test") }?.reason == .forbidden)
        }
    }

    @Test("Limits hold for requests at the same moment, and a refused host does not use up its token")
    func enforcesLimits() async throws {
        try await TenantHub.run { hub in
            try await hub.limit(["projects": 3, "hosts": 0, "clusters": 0, "users": 0])
            try await withThrowingTaskGroup(of: Void.self) { group in
                for index in 0..<10 {
                    let project = Namespace(name: "acme--p\(index)")
                    group.addTask { _ = try await refusal { try await hub.ada.create(project, by: "test") } }
                }
                try await group.waitForAll()
            }
            let projects = try await hub.ada.list(Namespace.self).filter { TenantName.isProject($0.name) }
            #expect((2...3).contains(projects.count))
            let objects = [
                Unstructured(EdgeCluster.sample(in: "acme--default")),
                Unstructured(User(namespace: "acme--system", name: "bob")),
            ]
            for object in objects {
                let error = try await refusal { try await hub.ada.create(object, WriteOptions(fieldManager: "test")) }
                #expect(error?.message.contains("has reached its limit") == true, "\(object.key)")
            }
            let secret = RegistrationSecret(from: SystemRandom())
            var token = RegistrationToken(namespace: "acme--default", name: secret.id)
            (token.secretDigest, token.expires) = (secret.secretDigest, SystemClock().now + .seconds(600))
            token.maxUses = 1
            _ = try await hub.ada.create(token, by: "test")
            let key = try SigningRequest(CertificateSubject(commonName: "h1"), key: PrivateKey()).pem.text
            let body: JSONValue = ["name": "h1", "token": .string(secret.text), "signingRequest": .string(key)]
            #expect(try await hub.post("/registration/v1alpha1/hosts", body, over: hub.http).status == 403)
            try await hub.limit(["hosts": 1])
            #expect(try await hub.post("/registration/v1alpha1/hosts", body, over: hub.http).status == 201)
        }
    }

    @Test("A tenant is deleted only without hosts, and one of the same name inherits nothing")
    func deletesEverything() async throws {
        try await TenantHub.run { hub in
            let (system, acme) = (hub.system, Tenant.key(name: "acme"))
            let registry = RegistryClient(url: hub.url, http: hub.http)
            let blob = try await registry.writeBlob([1], as: .bytes, in: .content(of: "acme--default"))
            let host = try await hub.ada.create(EdgeHost(namespace: "acme--default", name: "h1"), by: "test")
            #expect(try await refusal { try await system.delete(acme) }?.message.contains("hosts (1)") == true)
            #expect(try await refusal { try await system.delete(Tenant.key(name: "default")) }?.reason == .forbidden)
            try await system.delete(host.key)
            try await system.delete(acme)
            try await until { try await !system.exists(acme) }
            let tenants = try await system.list(Namespace.self).map { TenantName(ofProject: $0.name).rawValue }
            #expect(Set(tenants) == ["default", "globex"])
            try await hub.createTenant("acme")
            #expect(try await registry.size(ofBlob: blob.digest, in: .content(of: "acme--default")) == nil)
        }
    }
}
