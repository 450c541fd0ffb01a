import APIMachinery
import CorbelAPI
import Effects
import KubeClient
import Logging
import ResourceClient
import TestKubernetes
import TestSupport
import Testing

@testable import SiteServices

@Suite("Preparation of a site's API server for a cluster's objects", .serialized, .timeLimit(.minutes(3)))
struct SiteKindsTests {
    /// No other suite has objects of this kind.
    private static let packs = CustomResourceDefinition.key(namespace: "", name: "packs.corbel.dev")

    private let controlPlane: TestControlPlane
    private let site: any ResourceClient

    init() async throws {
        controlPlane = try await TestControlPlane.site
        site = try controlPlane.client()
    }

    /// Runs `define`, and returns the URLs to which it wrote.
    private func define() async throws -> [String] {
        let httpClient = ScriptedHTTPClient { [controlPlane] in
            try await controlPlane.httpClient.send($0, limit: 1 << 24)
        }
        try await SiteKinds(site: try controlPlane.client(through: httpClient), logger: Logger(label: "test")).define()
        return httpClient.calls.filter { $0.method != "GET" }.map(\.url)
    }

    private func setPacks(version: JSONValue, shortNames: JSONValue = .null) async throws {
        let patch: JSONValue = [
            "metadata": ["annotations": ["corbel.dev/version": version]],
            "spec": ["names": ["shortNames": shortNames]],
        ]
        _ = try await site.patch(Self.packs, .merge, patch, subresource: nil, WriteOptions(fieldManager: "test"))
    }

    @Test("The server accepts a definition of each kind that is not built in, and gets no second write")
    func definesEachKindOnce() async throws {
        // Other suites define kinds of their own.
        let names = try await site.list(CustomResourceDefinition.self)
            .filter { $0.annotation("corbel.dev/version") != nil }.map(\.name)
        #expect(names.sorted() == SiteKinds.definitions.map(\.name).sorted())
        #expect(names.contains("edgeclusters.corbel.dev") && names.contains("machines.cluster.x-k8s.io"))
        #expect(names.contains("machinepools.cluster.x-k8s.io"))
        #expect(try await define() == [])
    }

    @Test("An older definition is replaced, and a newer one stays", arguments: [("0.0.1", true), ("99.0.0", false)])
    func replacesOnlyOlderDefinitions(version: String, isReplaced: Bool) async throws {
        try await setPacks(version: .string(version), shortNames: ["other"])
        _ = try await define()
        let after = try await site.get(Self.packs)
        #expect((after.spec["names", "shortNames"] == nil) == isReplaced)
        #expect((after.annotations["corbel.dev/version"] != version) == isReplaced)
        try await setPacks(version: .string(CorbelVersion.current))
    }

    @Test(
        "A definition that Cluster API or a layer has written is never replaced",
        arguments: [
            ("machinehealthchecks.cluster.x-k8s.io", [:]), ("clusterprofiles.corbel.dev", ["corbel.dev/layer": "a"]),
        ] as [(String, JSONValue)])
    func keepsForeignDefinitions(name: String, labels: JSONValue) async throws {
        let patch: JSONValue = [
            "metadata": ["labels": labels, "annotations": ["corbel.dev/version": "0.0.1"]],
            "spec": ["names": ["categories": ["foreign"]]],
        ]
        let key = CustomResourceDefinition.key(namespace: "", name: name)
        _ = try await site.patch(key, .merge, patch, subresource: nil, WriteOptions(fieldManager: "clusterctl"))
        #expect(try await !define().contains { $0.contains(name) })
    }

    @Test("Several hosts can define the kinds at the same time")
    func toleratesConcurrentWriters() async throws {
        try await setPacks(version: "0.0.1")
        async let first = define()
        async let second = define()
        _ = try await (first, second)
        #expect(try await site.get(Self.packs).annotations["corbel.dev/version"] == CorbelVersion.current)
    }

    @Test("A definition without a version is not overwritten if it lacks nothing")
    func keepsCompleteUnversionedDefinition() async throws {
        try await setPacks(version: .null)
        #expect(try await define() == [])
        try await setPacks(version: .string(CorbelVersion.current))
    }
}
