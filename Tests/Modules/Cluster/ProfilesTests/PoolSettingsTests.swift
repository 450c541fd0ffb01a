import CorbelAPI
import Revisions
import Testing

@Suite("A pool has values of its own")
struct PoolSettingsTests {
    private static let digest = "sha256:" + String(repeating: "2", count: 64)
    private static let image = "options: {system: {uri: 'registry.example/gpu:7'}}"
    private static let stage = "stages: {boot: [{commands: [modprobe nvidia]}]}"
    private static let maxPods = config("kubeletConfiguration: {maxPods: 50}")

    private static func config(_ text: String) -> String { "cluster: {config: {\(text)}}" }

    /// Returns a stack with the pools `main`, `gpu` and `tills`, one of which has values for a layer.
    private func stack(_ layer: String, _ values: String, in name: String = "gpu") -> StackFixture {
        let pools = ["main", "gpu", "tills"].map { own -> JSONValue in
            var pool: JSONValue = ["name": .string(own), "role": own == "main" ? "control-plane" : "worker"]
            if own == name { pool["layers"] = [["name": .string(layer), "values": .string(values)]] }
            return pool
        }
        return StackFixture().with {
            $0.cluster["spec", "pools"] = .array(pools)
            $0.respond = { _ in .text(Self.digest) }
        }
    }

    private func plan(from old: StackFixture, to new: StackFixture) throws -> PlanRecord {
        let pools = ["main", "gpu", "tills"]
        let hosts = pools.map { PlannedHost(name: $0, pool: $0, role: $0 == "main" ? .controlPlane : .worker) }
        let before: ClusterRevision = try #require(old.revision, "\(old.problems)")
        let after: ClusterRevision = try #require(new.revision, "\(new.problems)")
        return UpdatePlan(from: before, to: after, hosts: hosts, pools: pools).record
    }

    @Test("Pools that do not differ leave the revision as it is")
    func keepsDigest() throws {
        let plain = try #require(StackFixture().revision)
        #expect(plain.spec["pools"] == nil)
        #expect(stack("os", StackFixture().osValues.replacing("osName: ubuntu, ", with: "")).revision == plain)
    }

    @Test(
        "A change and its revert disturb only that pool",
        arguments: [
            ("os", image, .repave), ("os", stage, .reboot), ("k8s", stage, .reboot), ("k8s", maxPods, .serviceRestart),
        ]
            as [(String, String, Impact)])
    func disturbsOnePool(layer: String, values: String, impact: Impact) throws {
        let own = stack(layer, values)
        for record in [try plan(from: StackFixture(), to: own), try plan(from: own, to: StackFixture())] {
            #expect(record.hosts.map { $0.impact } == [.noOp, impact, .noOp])
            #expect(record.impact == impact && record.downtime == nil)
            #expect(Set(record.settings.flatMap { $0.hosts }) == ["gpu"])
        }
    }

    @Test("A change of the cluster reaches a pool unless that has its own value")
    func followsCluster() throws {
        let old = stack("os", Self.image)
        let repave = try plan(from: old, to: old.with { $0.osValues = $0.osValues.replacing(":111", with: ":333") })
        #expect(repave.hosts.map { $0.impact } == [.repave, .noOp, .repave])
        #expect(repave.layers.first?.changes.first?.hosts == ["main", "tills"])
        let restart = try plan(from: old, to: old.with { $0.kubernetesValues = Self.maxPods })
        #expect(restart.hosts.allSatisfy { $0.impact == .serviceRestart })
        #expect(restart.settings.isEmpty)
    }

    @Test("A pool's image is pinned, is among the revision's images, and replaces those of both architectures")
    func pinsImage() throws {
        let mixed = stack("os", Self.image).with {
            $0.osValues = $0.osValues.replacing("osName: ubuntu", with: "arm64Uri: 'arm:1\(StackFixture.pin)'")
        }
        let revision = try #require(mixed.revision)
        let own = revision.forPool(.workers("gpu"))
        #expect(own.systemImages == ["registry.example/gpu:7@\(Self.digest)"])
        #expect(own.osVersion == "7" && revision.imageFiles.contains(own.osImage))
    }

    @Test("A host runs the cluster's steps, and then those of its pool", arguments: ["main", "gpu"])
    func reachesHosts(pool: String) throws {
        let both = stack("os", Self.stage, in: pool).with { $0.osValues += "\nstages: {boot: [{commands: [date]}]}" }
        let revision = try #require(both.revision)
        func steps(_ role: HostPool.Role, _ name: String?) -> Int? {
            var settings = HostSettings()
            settings.role = role
            settings.pool = name
            return settings.updated(to: revision, of: "a", secret: nil)?.osValues["stages", "boot"]?.arrayValue?.count
        }
        #expect(steps(.controlPlane, nil) == (pool == "main" ? 2 : 1))
        #expect(steps(.worker, "gpu") == (pool == "gpu" ? 2 : 1))
        #expect(steps(.worker, "tills") == 1)
        #expect(steps(.worker, nil) == nil)
    }

    @Test(
        "What is cluster-wide or invalid is refused, with the name of the pool",
        arguments: [
            ("cni", "mtu: 9000", "only for the layers os and k8s"),
            ("k8s", config("clusterConfiguration: {apiServer: {}}"), "clusterConfiguration: cannot differ"),
            ("k8s", config("kubeProxyConfiguration: {mode: ipvs}"), "kubeProxyConfiguration: cannot differ"),
            ("k8s", config("kubeletConfiguration: {clusterDomain: gpu.local}"), "clusterDomain"),
            ("k8s", "cluster: null", "cluster: cannot differ"),
            ("k8s", "options: {kubernetes: {uri: 'k8s:1'}}", "options: cannot differ"),
            ("os", "options: {agent.uri: 'agent:1'}", "options.agent: cannot differ"),
            ("os", "options: {system.uri: NA}", "agent mode"), ("os", "stages: {boot: 3}", "stages.boot"),
        ] as [(String, String, String)])
    func refuses(layer: String, values: String, message: String) {
        let problems = stack(layer, values).problems
        #expect(problems.contains { $0.contains("pool gpu") && $0.contains(message) }, "\(problems)")
    }
}
