import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel cluster create, add-host, remove-host and replace-host")
struct ClusterEditCommandTests {
    private func withProfile(_ body: @escaping @Sendable (TestHub) async throws -> Void) async throws {
        try await TestHub.run { hub in
            try #require(try await hub.corbel("apply", "-f", "-", input: Samples.profile()).code == 0)
            try await body(hub)
        }
    }

    private static func pools(_ hub: TestHub) async throws -> [[String]] {
        try await hub.client.list(EdgeCluster.self, namespace: "default").flatMap(\.pools).map { [$0.name] + $0.hosts }
    }

    @Test("A cluster is planned and created without YAML, and its hosts are changed with one command each")
    func createsAndChanges() async throws {
        try await withProfile { hub in
            func run(_ line: String) async throws -> CommandLineRun {
                try await CommandLineRun(line.split(separator: " ").map(String.init) + ["--no-wait"], in: hub.directory)
            }
            let create = "cluster create shop --hosts a,b,c,d --endpoint 192.0.2.10"
            let printed = try await run(create + " --print").results
            #expect(try await hub.corbel("plan", "-f", "-", input: printed).code == 2, "\(printed)")
            #expect(try await run(create + " --dry-run").results.contains("Repave"))
            #expect(try await Self.pools(hub).isEmpty)

            let created = try await run(create)
            #expect(created.code == 0 && created.progress.contains("Repave"), "\(created)")
            #expect(try await Self.pools(hub) == [["control-plane", "a", "b", "c"], ["workers", "d"]])
            #expect(try await run(create).progress.contains("has a cluster shop already"))

            #expect(try await run("cluster add-host shop e").code == 0)
            #expect(try await run("cluster remove-host shop d").progress.contains("pass --yes"))
            #expect(try await run("cluster remove-host shop d --yes").code == 0)
            let replace = "cluster replace-host shop b --with f --yes"
            #expect(try await run(replace).progress.contains("f is not registered"))
            _ = try await hub.client.create(EdgeHost(namespace: "default", name: "f"), by: "test")
            #expect(try await run(replace).code == 0)
            let without = try await run("cluster remove-host shop e --print").results
            #expect(try await hub.corbel("plan", "-f", "-", input: without).results.contains("shop keeps e"))
            #expect(try await run("cluster remove-host shop a --yes").code == 1, "two hosts have no better quorum")
            #expect(try await Self.pools(hub) == [["control-plane", "a", "f", "c"], ["workers", "e"]])
        }
    }

    @Test(
        "A mistake creates nothing",
        arguments: [
            ("--hosts a --endpoint 192.0.2.300", "192.0.2.300"), ("--hosts a --profile bsae", "no profile"),
            ("--hosts a --set lanes=2", "lanes"), ("--hosts a,a", "a"), ("--hosts a --pod-cidr 10.0.0.0", "podCIDR"),
        ])
    func refusesMistakes(options: String, message: String) async throws {
        try await withProfile { hub in
            let words = "cluster create shop --no-wait \(options)".split(separator: " ").map(String.init)
            let run = try await CommandLineRun(words, in: hub.directory)
            #expect(run.code == 1 && (run.progress + run.results).contains(message), "\(run)")
            #expect(try await Self.pools(hub).isEmpty)
        }
    }

    @Test("Kinds have their everyday names, a mistyped project is reported, and the shell completes names")
    func findsObjects() async throws {
        try await withProfile { hub in
            let listed = try await hub.corbel("get", "profiles")
            #expect(listed.results.contains("base"))
            #expect(try await hub.corbel("describe", "profile", "base").results.contains("Events: none"))
            #expect(try await hub.corbel("get", "packs", "-n", "berlni").progress.contains("no project berlni"))
            let words = ["corbel", "get", "--kubeconfig", "\(hub.directory)/admin.kubeconfig", "profiles", ""]
            #expect(await CommandContext.process.names(of: "profiles", selectedBy: words) == ["base"])
        }
    }
}
