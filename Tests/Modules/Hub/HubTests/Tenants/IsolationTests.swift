import APIServer
import Accounts
import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import HostRegistration
import Hub
import KubeClient
import OCI
import RegistryClient
import ResourceClient
import ResourceStore
import TestSupport
import Testing

/// Users and hosts with every permission that they can be given try every request on another project and tenant.
@Suite("Isolation of projects and tenants", .timeLimit(.minutes(5)))
struct IsolationTests {
    private struct Intruder: Sendable {
        var user: UserInfo
        /// What no response may contain, unless the request does.
        var secrets: [String] {
            let isOfSameTenant = TenantName(ofUser: user.name) == Probe.tenant
            return [Probe.name, TenantName.shortName(Probe.project)] + (isOfSameTenant ? [] : [Probe.tenant.rawValue])
        }
    }

    private static let owner = Probe.tenant.userName("owner")
    private static let neighbour = Probe.tenant.userName("neighbour")
    private static let stranger = TenantName("acme").userName("stranger")
    /// A user of the tenant `default`.
    private static let local = "local"

    private let store = MemoryStore()
    /// Writes without the hub's admission plugins.
    private let client: any ResourceClient

    init() { client = APIServer.inMemory(store: store).client(as: HubServer.systemUser) }

    @Test("No verb on any resource, and no other path, reaches another project or tenant, or names its objects")
    func refusesEveryRequest() async throws {
        let intruders = try await prepare()
        try await RunningHub.with(store: store) { hub in
            let administrator = try await hub.http()
            let api = try await Probe.discover(KubeClient(server: hub.url, httpClient: administrator, registry: .hub))
            #expect(api.count > 10 * ResourceRegistry.hub.definitions.count)
            let others = try await Self.otherProbes(RegistryClient(url: hub.url, http: administrator))
            let probes = api + others + Probe.accounts + Probe.administration
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await Self.control(probes, hub.url, administrator) }
                for intruder in intruders {
                    let user = intruder.user
                    let http = ImpersonatingHTTPClient(administrator, user: user.name, groups: user.groups)
                    group.addTask { try await Self.intrude(probes, as: intruder, hub.url, over: http) }
                }
                try await group.waitForAll()
            }
        }
    }

    /// The console refuses hosts and impersonation, so its users have API keys.
    @Test("No page of the console shows another project or tenant")
    func hidesInConsole() async throws {
        let intruders = try await prepare().filter { EdgeHost.key(userName: $0.user.name) == nil }
        try await RunningHub.with(store: store) { hub in
            let http = try await hub.anonymousHTTP()
            for probe in try await consoleProbes(of: Self.owner, hub) where !probe.isClusterScoped {
                let (status, text) = try await probe.send(to: hub.url, over: http)
                let isFound = text.contains(Probe.name) || text.contains(Probe.project)
                #expect(![303, 403, 404].contains(status), "\(probe): \(status)")
                #expect(!probe.findsVictim || status == 200 && isFound, "\(probe): \(status)")
            }
            for intruder in intruders {
                let probes = try await consoleProbes(of: intruder.user.name, hub)
                try await Self.intrude(probes, as: intruder, hub.url, over: http)
            }
        }
    }

    private func consoleProbes(of name: String, _ hub: RunningHub) async throws -> [Probe] {
        let tenant = TenantName(ofUser: name)
        let user = User(namespace: tenant.systemNamespace, name: TenantName.shortName(ofUser: name))
        _ = try await client.create(user, by: "test")
        let accounts = AccountClient(server: hub.url, http: try await hub.http(), tenant: tenant)
        return Probe.console(token: try await accounts.createAPIKey(for: user.name, purpose: "").token)
    }

    private static func intrude(
        _ probes: [Probe], as intruder: Intruder, _ server: String, over http: any HTTPClient
    ) async throws {
        for probe in probes {
            let (status, text) = try await probe.send(to: server, over: http)
            let comment: Comment = "\(intruder.user.name): \(probe): \(status) \(text.prefix(500))"
            // Everyone may read some objects of these kinds. For the others, they do not exist.
            let isHidden = ["/certificatesigningrequests/", "/clusterroles/"].contains { probe.path.contains($0) }
            #expect(!probe.isTargeted || status == 403 || (isHidden || probe.isPage) && status == 404, comment)
            let sent = probe.path + (probe.body?.encodedText ?? "")
            #expect(!intruder.secrets.contains { text.contains($0) && !sent.contains($0) }, comment)
        }
    }

    /// Checks that the same requests are authorized for those who may send them, and do find the victim's objects.
    private static func control(_ probes: [Probe], _ server: String, _ administrator: any HTTPClient) async throws {
        let asOwner: any HTTPClient = ImpersonatingHTTPClient(administrator, user: owner, groups: [])
        for probe in probes {
            let (status, text) = try await probe.send(to: server, over: probe.isClusterScoped ? administrator : asOwner)
            let comment: Comment = "\(probe): \(status) \(text.prefix(500))"
            // Admission may refuse a write of an object, which shows that it was authorized.
            let isAdmission = probe.path.hasPrefix("/api") && probe.method != "GET" && !text.contains("in API group")
            #expect(status != 403 || isAdmission, comment)
            let isFound = text.contains(Probe.name) || text.contains(Probe.project)
            #expect(!probe.findsVictim || status == 200 && isFound, comment)
        }
    }

    /// Pushes an image of the victim, and returns the probes of the paths that discovery does not list.
    private static func otherProbes(_ registry: RegistryClient) async throws -> [Probe] {
        let (project, name) = (Probe.project, Probe.name)
        let repository = try #require(Repository("\(project)/\(name)"))
        let blob = try await registry.writeBlob(Array(name.utf8), as: .bytes, in: repository)
        let manifest = try ImageManifest(artifactType: .bytes, configuration: blob, layers: [blob])
        try await registry.writeManifest(manifest, tag: "1", in: repository)
        return [
            Probe(path: "/v2/_catalog", isTargeted: false, findsVictim: true),
            Probe(path: "/v2/\(repository)/tags/list", findsVictim: true),
            Probe(path: "/v2/\(repository)/manifests/1"),
            Probe(path: "/v2/\(project)/content/blobs/\(blob.digest)", findsVictim: true),
            Probe(method: "POST", path: "/v2/\(repository)/blobs/uploads/"),
            Probe(method: "DELETE", path: "/v2/\(repository)/manifests/2"),
            Probe(method: "GET", path: "/v2/_corbel/lost?project=\(project)"),
            Probe(method: "POST", path: "/v2/_corbel/gc?dryRun=All&project=\(project)"),
            Probe(method: "POST", path: "/v2/_corbel/gc?dryRun=All", isClusterScoped: true),
            Probe(method: "POST", path: "/plan/v1/namespaces/\(project)/objects", body: [:]),
            Probe(path: "/software/v1alpha1/\(project)?search=kubernetes"),
            Probe(path: "/sites/v1alpha1/recordings/\(project)/any"),
            Probe(path: "/metrics", isClusterScoped: true, findsVictim: true),
        ]
    }

    // MARK: The objects

    /// Stores the victim's objects and the permissions of all users, and returns the intruders.
    private func prepare() async throws -> [Intruder] {
        let neighbourhood = Probe.tenant.namespace(ofProject: "other")
        for name in ["acme", Probe.tenant.rawValue] { _ = try await client.create(Tenant(name: name), by: "test") }
        let namespaces = [
            "kube-system", "corbel-system", "acme--system", "acme--shops", Probe.tenant.systemNamespace, Probe.project,
            neighbourhood,
        ]
        for name in namespaces { _ = try await client.create(Namespace(name: name), by: "test") }
        try await storeVictims()
        let hosts = RoleSubject(.group, HostIdentity.group)
        let outsiders = [RoleSubject(.user, Self.stranger), RoleSubject(.user, Self.local), hosts]
        try await bind([RoleSubject(.user, Self.owner)] + outsiders, in: Probe.tenant.systemNamespace)
        try await bind(outsiders, in: Probe.project)
        try await bind([RoleSubject(.user, Self.neighbour)], in: neighbourhood)
        try await bind([RoleSubject(.user, Self.stranger)], in: "acme--system")
        try await bind([RoleSubject(.user, Self.local)], in: "corbel-system")
        var everywhere = ClusterRoleBinding(name: "everything")
        everywhere.role = RoleReference(kind: "ClusterRole", name: "cluster-admin")
        everywhere.subjects = [RoleSubject(.user, Self.stranger), RoleSubject(.user, Self.neighbour), hosts]
        _ = try await client.create(everywhere, by: "test")
        var users = [Self.neighbour, Self.stranger, Self.local].map { UserInfo(name: $0, groups: []) }
        _ = try await client.create(Namespace(name: "default"), by: "test")
        for project in [neighbourhood, "acme--shops", "default"] {
            users.append(try await controlPlaneHost(in: project))
        }
        return users.map { Intruder(user: $0) }
    }

    private func bind(_ subjects: [RoleSubject], in namespace: String) async throws {
        var binding = RoleBinding(namespace: namespace, name: "everything")
        binding.role = RoleReference(kind: "ClusterRole", name: "cluster-admin")
        binding.subjects = subjects
        _ = try await client.create(binding, by: "test")
    }

    private func controlPlaneHost(in project: String) async throws -> UserInfo {
        _ = try await client.create(EdgeCluster.sample(in: project), by: "test")
        var host = EdgeHost(namespace: project, name: "m1")
        (host.isApproved, host.consumerCluster) = (true, "shop")
        return HostIdentity(namespace: project, name: "m1").user(uid: try await client.create(host, by: "test").uid)
    }

    /// Stores an object of every kind. They are not valid, so a lease keeps the hub's reconcilers from running.
    private func storeVictims() async throws {
        let now = SystemClock().now
        var lease = Lease(namespace: "kube-system", name: "corbel-controllers")
        lease.spec = ["holderIdentity": "test", "leaseDurationSeconds": 86_400, "renewTime": .string(now.rfc3339Micro)]
        _ = try await client.create(lease, by: "test")
        for definition in ResourceRegistry.hub.definitions
        where !definition.isReadOnly && definition.group != APIGroup.events && definition.kind != "Namespace" {
            for namespace in Probe.namespaces(of: definition) {
                var object = Unstructured(json: [
                    "apiVersion": .string(definition.groupVersion.description), "kind": .string(definition.kind),
                    "metadata": ["creationTimestamp": .string(now.rfc3339)],
                    "spec": ["expires": .string((now + .seconds(3600)).rfc3339)],
                ])
                object.namespace = namespace
                object.name = Probe.name
                object.uid = SystemRandom().uuid()
                let group = definition.group.isEmpty ? "core" : definition.group
                let place = namespace.isEmpty ? Probe.name : "\(namespace)/\(Probe.name)"
                let key = StoreKey("/default/\(group)/\(definition.plural)/\(place)")
                _ = try await store.put(key, object.json.encoded, expecting: .absent)
            }
        }
    }
}
