import APIMachinery
import APIServer
import CorbelAPI
import Effects
import HostRegistration
import ResourceClient
import ResourceStore
import TestSupport
import Testing

/// Two clusters in the namespace `default`, whose hosts send allowed and forbidden requests.
@Suite("Host permissions", .timeLimit(.minutes(1)))
struct HostAuthorizerTests {
    let hub: InMemoryHub
    let controlPlane: UserInfo
    let worker: UserInfo

    init() async throws {
        hub = try await InMemoryHub()
        controlPlane = try await hub.approvedHost("cp1", cluster: "c1")
        worker = try await hub.approvedHost("w1", cluster: "c1")
        _ = try await hub.approvedHost("x1", cluster: "c2")
        _ = try await hub.approvedHost("cp1", in: "other", cluster: "c1")
        for (cluster, host) in [("c1", "cp1"), ("c2", "x1")] {
            var object = EdgeCluster(namespace: "default", name: cluster)
            object.spec = [
                "profiles": [["name": "p", "version": "1.0.0"]],
                "pools": [["name": "control-plane", "role": "control-plane", "hosts": [.string(host)]]],
                "variablesFrom": [["name": .string("\(cluster)-passwords")]],
                "network": [
                    "dynamicDNS": ["server": "ns", "zone": "test", "keyFrom": ["name": .string("\(cluster)-dns")]]
                ],
            ]
            try await store(Unstructured(object))
            try await storeOwned(ClusterRevision.self, "\(cluster)-r1", cluster)
            try await storeOwned(ClusterUpdate.self, "\(cluster)-u1", cluster)
        }
        for cluster in ["c1", "c2"] {
            let suffixes = ["-passwords", ".layer.db", "-dns"]
            for name in [EdgeCluster.userDataDocumentName(cluster)] + suffixes.map({ cluster + $0 }) {
                var secret = Secret(namespace: "default", name: name)
                if name.hasSuffix("-user-data") { secret.labels = [WellKnown.clusterName: cluster] }
                try await store(Unstructured(secret))
            }
        }
        for host in ["cp1", "w1", "x1"] {
            var machine = HostMachine(namespace: "default", name: "m-\(host)")
            machine.json["spec"] = ["clusterName": "c1", "hostName": .string(host), "role": "worker"]
            machine.labels = [WellKnown.clusterName: "c1"]
            try await store(Unstructured(machine))
            try await storeBootstrapSecret(of: host, in: host == "x1" ? "c2" : "c1")
        }
    }

    private func storeBootstrapSecret(of host: String, in cluster: String) async throws {
        var secret = Secret(namespace: "default", name: "\(cluster)-\(host)-bootstrap")
        secret.labels = [WellKnown.clusterName: cluster]
        try await store(Unstructured(secret))
    }

    /// Stores a request for a certificate of the site of `cluster`.
    private func storeRequest(_ name: String, _ cluster: String, in namespace: String = "default") async throws {
        var request = CertificateSigningRequest(
            generateName: "", atSiteOf: EdgeCluster(namespace: namespace, name: cluster))
        request.name = name
        request.request = Array("pem".utf8)
        request.usages = ["client auth"]
        try await store(Unstructured(request))
    }

    private func storeOwned<Kind: TypedResource>(_: Kind.Type, _ name: String, _ cluster: String) async throws {
        var object = Kind(namespace: "default", name: name)
        object.json["spec"] = ["clusterName": .string(cluster), "fromRevision": "r0", "toRevision": "r1"]
        try await store(Unstructured(object))
    }

    /// Writes without admission, since these tests are about permissions and not about valid objects.
    private func store(_ object: Unstructured) async throws {
        let definition = try #require(ResourceRegistry.hub[object.groupKind])
        var object = object
        object.uid = hub.random.uuid()
        let group = definition.group.isEmpty ? "core" : definition.group
        let place = object.namespace.isEmpty ? object.name : "\(object.namespace)/\(object.name)"
        let path = "/default/\(group)/\(definition.plural)/\(place)"
        _ = try await hub.store.put(.init(path), object.json.encoded, expecting: .absent)
    }

    private func status(_ method: String, _ path: String, _ user: UserInfo) async -> Int {
        let parts = path.split(separator: "?")
        let query = parts.dropFirst().map { pair in
            let sides = pair.split(separator: "=", maxSplits: 1).map(String.init)
            return (name: sides[0], value: sides[1])
        }
        let body: JSONValue = method == "PATCH" ? ["status": ["x": "y"]] : [:]
        let request = APIRequest(
            method: method, path: String(parts[0]), query: query,
            contentType: method == "PATCH" ? "application/merge-patch+json" : "application/json",
            body: method == "GET" || method == "DELETE" ? [] : body.encoded, user: user)
        switch await hub.server.handle(request) {
        case .document(let document): return document.status
        case .stream, .content: return 200
        }
    }

    /// Returns the status code of a request written as `METHOD path`, with short words for common paths.
    private func status(_ request: String, _ user: UserInfo) async -> Int {
        let words = request.split(separator: " ").map(String.init)
        let path = words[1].replacing("CORBEL", with: Self.corbel).replacing("MACHINES", with: Self.machines)
            .replacing("SECRETS", with: Self.secrets).replacing("REQUESTS", with: Self.requests)
        return await status(words[0], path, user)
    }

    private static let corbel = "/apis/corbel.dev/v1alpha1/namespaces/default"
    private static let machines = "/apis/infrastructure.cluster.x-k8s.io/v1beta1/namespaces/default/hostmachines"
    private static let requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
    private static let secrets = "/api/v1/namespaces/default/secrets"

    private static let allowedRequests: [String] = [
        "GET CORBEL/edgehosts/w1",
        "GET CORBEL/edgehosts?fieldSelector=metadata.name=w1",
        "PATCH CORBEL/edgehosts/w1/status",
        "GET MACHINES",
        "GET MACHINES/m-w1",
        "PATCH MACHINES/m-w1/status",
        "GET CORBEL/edgeclusters/c1",
        "GET CORBEL/clusterrevisions/c1-r1",
        "GET CORBEL/clusterupdates/c1-u1",
        "GET SECRETS/c1-w1-bootstrap",
    ]

    @Test(
        "A worker can read its own objects and report their status",
        arguments: allowedRequests)
    func allowsOwnObjects(request: String) async {
        #expect(await status(request, worker) == 200)
    }

    private static let forbiddenRequests: [String] = [
        "GET CORBEL/edgehosts/cp1",
        "PATCH CORBEL/edgehosts/cp1/status",
        "PATCH CORBEL/edgehosts/w1",
        "DELETE CORBEL/edgehosts/w1",
        "DELETE CORBEL/edgehosts",
        "POST CORBEL/edgehosts",
        "GET CORBEL/edgehosts",
        "GET CORBEL/edgehosts?watch=true",
        "GET /apis/corbel.dev/v1alpha1/edgehosts",
        "GET /apis/corbel.dev/v1alpha1/namespaces/other/edgehosts",
        "GET /apis/corbel.dev/v1alpha1/namespaces/other/edgehosts/cp1",
        "GET MACHINES/m-x1",
        "PATCH MACHINES/m-cp1/status",
        "PATCH MACHINES/m-w1",
        "GET CORBEL/edgeclusters",
        "GET CORBEL/edgeclusters/c2",
        "PATCH CORBEL/edgeclusters/c1/status",
        "PATCH CORBEL/clusterupdates/c1-u1/status",
        "GET CORBEL/clusterupdates",
        "GET CORBEL/clusterrevisions",
        "GET CORBEL/clusterrevisions?watch=true",
        "GET CORBEL/clusterrevisions/c2-r1",
        "GET SECRETS",
        "GET SECRETS/c1-cp1-bootstrap",
        "GET SECRETS/c1-user-data",
        "GET SECRETS/c1-passwords",
        "GET SECRETS/c1-dns",
        "GET SECRETS/c1.layer.db",
        "GET SECRETS/c1-w1-bootstrap?watch=true",
        "PATCH SECRETS/c1-w1-bootstrap",
        "GET CORBEL/registrationtokens",
        "GET /api/v1/namespaces",
        "GET /api/v1/namespaces/default/configmaps",
        "GET CORBEL/clusterprofiles",
    ]

    @Test(
        "Other requests of a worker are forbidden",
        arguments: forbiddenRequests)
    func forbidsOtherRequests(request: String) async {
        #expect(await status(request, worker) == 403)
    }

    @Test("A host can read and write its machine at the hub only while the hub owns the cluster")
    func hidesMachinesAfterPivot() async throws {
        for (owner, expected) in [("Hub", 200), ("Site", 403), ("Hub", 200)] {
            let key = EdgeCluster.key(namespace: "default", name: "c1")
            let patch: JSONValue = ["status": ["owner": .string(owner)]]
            _ = try await hub.client.patch(
                key, .merge, patch, subresource: .status, WriteOptions(fieldManager: "test"))
            #expect(await status("PATCH MACHINES/m-w1/status", worker) == expected)
            #expect(await status("GET MACHINES/m-w1", worker) == expected)
            let shown = try await hub.server.client(as: worker).list(HostMachine.self, namespace: "default")
            #expect(shown.map(\.name) == (expected == 200 ? ["m-w1"] : []))
        }
    }

    @Test("A host gets no machines from a restored backup until the state of its site is known")
    func hidesRestoredMachines() async throws {
        let key = EdgeCluster.key(namespace: "default", name: "c1")
        for (mark, expected) in [(.string("now"), 403), (.null, 200)] as [(JSONValue, Int)] {
            let patch: JSONValue = ["metadata": ["annotations": ["restored": mark]]]
            _ = try await hub.client.patch(
                key, .merge, patch, subresource: nil, WriteOptions(fieldManager: "test"))
            #expect(await status("GET MACHINES/m-w1", worker) == expected)
        }
    }

    @Test("A host with a pending reset can report it to the hub")
    func allowsReportingPendingReset() async throws {
        let key = EdgeCluster.key(namespace: "default", name: "c1")
        let patch: JSONValue = ["status": ["owner": "Site"]]
        _ = try await hub.client.patch(key, .merge, patch, subresource: .status, WriteOptions(fieldManager: "test"))
        var reset = HostMachine(namespace: "default", name: "c1-w1-reset")
        reset.json["spec"] = ["clusterName": "c1", "hostName": "w1", "role": "worker"]
        try await store(Unstructured(reset))
        #expect(await status("PATCH MACHINES/c1-w1-reset/status", worker) == 200)
        #expect(await status("PATCH MACHINES/m-w1/status", worker) == 403)
    }

    @Test("A host cannot read the bootstrap Secret of another cluster, even if its own would have the same name")
    func forbidsSecretOfOtherCluster() async throws {
        let host = try await hub.approvedHost("a", cluster: "c1-1")
        try await storeBootstrapSecret(of: "1-a", in: "c1")
        #expect(await status("GET SECRETS/c1-1-a-bootstrap", host) == 403)
        let other = try await hub.approvedHost("1-a", cluster: "c1")
        #expect(await status("GET SECRETS/c1-1-a-bootstrap", other) == 200)
    }

    @Test("A Secret that only has the name of a cluster's user data is hidden, unless the cluster names it")
    func hidesLookalikeUserData() async throws {
        let options = WriteOptions(fieldManager: "test")
        let secret = Secret.key(namespace: "default", name: "c1-user-data")
        _ = try await hub.client.patch(secret, .merge, ["metadata": ["labels": .null]], subresource: nil, options)
        #expect(await status("GET SECRETS/c1-user-data", controlPlane) == 404)
        let cluster = EdgeCluster.key(namespace: "default", name: "c1")
        let patch: JSONValue = ["spec": ["variablesFrom": [["name": "c1-user-data"]]]]
        _ = try await hub.client.patch(cluster, .merge, patch, subresource: nil, options)
        #expect(await status("GET SECRETS/c1-user-data", controlPlane) == 200)
    }

    @Test("A control-plane host has access to its own cluster only")
    func confinesControlPlaneHost() async {
        #expect(await status("PATCH", Self.corbel + "/edgeclusters/c1/status", controlPlane) == 200)
        #expect(await status("PATCH", Self.corbel + "/clusterupdates/c1-u1/status", controlPlane) == 200)
        #expect(await status("PATCH", Self.corbel + "/edgeclusters/c1", controlPlane) == 403)
        #expect(await status("PATCH", Self.corbel + "/edgeclusters/c2/status", controlPlane) == 403)
        #expect(await status("PATCH", Self.corbel + "/clusterupdates/c2-u1/status", controlPlane) == 403)
        #expect(await status("GET SECRETS/c1-user-data", controlPlane) == 200)
        #expect(await status("PATCH SECRETS/c1-user-data", controlPlane) == 403)
        #expect(await status("GET SECRETS/c2-user-data", controlPlane) == 403)
        #expect(await status("GET SECRETS/c1-passwords", controlPlane) == 200)
        #expect(await status("PATCH SECRETS/c1-passwords", controlPlane) == 403)
        #expect(await status("GET SECRETS/c2-passwords", controlPlane) == 403)
        #expect(await status("GET SECRETS/c1-dns", controlPlane) == 200)
        #expect(await status("GET SECRETS/c2-dns", controlPlane) == 403)
        #expect(await status("GET SECRETS/c1.layer.db", controlPlane) == 200)
        #expect(await status("PATCH SECRETS/c1.layer.db", controlPlane) == 403)
        #expect(await status("GET SECRETS/c2.layer.db", controlPlane) == 403)
    }

    @Test("A host reads a snapshot's key only during its restore, and a fenced host no longer acts for its site")
    func confinesHostsInRestore() async throws {
        try await store(Unstructured(Secret(namespace: "default", name: "key")))
        let (options, host) = (WriteOptions(fieldManager: "test"), EdgeHost.key(namespace: "default", name: "cp1"))
        #expect(await status("GET SECRETS/key", controlPlane) == 403)
        let request: JSONValue = ["status": ["restoreRequest": ["clusterName": "c1", "keySecretName": "key"]]]
        _ = try await hub.client.patch(host, .merge, request, subresource: .status, options)
        #expect(await status("GET SECRETS/key", controlPlane) == 200)
        #expect(await status("GET SECRETS/key", worker) == 403)

        let lost: JSONValue = ["status": ["restoredFrom": ["lostHosts": ["cp1"]]]]
        let cluster = EdgeCluster.key(namespace: "default", name: "c1")
        _ = try await hub.client.patch(cluster, .merge, lost, subresource: .status, options)
        #expect(await status("GET SECRETS/c1-passwords", controlPlane) == 403)
        #expect(await status("PATCH CORBEL/edgeclusters/c1/status", controlPlane) == 403)
    }

    @Test("A host that users have confirmed can report to a restored hub, but gets no Secrets of the cluster")
    func allowsConfirmedHostToReport() async throws {
        let key = EdgeCluster.key(namespace: "default", name: "c1")
        let path = Self.corbel + "/edgeclusters/c1/status"
        for (annotations, expected) in [
            ([EdgeCluster.confirmationAnnotation: "control-plane/w1"], 403), (["restored": "now"], 200),
            ([EdgeCluster.confirmationAnnotation: "edgehost/w1"], 403),
        ] as [(JSONValue, Int)] {
            let patch: JSONValue = ["metadata": ["annotations": annotations]]
            _ = try await hub.client.patch(key, .merge, patch, subresource: nil, WriteOptions(fieldManager: "test"))
            #expect(await status("PATCH", path, worker) == expected)
            #expect(await status("GET SECRETS/c1-passwords", worker) == 403)
        }
    }

    @Test("A control-plane host that no pool names any more keeps its access until it has left")
    func keepsAccessWhileLeaving() async throws {
        let key = EdgeCluster.key(namespace: "default", name: "c1")
        let pools: JSONValue = [["name": "masters", "role": "control-plane", "hosts": ["cp2"]]]
        _ = try await hub.client.patch(
            key, .merge, ["spec": ["pools": pools]], subresource: nil, WriteOptions(fieldManager: "test"))
        for (members, expected) in [(["cp1", "cp2"], 200), (["cp2"], 403)] {
            let patch: JSONValue = ["status": ["controlPlaneMembers": JSONValue(members)]]
            _ = try await hub.client.patch(
                key, .merge, patch, subresource: .status, WriteOptions(fieldManager: "test"))
            #expect(await status("PATCH", Self.corbel + "/edgeclusters/c1/status", controlPlane) == expected)
            #expect(await status("GET SECRETS/c1-passwords", controlPlane) == expected)
        }
    }

    @Test(
        "A control-plane host can sign certificate requests of its site",
        arguments: [
            ("GET REQUESTS", 200), ("GET REQUESTS/c1-1", 200), ("PATCH REQUESTS/c1-1/status", 200),
            ("PATCH REQUESTS/c1-1", 403), ("PATCH REQUESTS/c1-1/approval", 403), ("DELETE REQUESTS/c1-1", 403),
            ("POST REQUESTS", 403), ("DELETE REQUESTS", 403), ("GET REQUESTS?watch=true", 403),
            ("GET REQUESTS/c2-1", 403), ("PATCH REQUESTS/c2-1/status", 403), ("GET REQUESTS/other-1", 403),
            ("GET REQUESTS/plain", 403), ("PATCH REQUESTS/plain/status", 403), ("GET REQUESTS/none", 403),
        ])
    func allowsSigningSiteRequests(request: String, expected: Int) async throws {
        try await storeRequests()
        #expect(await status(request, controlPlane) == expected)
        #expect(await status(request, worker) == 403)
    }

    private func storeRequests() async throws {
        try await storeRequest("c1-1", "c1")
        try await storeRequest("c2-1", "c2")
        try await storeRequest("other-1", "c1", in: "other")
        var plain = CertificateSigningRequest(name: "plain")
        plain.labels = ["cluster.x-k8s.io/cluster-name": "c1", "corbel.dev/namespace": "default"]
        plain.signerName = CertificateSigningRequest.clientSigner
        try await store(Unstructured(plain))
    }

    @Test("Lists of requests contain only those of the host's site")
    func filtersSigningRequests() async throws {
        try await storeRequests()
        let client = hub.server.client(as: controlPlane)
        #expect(try await client.list(CertificateSigningRequest.self).map(\.name) == ["c1-1"])
    }

    @Test("An update or a revision that no longer exists is reported as not found to the hosts of its cluster")
    func reportsMissingObjects() async {
        #expect(await status("GET CORBEL/clusterrevisions/c1-r0", worker) == 404)
        #expect(await status("GET CORBEL/clusterupdates/c1-u0", controlPlane) == 404)
        #expect(await status("GET CORBEL/clusterupdates/c2-u1", controlPlane) == 403)
    }

    @Test("Lists contain only what belongs to the host")
    func filtersLists() async throws {
        let client = hub.server.client(as: worker)
        #expect(try await client.list(HostMachine.self, namespace: "default").map(\.name) == ["m-w1"])
    }

    @Test("Pages of a list reveal nothing about hidden objects")
    func paginationHidesOtherObjects() async throws {
        let client = hub.server.client(as: worker)
        var options = ListOptions(namespace: "default")
        options.limit = 1
        let page = try await client.list(HostMachine.groupKind, options)
        #expect(page.items.map(\.name) == ["m-w1"])
        #expect(page.continueToken == "")
    }

    @Test("A watch reports an object as added when it becomes the host's, and as deleted when it no longer is")
    func filtersWatches() async throws {
        let client = hub.server.client(as: worker)
        let list = try await client.list(HostMachine.groupKind, ListOptions(namespace: "default"))
        var options = ListOptions(namespace: "default")
        options.resourceVersion = list.resourceVersion
        var events = try await client.watch(HostMachine.groupKind, options).makeAsyncIterator()
        let key = HostMachine.key(namespace: "default", name: "m-x1")
        for host in ["w1", "x1"] {
            var object = try await hub.client.get(key)
            object.json["spec", "hostName"] = .string(host)
            object.json["metadata", "resourceVersion"] = nil
            let entry = try #require(
                try await hub.store.get("/default/infrastructure.cluster.x-k8s.io/hostmachines/default/m-x1"))
            _ = try await hub.store.put(entry.key, object.json.encoded, expecting: .revision(entry.revision))
        }
        guard case .added(let added) = try await events.next(), case .deleted(let deleted) = try await events.next()
        else {
            Issue.record("no addition and deletion")
            return
        }
        #expect(added.name == "m-x1")
        #expect(HostMachine(deleted).hostName == "w1")
    }

    @Test("A host sees no more of its cluster once it has left, even in a watch that started earlier")
    func hidesFormerCluster() async throws {
        let cluster = try await hub.client.get(EdgeCluster.key(namespace: "default", name: "c1"))
        #expect(await hub.authorizer.maySee(cluster, user: worker) == true)
        try await hub.change("w1") { $0.consumerCluster = nil }
        #expect(await hub.authorizer.maySee(cluster, user: worker) == false)
    }

    @Test("A host that is revoked or no longer approved has no access", arguments: ["revoked", "approved"])
    func forbidsInactiveHost(field: String) async throws {
        try await hub.change("w1") { $0.json["spec", field] = .bool(field == "revoked") }
        #expect(await status("GET", Self.corbel + "/edgehosts/w1", worker) == 403)
    }

    @Test("Names that only resemble that of a host have no access")
    func forbidsLookalikeNames() async throws {
        let names = ["corbel:host:default:w1:x", "corbel:host:default", "corbel:host::w1", "w1"]
        for name in names {
            let user = UserInfo(name: name, groups: worker.groups)
            #expect(await status("GET", Self.corbel + "/edgehosts/w1", user) == 403, "\(name)")
        }
        let groupless = UserInfo(name: worker.name, groups: ["system:authenticated"])
        #expect(await status("GET", Self.corbel + "/edgehosts/w1", groupless) == 403)
    }
}
