import APIServer
import Audit
import Console
import CorbelAPI
import Effects
import EffectsLinux
import PKI
import ResourceClient
import ResourceStore
import Synchronization
import TestSupport
import Testing

@testable import Hub

@Suite("The work for one site in a fleet", .timeLimit(.minutes(5)))
struct FleetSizeTests {
    private final class Counter: Sendable {
        @TaskLocal static var current: Counter?
        let reads = Mutex(0)
    }

    /// Counts the calls of the current task, and the entries that they return.
    private struct CountingStore: ResourceStore {
        let base = MemoryStore()

        func get(_ key: StoreKey) async throws -> StoreEntry? {
            Counter.current?.reads.withLock { $0 += 1 }
            return try await base.get(key)
        }

        func list(
            _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
        ) async throws -> StorePage {
            let page = try await base.list(prefix, at: revision, limit: limit, after: key)
            Counter.current?.reads.withLock { $0 += 1 + page.entries.count }
            return page
        }

        func count(_ prefix: StoreKey) async throws -> Int { try await base.count(prefix) }
        func put(_ key: StoreKey, _ value: [UInt8], expecting: StoreExpectation) async throws -> StoreOutcome {
            try await base.put(key, value, expecting: expecting)
        }
        func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome {
            try await base.delete(key, expecting: revision)
        }
        func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch {
            try await base.watch(prefix, after: revision)
        }
        func compact(_ revision: StoreRevision) async throws { try await base.compact(revision) }
        func currentRevision() async throws -> StoreRevision { try await base.currentRevision() }
    }

    private static let api = "/apis/corbel.dev/v1alpha1/namespaces/default"

    /// Returns the objects of a site that has had two updates. Its name is the start of those of many others.
    private static func site(_ number: Int) -> [Unstructured] {
        let name = "shop-\(number)"
        var cluster = EdgeCluster.sample(name, hosts: ["\(name)-a"])
        cluster.json["spec", "variablesFrom"] = [["name": .string(name)]]
        cluster.currentRevision = "\(name)-1-2-a"
        cluster.latestRevision = "\(name)-1-2-a"
        var host = EdgeHost(namespace: "default", name: "\(name)-a")
        host.consumerCluster = name
        host.isApproved = true
        host.signingRequestDigest = String(repeating: "\(number)f", count: 32).prefix(64).description
        var snapshot = EtcdSnapshot(namespace: "default", name: "\(name).daily")
        snapshot.clusterName = name
        var restore = ClusterRestore(namespace: "default", name: "\(name).restore")
        restore.clusterName = name
        var event = Event(namespace: "default", name: "\(name).1")
        event.json["involvedObject"] = ["name": .string(name)]
        var labelled = [Secret(namespace: "default", name: name).json]
        for sequence in 1...2 {
            var revision = ForecastSample.revision(sequence)
            revision.name = "\(name)-1-\(sequence)-a"
            revision.clusterName = name
            var update = ForecastSample.update(revision.name)
            update.clusterName = name
            update.toRevision = revision.name
            update.phase = .completed
            labelled += [revision.json, update.json]
        }
        for index in labelled.indices { labelled[index]["metadata", "labels"] = [WellKnown.clusterName: .string(name)] }
        let others = [
            cluster.json, host.json, snapshot.json, restore.json, event.json,
            Timeline(namespace: "default", name: name).json,
            AlertLog(namespace: "default", name: name).json, UsageHistory(namespace: "default", name: host.name).json,
            RegistrationToken(namespace: "default", name: name).json,
        ]
        return (labelled + others).map { json in
            var object = Unstructured(json: json)
            object.uid = "\(object.kind)-\(object.name)"
            return object
        }
    }

    private static func request(_ line: String, _ body: JSONValue? = nil) -> APIRequest {
        let parts = line.split(whereSeparator: { $0 == " " || $0 == "?" }).map(String.init)
        let query = parts.dropFirst(2).map { $0.split(separator: "=", maxSplits: 1).map(String.init) }
        return APIRequest(
            method: parts[0], path: parts[1], query: query.map { ($0[0], $0[1]) },
            accept: parts[1].hasPrefix("/api") || body != nil ? "application/json" : "text/html",
            contentType: parts[0] == "PATCH" ? "application/merge-patch+json" : "application/json",
            body: body?.encoded ?? [], user: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
    }

    /// Returns what users and hosts commonly ask about the site `shop-1`.
    private static func requests(token: String) throws -> [APIRequest] {
        let label = "labelSelector=\(WellKnown.clusterName)=shop-1"
        // Each has a new key: a host that registers again causes a write only if the clock has reached another second.
        func registration(with token: String) throws -> APIRequest {
            let signingRequest = try SigningRequest(CertificateSubject(commonName: "any"), key: PrivateKey())
            return request(
                "POST /registration/v1alpha1/hosts",
                ["name": "new", "token": .string(token), "signingRequest": .string(signingRequest.pem.text)])
        }
        let pages =
            ["", "/updates", "/backups", "/history", "/alerts"].map { "/clusters/default/shop-1\($0)" }
            + ["/hosts/default/shop-1-a", "/hosts/default/shop-1-a/history", "/updates/default/shop-1-1-2-a"]
        let lists = [
            "\(api)/edgeclusters?fieldSelector=metadata.name=shop-1", "\(api)/clusterupdates?\(label)",
            "\(api)/clusterrevisions?\(label)", "\(api)/etcdsnapshots?fieldSelector=spec.clusterName=shop-1",
            "\(api)/edgehosts?fieldSelector=cluster=shop-1", "/api/v1/namespaces/default/secrets?\(label)",
            "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=shop-1",
        ]
        let plan = "POST /plan/v1/namespaces/default/plan"
        return (pages + lists).map { request("GET \($0)") } + [
            request("PATCH \(api)/edgeclusters/shop-1?dryRun=All", ["spec": ["variables": ["a": "b"]]]),
            request(
                "PATCH \(api)/edgehosts/shop-1-a?dryRun=All",
                ["spec": ["signingRequestDigest": .string(String(repeating: "e", count: 64))]]),
            request("DELETE \(api)/etcdsnapshots/shop-1.daily?dryRun=All"), request(plan, ["name": "shop-1"]),
            try registration(with: token), try registration(with: RegistrationSecret(from: SystemRandom()).text),
        ]
    }

    /// Returns the reads of each request, after its status.
    private func reads(sites: Int, in directory: String) async throws -> [String] {
        let store = CountingStore()
        let server = HubServer(
            .init(dataDirectory: directory, host: "127.0.0.1", port: 0, alternativeNames: [], version: "0.0.0"),
            files: LinuxFiles(), time: SystemClock(), random: SystemRandom(), logger: quiet)
        try await server.prepare()
        let hub = try await HubComponents(opening: store, in: server.environment)
        for object in (1...sites).flatMap(Self.site) {
            let definition = try #require(ResourceRegistry.hub[object.groupKind])
            let group = definition.group.isEmpty ? "core" : definition.group
            let key = StoreKey("/default/\(group)/\(definition.plural)/default/\(object.name)")
            _ = try await hub.store.put(key, object.storedBytes, expecting: .absent)
        }
        let secret = RegistrationSecret(from: SystemRandom())
        var token = RegistrationToken(namespace: "default", name: secret.id)
        token.spec = ["secretDigest": .string(secret.secretDigest), "expires": "2099-01-01T00:00:00Z"]
        _ = try await hub.access.reader.create(token, by: "test")
        let api = HubAPI(hub)
        let handler = try await ConsoleDispatcher(hub, api: try api.makeHandler(), fleet: api.fleet.index)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            for service in [hub.audit.run, hub.index.run, api.fleet.run] as [@Sendable () async throws -> Void] {
                group.addTask(operation: service)
            }
            defer { group.cancelAll() }
            try await until { hub.index.isRunning }
            var results: [String] = []
            for request in try Self.requests(token: secret.text) {
                let counter = Counter()
                let response = await Counter.$current.withValue(counter) { await handler.handle(request) }
                let status = if case .document(let document) = response { document.status } else { 200 }
                results.append("\(status) \(request.method) \(request.path): \(counter.reads.withLock { $0 })")
            }
            return results
        }
    }

    @Test("A request about one site reads as much of the store with 1,000 sites as with 10")
    func readsDoNotGrow() async throws {
        try await ScratchDirectory.with { directory in
            let small = try await reads(sites: 10, in: directory + "/small")
            let large = try await reads(sites: 1000, in: directory + "/large")
            for (few, many) in zip(small, large) { #expect(few == many) }
            #expect(small.dropLast().allSatisfy { $0.hasPrefix("20") && !$0.hasSuffix(": 0") }, "\(small)")
            #expect(small.last?.hasPrefix("401") == true, "\(small)")
        }
    }

    @Test("A list through the index equals a scan, right after any write")
    func indexEqualsScan() async throws {
        let store = MemoryStore()
        let index = ObjectIndex(store: store, time: SystemClock())
        let scanning = HubServer.client(of: store, time: SystemClock(), random: SystemRandom(), version: "0")
        let indexed = HubServer.client(
            of: store, index: index, time: SystemClock(), random: SystemRandom(), version: "0")
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask(operation: index.run)
            defer { group.cancelAll() }
            try await until { index.isRunning }
            for project in ["a", "ab"] { _ = try await scanning.create(Namespace(name: project), by: "test") }
            for step in 0..<200 {
                let hosts = ["m\(step % 3)", "m\(3 + step % 5)"]
                let cluster = EdgeCluster.sample("shop-\(step % 7)", in: step % 2 == 0 ? "a" : "ab", hosts: hosts)
                if step % 11 == 0, try await scanning.exists(cluster.key) {
                    try await scanning.delete(cluster.key)
                } else {
                    _ = try await scanning.apply(Unstructured(cluster), by: "test")
                }
                for (namespace, selector) in [
                    ("a", "host=m1"), ("ab", "host=m4,host!=m0"), (nil, "metadata.name=shop-1"),
                ] {
                    var options = ListOptions(namespace: namespace)
                    options.fieldSelector = selector
                    let expected = try await scanning.list(EdgeCluster.groupKind, options)
                    let found = try await indexed.list(EdgeCluster.groupKind, options)
                    #expect(found.items == expected.items && found.resourceVersion == expected.resourceVersion)
                }
            }
        }
    }
}
