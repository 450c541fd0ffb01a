import ContentStore
import CorbelAPI
import Effects
import EffectsLinux
import KubeClient
import OCI
import RegistryClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel project share", .timeLimit(.minutes(5)))
struct SharingTests {
    private static func wait(for what: String, _ holds: () async throws -> Bool) async throws {
        for _ in 0..<1200 {
            if try await holds() { return }
            try await SystemClock().sleep(for: .milliseconds(100))
        }
        try #require(Bool(false), "\(what): not within two minutes")
    }

    private static func base(_ hub: TestHub) async throws -> ClusterProfile? {
        try await hub.client.find(ClusterProfile.self, namespace: "berlin", name: "base")
    }

    /// Shares the sample profile, with an image and a pack that has a blob, from `default` with `berlin`.
    private func withSharing(_ body: @escaping @Sendable (TestHub) async throws -> Void) async throws {
        try await TestHub.run(hasControllers: true) { hub in
            try #require(try await hub.corbel("apply", "-f", "-", input: Samples.profile()).code == 0)
            let blob = try await hub.registry.writeBlob([1, 2], as: .helmChart, in: .content(of: "default"))
            var pack = Pack(namespace: "default", name: "till")
            let archive: JSONValue = ["digest": .string(blob.digest.description), "size": 2]
            pack.spec = [
                "name": "till", "version": "1", "layer": "addon", "charts": [["name": "t", "archive": archive]],
            ]
            _ = try await hub.client.create(pack, by: "test")
            for name in ["example.com/web", "private"] {
                let manifest: JSONValue = [
                    "schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": blob.json,
                    "layers": [],
                ]
                try await hub.registry.writeManifest(
                    try ImageManifest(bytes: manifest.encoded), tag: "1",
                    in: try #require(Repository("default/\(name)")))
            }
            try #require(try await hub.run("project create berlin").code == 0)
            try #require(try await hub.run("project share default --with berlin").code == 0)
            try await Self.wait(for: "the profile is copied") { try await Self.base(hub) != nil }
            try await body(hub)
        }
    }

    @Test("A project gets profiles, packs and images, follows their changes, and cannot change the copies")
    func followsOriginals() async throws {
        try await withSharing { hub in
            let till = Pack.key(namespace: "berlin", name: "till")
            #expect(try await hub.client.exists(till))
            #expect(try await hub.registry.tags(in: try #require(Repository("berlin/example.com/web"))) == ["1"])
            #expect(try await hub.registry.tags(in: try #require(Repository("berlin/private"))) == [])
            let plan = try await hub.run("cluster create shop -n berlin --hosts a --allow-unregistered --dry-run")
            #expect(plan.code == 0, "\(plan)")

            let changed = Samples.profile(maxPods: 77)
            let own = try await hub.corbel("apply", "-n", "berlin", "-f", "-", "--force-conflicts", input: changed)
            #expect(own.code == 1 && own.progress.contains("is shared from the project default"), "\(own)")
            #expect(try await hub.run("delete pack till -n berlin").progress.contains("delete it there"))
            try #require(try await hub.corbel("apply", "-f", "-", input: changed).code == 0)
            try await Self.wait(for: "the change is copied") {
                try await Self.base(hub)?.spec.encodedText.contains("77") == true
            }
            try await hub.client.delete(Pack.key(namespace: "default", name: "till"))
            try await Self.wait(for: "the copy is deleted") { try await !hub.client.exists(till) }
        }
    }

    @Test("When sharing ends, the project keeps its copies as its own")
    func keepsCopies() async throws {
        try await withSharing { hub in
            #expect(
                try await hub.run("project share berlin --with default").progress.contains("cannot share any itself"))
            try #require(try await hub.run("project unshare berlin").code == 0)
            try await Self.wait(for: "the profile is the project's own") {
                try await Self.base(hub).map { $0.sharedFrom == nil } == true
            }
            #expect(try await hub.run("delete pack till -n berlin").code == 0)
        }
    }

    @Test("Nothing is shared with another tenant, with the project itself, or from a project that does not exist")
    func refusesOthers() async throws {
        try await TestHub.run(hasControllers: true) { hub in
            try #require(try await hub.run("tenant create acme").code == 0)
            try #require(try await hub.run("project create shops --tenant acme").code == 0)
            for (line, message) in [
                ("default --with acme--shops", "same tenant"), ("default --with default", "another project"),
                ("lost --with default", "no such project"), ("corbel-system --with default", "another project"),
            ] {
                let run = try await hub.run("project share \(line)")
                #expect(run.code == 1 && run.progress.contains(message), "\(run)")
            }
        }
    }
}
