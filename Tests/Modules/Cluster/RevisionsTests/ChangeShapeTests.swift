import CorbelAPI
import Revisions
import Testing

@Suite("Shapes of changes")
struct ChangeShapeTests {
    /// Returns an operating system update for a cluster of three hosts, whose names start with `word`.
    private func change(
        _ word: String, os: String = "2.2.0", address: String = "10.0.0.1", workers: Bool = false,
        alter: (inout EdgeCluster) -> Void = { _ in }
    ) -> ProposedChange {
        var cluster = EdgeCluster(namespace: word, name: "\(word)-site")
        let controlPlane = ["\(word)-9", "\(word)-10", "\(word)-a"]
        cluster.json["spec", "pools"] = [
            ["name": "masters", "role": "control-plane", "hosts": JSONValue(controlPlane)]
        ]
        cluster.json["spec", "variables"] = ["word": .string(word)]
        alter(&cluster)
        func revision(_ number: Int, os: String) -> ClusterRevision {
            var revision = RevisionFixture().with { fixture in
                fixture["os"].packVersion = os
                fixture["metallb"].values = ["pool": .string(address), "count": JSONValue(number)]
                fixture["metallb"].manifests = [
                    Unstructured(json: [
                        "apiVersion": "v1", "kind": "ConfigMap",
                        "metadata": ["namespace": "metallb", "name": .string(word)],
                    ]),
                    // The shape includes where the workload runs, but not its image, which does not change.
                    Unstructured(json: [
                        "apiVersion": "apps/v1", "kind": "DaemonSet",
                        "metadata": ["namespace": "metallb", "name": "speaker"],
                        "spec": [
                            "template": [
                                "spec": ["nodeSelector": ["a": "b"], "containers": [["image": .string(word)]]]
                            ]
                        ],
                    ]),
                ]
            }.revision
            revision.name = "\(word)-site-1-\(number)-abc"
            revision.clusterName = cluster.name
            return revision
        }
        let (from, to) = (revision(1, os: "2.1.0"), revision(2, os: os))
        let hosts = cluster.pools.flatMap { pool in
            pool.hosts.map { PlannedHost(name: $0, pool: pool.name, role: pool.role) }
        }
        let plan = UpdatePlan(from: from, to: to, hosts: hosts, pools: ["masters"])
        return ProposedChange(cluster: cluster, from: from, to: to, plan: plan)
    }

    @Test("Changes have one shape regardless of names, variables and anything else that stays the same")
    func similarChangesShareShape() {
        let shape = ChangeShape(of: change("berlin"))
        #expect(shape.digest == ChangeShape(of: change("rome", address: "10.9.9.9")).digest)
        let approved = change("rome") { $0.json["spec", "update"] = ["approvedRevision": "sha256:00"] }
        #expect(shape.digest == ChangeShape(of: approved).digest)
        let bound = change("rome") { $0.json["spec", "update"] = ["windows": [["start": "02:00", "duration": "4h"]]] }
        #expect(shape.digest == ChangeShape(of: bound).digest, "a rehearsal takes place in a window")
        let text = shape.change.json.encodedText
        #expect(!text.contains("berlin") && !text.contains("10.0.0.1") && text.contains("alias-host"))
        #expect(text.contains("speaker") && text.contains("nodeSelector"))
        #expect(ChangeShape(of: shape.change).digest == shape.digest, "the shape of a shape is the same")
    }

    @Test("Changes have different shapes if they differ in anything that affects a rehearsal")
    func relevantDifferencesChangeShape() {
        let digest = ChangeShape(of: change("berlin")).digest
        #expect(digest != ChangeShape(of: change("berlin", os: "2.3.0")).digest)
        let timeout = change("berlin") { $0.json["spec", "update"] = ["drainTimeout": "1m"] }
        #expect(digest != ChangeShape(of: timeout).digest)
        var slow = change("berlin")
        slow.durations = StepDurations(json: [["step": "Write", "atLeastSeconds": 1, "atMostSeconds": 2]])
        #expect(digest != ChangeShape(of: slow).digest)
        let one = change("berlin") {
            $0.json["spec", "pools"] = [["name": "masters", "role": "control-plane", "hosts": ["berlin-9"]]]
        }
        #expect(digest != ChangeShape(of: one).digest)
    }

    @Test("A shape keeps the impact of the change and the order of the hosts")
    func keepsImpactAndOrder() throws {
        let whole = change("berlin")
        let shape = ChangeShape(of: whole).change
        #expect(shape.plan.impact == whole.plan.impact && shape.plan.impact == .repave)
        #expect(shape.plan.hosts.map(\.impact) == whole.plan.hosts.map(\.impact))
        #expect(shape.plan.hosts.map(\.name) == shape.plan.hosts.map(\.name).sorted())
    }

    @Test("Aliases are resolved to the cluster's names")
    func resolvesAliases() {
        let shape = ChangeShape(of: change("berlin"))
        let pools = shape.change.cluster.pools
        let message =
            "\(shape.change.cluster.name)-\(pools[0].hosts[1]) waits for \(pools[0].hosts[0]): \(shape.change.to.name)"
        let resolved = "berlin-site-berlin-9 waits for berlin-10: berlin-site-1-2-abc"
        #expect(shape.names.resolving(message) == resolved)
        #expect(shape.names.resolving(["why": [.string(message), 7]]) == ["why": [.string(resolved), 7]])
    }
}
