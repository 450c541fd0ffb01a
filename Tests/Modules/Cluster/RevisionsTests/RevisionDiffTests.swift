import CorbelAPI
import Revisions
import Testing

@Suite("Differences between revisions")
struct RevisionDiffTests {
    private let fixture = RevisionFixture()

    @Test("Equal revisions have no differences")
    func equalRevisionsHaveNoChanges() {
        let diff = RevisionDiff(from: fixture.revision, to: fixture.revision)
        #expect(diff.isEmpty)
        #expect(diff.layers.allSatisfy { $0.change == .unchanged && $0.impact == .noOp })
    }

    @Test("A changed value has its path and both values")
    func diffsValues() {
        var fixture = fixture
        fixture["metallb"].values = ["a": ["b": [1, 2]], "gone": ["x": 1], "list": [1], "same": true]
        let changes = fixture.changes {
            $0["metallb"].values = ["a": ["b": [1, 3]], "new": ["k.8s/io": "y"], "list": [1, 2], "same": true]
        }
        #expect(changes.map(\.path) == ["a.b[1]", "gone.x", "list", #"new["k.8s/io"]"#])
        #expect(changes.map(\.from) == [2, 1, [1], nil])
        #expect(changes.map(\.to) == [3, nil, [1, 2], "y"])
    }

    @Test("An add-on is identified by its pack, and can be renamed, added and removed")
    func matchesAddOnsByPack() {
        let diff = RevisionDiff(
            from: fixture.revision,
            to: fixture.with { fixture in
                fixture.layers.removeLast()
                fixture.layers.append(RevisionFixture.layer("vmo", .addon, "vmo", "4.8.9"))
            }.revision)
        #expect(diff.layers.map(\.change) == [.unchanged, .unchanged, .unchanged, .unchanged, .added, .removed])
        #expect(diff.changes.map(\.ruleID) == ["layer-added", "layer-removed"])
        #expect(diff.changes.map(\.impact) == [.workloadRollout, .workloadRollout])
        #expect(fixture.changes { $0.layers[4].name = "lb" }.isEmpty)
    }

    @Test(
        "Replacing the pack of an infrastructure layer has its own rule",
        arguments: [
            ("os", "os-pack", Impact.repave), ("k8s", "k8s-pack", .repave), ("cni", "pack-replaced", .noOp),
        ])
    func diffsReplacedPacks(layer: String, rule: String, impact: Impact) {
        let changes = fixture.changes { $0[layer].pack = "other" }
        #expect(changes.map(\.path) == ["pack"])
        #expect(changes.map(\.ruleID) == [rule])
        #expect(changes.map(\.impact) == [impact])
    }

    @Test("A changed manifest is one change with the whole object")
    func diffsManifests() {
        func object(_ name: String, _ replicas: Int) -> Unstructured {
            Unstructured(json: [
                "apiVersion": "apps/v1", "kind": "Deployment", "metadata": ["name": .string(name), "namespace": "x"],
                "spec": ["replicas": JSONValue(replicas), "template": [:]],
            ])
        }
        var fixture = fixture
        fixture["metallb"].manifests = [object("a", 1), object("b", 1)]
        let changes = fixture.changes { $0["metallb"].manifests = [object("a", 2), object("c", 1)] }
        #expect(changes.map(\.path) == ["a", "b", "c"].map { "manifests/Deployment.apps x/\($0)" })
        #expect(changes.map(\.from) == [object("a", 1).json, object("b", 1).json, nil])
        #expect(changes.map(\.to) == [object("a", 2).json, nil, object("c", 1).json])
        #expect(changes.map(\.ruleID) == ["manifest", "object-deleted", "manifest"])
        #expect(changes.allSatisfy { $0.impact == .workloadRollout })
    }

    @Test("The diff tells which dropped objects stay, and which hooks run")
    func tellsWhatStays() {
        var fixture = fixture
        fixture["metallb"].manifests = [
            RevisionFixture.object("Namespace", "a"), RevisionFixture.object("Namespace", "b"),
            RevisionFixture.object("Secret", "key", in: "a", ["helm.sh/resource-policy": "keep"]),
            RevisionFixture.object("Service", "moved"), RevisionFixture.object("Service", "gone", in: "b"),
            RevisionFixture.object("Pod", "clean", in: "a", ["helm.sh/hook": "pre-delete"]),
        ]
        func changes(_ change: (inout RevisionFixture) -> Void) -> [String] {
            fixture.changes(change).map { "\($0.path): \($0.ruleID)" }
        }
        #expect(
            changes { $0.layers.removeLast() } == [
                "layer: layer-removed", "manifests/Namespace a: holder-kept", "manifests/Namespace b: object-deleted",
                "manifests/Secret a/key: object-kept", "manifests/Service b/gone: object-deleted",
                "manifests/Service moved: object-deleted", "hooks/Pod a/clean: hook",
            ])
        let emptied = changes {
            $0["csi"].manifests = [RevisionFixture.object("Service", "moved")]
            $0["metallb"].manifests = [RevisionFixture.object("Pod", "up", ["helm.sh/hook": "post-upgrade"])]
        }
        #expect(
            emptied == [
                "manifests/Service moved: manifest", "manifests/Namespace a: holder-kept",
                "manifests/Namespace b: holder-kept", "manifests/Secret a/key: object-kept",
                "manifests/Service b/gone: object-deleted", "manifests/Service moved: object-in-use",
                "hooks/Pod up: hook",
            ])
    }

    @Test("The diff does not announce the deletion of what the cluster itself needs")
    func keepsEssentials() {
        var fixture = fixture
        let names = ["kube-system", fixture.revision.namespace]
        fixture["metallb"].manifests = names.map { RevisionFixture.object("Namespace", $0) }
        let changes = fixture.changes { $0.layers.removeLast() }
        #expect(changes.map(\.ruleID) == ["layer-removed", "object-in-use", "object-in-use"])
    }

    @Test("The record of a huge diff is abridged, and keeps its impact")
    func abridgesRecord() throws {
        let text = JSONValue.string(String(repeating: "x", count: 5000))
        let next = fixture.with {
            $0["metallb"].values = .object(JSONObject((0..<400).map { ("v\($0)", text) }) { $1 })
            $0["metallb"].manifests = [RevisionFixture.object("Service", "new")]
        }
        let record = UpdatePlan(from: fixture.revision, to: next.revision, hosts: [], pools: []).record
        #expect(record.json.encoded.count < 310_000 && record.impact == .workloadRollout)
        #expect(try #require(record.layers.first).changes.suffix(2).map(\.path) == ["manifests/Service new", "…"])
    }

    @Test("Changes of comments, probes and priorities are reported without impact")
    func settingsHaveNoImpact() {
        let changes = fixture.changes {
            $0["metallb"].valuesText = "# a comment"
            $0["metallb"].installPriority = 5
            $0["csi"].readyToProceed = [ReadinessProbe(json: ["name": "resynced"])]
        }
        #expect(changes.map(\.ruleID) == ["ready-to-proceed", "values-text", "install-priority"])
        #expect(changes.allSatisfy { $0.impact == .noOp })
    }

    @Test("A changed snapshot policy shows the setting that differs")
    func diffsSnapshotPolicies() {
        var fixture = fixture
        fixture["csi"].volumeSnapshots = [VolumeSnapshotPolicy(json: ["name": "data", "retain": 10])]
        let changes = fixture.changes {
            $0["csi"].volumeSnapshots = [VolumeSnapshotPolicy(json: ["name": "data", "retain": 1])]
        }
        #expect(changes.map(\.path) == ["volumeSnapshots[0].retain"])
        #expect(changes.map(\.to) == [1])
    }

    @Test("Sensitive values are masked, and another Secret changes every value that contains one")
    func masksSensitiveValues() {
        func variable(_ secret: String) -> RevisionVariable {
            RevisionVariable(profile: "p", name: "password", secret: .init(name: secret, key: "password"))
        }
        var fixture = fixture
        fixture.variables = [variable("one")]
        fixture["metallb"].values = ["url": .string("x:\(SecretPlaceholder.text(for: "password"))@y"), "other": 1]
        let next = fixture.with { $0.variables = [variable("two")] }
        let diff = RevisionDiff(from: fixture.revision, to: next.revision)
        #expect(diff.changes.map(\.path) == ["url"])
        #expect(diff.changes.map(\.from) == ["(sensitive)"])
        #expect(diff.changes.map(\.to) == ["(sensitive)"])
        #expect(diff.variables.map(\.to) == ["(sensitive)"])
    }

    @Test("A changed variable is reported with both values")
    func diffsVariables() {
        var fixture = fixture
        fixture.variables = [
            RevisionVariable(profile: "p", name: "a", value: 1), RevisionVariable(profile: "p", name: "b", value: 1),
        ]
        let next = fixture.with { $0.variables = [RevisionVariable(profile: "p", name: "a", value: 2)] }
        let changes = RevisionDiff(from: fixture.revision, to: next.revision).variables
        #expect(changes.map(\.name) == ["a", "b"])
        #expect(changes.map(\.from) == [1, 1])
        #expect(changes.map(\.to) == [2, nil])
    }
}
