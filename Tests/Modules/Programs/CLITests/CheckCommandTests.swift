import CorbelAPI
import KubeClient
import ResourceClient
import Testing

@testable import CLI

@Suite("corbel cluster check and version against a hub", .timeLimit(.minutes(5)))
struct CheckCommandTests {
    @Test("Check passes for a healthy server, and fails for a cluster that does not run")
    func checkFailsForClusterThatIsNotRunning() async throws {
        try await TestHub.run { hub in
            let empty = try await hub.corbel("cluster", "check")
            #expect(empty.code == 0 && empty.results.contains("√ the server responds"), "\(empty)")
            let pre = try await hub.corbel("cluster", "check", "--pre")
            #expect(pre.code == 1 && pre.results.contains("× hosts have registered"), "\(pre)")
            _ = try await hub.corbel("apply", "--no-wait", "-f", "-", input: Samples.cluster)
            let cluster = try await hub.corbel("cluster", "check", "site")
            #expect(cluster.code == 1 && cluster.results.contains("× the cluster is running"), "\(cluster)")
            let spec = try await hub.corbel("cluster", "check", "--pre", "site")
            #expect(spec.results.contains("√ the pools are valid"), "\(spec)")
            #expect(spec.results.contains("× the profiles resolve to a revision"), "\(spec)")
            #expect(spec.results.contains("× host-1 is available to the cluster"), "\(spec)")
        }
    }

    @Test("Check reads one namespace, and says so, or with -A all of them")
    func checkHonorsNamespaceScope() async throws {
        try await TestHub.run { hub in
            let namespace = "apiVersion: v1\nkind: Namespace\nmetadata: {name: north}\n---\n"
            _ = try await hub.corbel(
                "apply", "--no-wait", "-n", "north", "-f", "-", input: namespace + Samples.cluster)
            _ = try await hub.client.create(EdgeHost(namespace: "default", name: "host-1"), by: "test")
            let one = try await hub.corbel("cluster", "check")
            #expect(one.code == 0 && one.results.contains("there are none in the namespace default"), "\(one)")
            let all = try await hub.corbel("cluster", "check", "-A")
            #expect(all.code == 1 && all.results.contains("    1 in all namespaces\n"), "\(all)")
            #expect(all.results.contains("cluster north/site\n"), "\(all)")
            #expect(!all.results.contains("host-1"), "the host of that name is in another namespace: \(all)")
        }
    }

    @Test("Version reports both the client and the server")
    func versionReportsClientAndServer() async throws {
        try await TestHub.run { hub in
            let run = try await hub.corbel("version", "-o", "json")
            #expect(try run.json["client", "version"] == .string(CorbelVersion.current))
            #expect(try run.json["server", "gitVersion"]?.stringValue?.contains("corbel") == true)
        }
        let alone = try await CommandLineRun(["version", "--client"], in: "/")
        #expect(alone.code == 0 && alone.results == "client: corbel \(CorbelVersion.current)\n")
    }
}
