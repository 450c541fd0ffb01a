import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel profile set")
struct SetProfileTests {
    /// Runs `body` with a hub that has two versions of the profile `base`, and clusters with these profiles.
    private func withFleet(_ body: @escaping @Sendable (TestHub) async throws -> Void) async throws {
        let next = Samples.profile().replacing("version: 1.0.0", with: "version: 1.1.0")
            .replacing("{name: base}\nspec:\n", with: "{name: base-1.1.0}\nspec:\n  profileName: base\n")
        let clusters = [
            ("a", "north", "base, version: 1.0.0"), ("b", "north", "base, version: 1.0.0"),
            ("c", "north", "base, version: 1.1.0"), ("d", "north", "other, version: 1.0.0"),
            ("e", "south", "base, version: 1.0.0"),
        ].map { Self.cluster($0, in: $1, of: $2) }
        try await TestHub.run { hub in
            let input = ([Samples.profile(), next] + clusters).joined(separator: "---\n")
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: input)
            try #require(applied.code == 0, "\(applied)")
            try await body(hub)
        }
    }

    private static func cluster(_ name: String, in region: String, of profile: String) -> String {
        Samples.cluster.replacing("{name: site}", with: "{name: \(name), labels: {region: \(region)}}")
            .replacing("base, version: 1.0.0", with: profile)
    }

    private func versions(_ hub: TestHub) async throws -> [String] {
        try await hub.client.list(EdgeCluster.self, namespace: "default").sorted { $0.name < $1.name }
            .flatMap(\.profiles).map(\.version)
    }

    @Test("The selected clusters that use another version get this one, and the next command is named")
    func updatesSelectedClusters() async throws {
        try await withFleet { hub in
            let words = ["profile", "set", "base", "1.1.0", "--selector", "region=north"]
            let declined = try await CommandLineRun(words, in: hub.directory, isInteractive: true)
            #expect(declined.code == 1 && declined.progress.contains("nothing was changed"), "\(declined)")
            #expect(try await versions(hub) == ["1.0.0", "1.0.0", "1.1.0", "1.0.0", "1.0.0"])

            let run = try await CommandLineRun(words, in: hub.directory)
            let changed = "edgecluster.corbel.dev/a configured\nedgecluster.corbel.dev/b configured\nto continue"
            #expect(run.code == 0 && run.results.hasPrefix(changed), "\(run)")
            #expect(
                run.results.contains("corbel fleet start NAME --selector 'region=north' -n default\n"),
                "\(run)")
            let summary = "without base: d\nbase 1.0.0 -> 1.1.0: a, b\nbase 1.1.0 already: c\n"
            #expect(run.progress.hasPrefix(summary + "warning: a: not tested"), "\(run)")
            #expect(try await versions(hub) == ["1.1.0", "1.1.0", "1.1.0", "1.0.0", "1.0.0"])

            let again = try await CommandLineRun(words + ["-o", "json"], in: hub.directory)
            #expect(again.code == 0, "\(again)")
            let actions = try again.json["objects"]?.arrayValue?.map { $0["action"] }
            #expect(actions == ["unchanged", "unchanged", "unchanged", "unchanged"], "\(again)")
        }
    }

    @Test("The next apply of a changed cluster does not conflict")
    func nextApplyDoesNotConflict() async throws {
        try await withFleet { hub in
            #expect(try await hub.corbel("profile", "set", "base", "1.1.0", "a").code == 0)
            let old = Self.cluster("a", in: "north", of: "base, version: 1.0.0")
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: old)
            #expect(applied.code == 0 && applied.results.contains("a configured"), "\(applied)")
        }
    }

    @Test("A profile that another client has added stays whole when the cluster's file is applied again")
    func keepsProfileOfAnotherClient() async throws {
        try await withFleet { hub in
            let key = EdgeCluster.key(namespace: "default", name: "d")
            _ = try await hub.client.amend(key, by: "kubectl-patch") { _ in
                ["spec": ["profiles": [["name": "other", "version": "1.0.0"], ["name": "base", "version": "1.0.0"]]]]
            }
            #expect(try await hub.corbel("profile", "set", "base", "1.1.0", "d").code == 0)
            let old = Self.cluster("d", in: "north", of: "other, version: 1.0.0")
            let applied = try await hub.corbel("apply", "--no-wait", "-f", "-", input: old)
            #expect(applied.code == 0, "\(applied)")
            #expect(try await EdgeCluster(hub.client.get(key)).profiles.map(\.version) == ["1.0.0", "1.1.0"])
        }
    }

    @Test("A version that does not exist is rejected")
    func rejectsUnknownVersion() async throws {
        try await withFleet { hub in
            let version = try await hub.corbel("profile", "set", "base", "1.2.0", "--all")
            #expect(version.code == 1 && version.progress.contains("only 1.0.0, 1.1.0"), "\(version)")
            let profile = try await hub.corbel("profile", "set", "bse", "1.1.0", "--all")
            #expect(profile.code == 1 && profile.progress.contains("there is no profile \"bse\""), "\(profile)")
            #expect(try await versions(hub) == ["1.0.0", "1.0.0", "1.1.0", "1.0.0", "1.0.0"])
        }
    }
}
