import CorbelAPI
import Revisions
import Testing

@Suite("Impact of values")
struct ImpactTableTests {
    struct Row: Sendable, CustomTestStringConvertible {
        var layer: String
        var path: String
        var impact: Impact
        var rule: String
        var testDescription: String { "\(layer) layer, \(path): \(impact.rawValue)" }

        init(_ layer: String, _ path: String, _ impact: Impact, _ rule: String) {
            (self.layer, self.path, self.impact, self.rule) = (layer, path, impact, rule)
        }
    }

    private static let rows = [
        Row("os", "options.system.uri", .repave, "system-uri"),
        Row("os", "stages", .reboot, "os:stages.*"), Row("os", "stages.boot", .reboot, "os:stages.*"),
        Row("os", "stages.initramfs.x.y", .reboot, "os:stages.*"),
        Row("os", "stages.reconcile", .configReload, "os:stages.reconcile.*"),
        Row("os", "stages.reconcile.after", .configReload, "os:stages.reconcile.*"),
        Row("os", "stages.reconciles", .reboot, "os:stages.*"),
        Row("os", "stage.boot", .noOp, "unused"), Row("os", "pack.x", .noOp, "unused"),
        Row("os", "options.system.repo", .noOp, "unused"), Row("os", "cluster.config", .noOp, "unused"),
        Row("k8s", "cluster.config", .serviceRestart, "k8s:cluster.config.*"),
        Row("k8s", "cluster.fips", .serviceRestart, "k8s:cluster.*"),
        Row("k8s", "cluster.config.kubeletConfiguration", .serviceRestart, "k8s:cluster.config.*"),
        Row("k8s", "cluster.config.initConfiguration", .serviceRestart, "joining"),
        Row("k8s", "cluster.config.joinConfiguration.nodeRegistration", .serviceRestart, "joining"),
        Row("k8s", "cluster.config.kubeProxyConfiguration.mode", .serviceRestart, "k8s:cluster.config.*"),
        Row("k8s", "cluster.config.clusterConfiguration.apiServer.certSANs", .serviceRestart, "certificate-names"),
        Row("k8s", "clusters", .noOp, "unused"), Row("k8s", "clientConfig.x", .noOp, "unused"),
        Row("k8s", "options.system.uri", .noOp, "unused"),
        Row("cni", "any.value", .noOp, "pack-value"),
        Row("csi", "stages.boot", .noOp, "pack-value"),
        Row("metallb", "cluster.x", .noOp, "pack-value"),
    ]

    @Test("A changed value has the impact of its rule", arguments: rows)
    func valueHasImpact(row: Row) {
        let changes = RevisionFixture().changes { $0[row.layer].values = .tree(row.path, "new") }
        #expect(changes.map(\.path) == [row.path])
        #expect(changes.map(\.impact) == [row.impact])
        #expect(changes.map(\.ruleID) == [row.rule])
    }
}

@Suite("Impact of each type of update")
struct UpdateTypeTests {
    struct UpdateType: Sendable, CustomTestStringConvertible {
        var name: String
        var layer: String
        var isVersion: Bool
        var impact: Impact
        var rule: String
        var testDescription: String { "\(name), \(layer)" }
    }

    static let types =
        ["cni", "csi", "metallb"].flatMap { layer in
            [
                UpdateType(
                    name: "Pack value change", layer: layer, isVersion: false, impact: .noOp,
                    rule: "pack-value"),
                UpdateType(
                    name: "Pack version upgrade", layer: layer, isVersion: true, impact: .noOp,
                    rule: "pack-version"),
            ]
        } + [
            UpdateType(
                name: "K8s version upgrade", layer: "k8s", isVersion: true, impact: .rollingUpgrade, rule: "k8s-version"
            ),
            UpdateType(name: "OS upgrade", layer: "os", isVersion: true, impact: .repave, rule: "os-version"),
        ]

    @Test("Every update type has its impact, apart from that of the objects that change", arguments: types)
    func updateTypeHasImpact(of type: UpdateType) {
        let changes = RevisionFixture().changes {
            if type.isVersion { $0[type.layer].packVersion = "9.9.9" } else { $0[type.layer].values = ["replicas": 3] }
        }
        #expect(changes.map(\.impact) == [type.impact])
        #expect(changes.map(\.ruleID) == [type.rule])
    }

    @Test("Impacts are ordered from lowest to highest")
    func impactsAreOrdered() {
        #expect(
            Impact.allCases.sorted().map(\.rawValue) == [
                "NoOp", "ConfigReload", "WorkloadRollout", "AgentRestart", "ServiceRestart", "RollingUpgrade", "Reboot",
                "Repave",
            ])
        #expect(Impact.allCases.filter { !$0.touchesHosts } == [.noOp, .workloadRollout])
    }
}

@Suite("The transitive rule: inputs of options.system.uri")
struct SystemURITests {
    struct Case: Sendable, CustomTestStringConvertible {
        var name: String
        var inputs: [String]
        var layer: String
        var path: String
        var rule: String
        var testDescription: String { name }
    }

    private static let registry = "pack.edge-native-byoi.options.system.registry"

    static let cases = [
        Case(name: "the reference itself", inputs: [], layer: "os", path: "options.system.uri", rule: "system-uri"),
        Case(
            name: "a value that it interpolates", inputs: [registry], layer: "os", path: "options.system.registry",
            rule: "system-uri"),
        Case(
            name: "a value of another pack", inputs: ["pack.edge-k8s.pack.tag"], layer: "k8s", path: "pack.tag",
            rule: "system-uri"),
        Case(
            name: "a value of an add-on", inputs: ["pack.metallb.tag"], layer: "metallb", path: "tag",
            rule: "system-uri"),
        Case(
            name: "a value below one that it interpolates", inputs: ["pack.edge-k8s.pack"], layer: "k8s",
            path: "pack.a.b", rule: "system-uri"),
        Case(
            name: "a value above one that it interpolates", inputs: ["pack.edge-k8s.pack.a.b"], layer: "k8s",
            path: "pack.a", rule: "system-uri"),
        Case(
            name: "a sibling", inputs: [registry], layer: "os", path: "options.system.repo",
            rule: "unused"),
        Case(
            name: "a longer name", inputs: [registry], layer: "os", path: "options.system.registryMirror",
            rule: "unused"),
        Case(
            name: "the same path of another pack", inputs: ["pack.edge-k8s.tag"], layer: "metallb", path: "tag",
            rule: "pack-value"),
        Case(name: "a variable of that name", inputs: ["var.tag"], layer: "metallb", path: "tag", rule: "pack-value"),
    ]

    @Test("Only a change of an input causes a repave", arguments: cases)
    func onlyInputsRepave(input: Case) {
        var fixture = RevisionFixture()
        fixture.imageInputs = input.inputs
        let changes = fixture.changes { $0[input.layer].values = .tree(input.path, "new") }
        #expect(changes.map(\.ruleID) == [input.rule])
        #expect(changes.allSatisfy { ($0.impact == .repave) == (input.rule == "system-uri") })
    }

    @Test("Inputs of the reference both before and after the change count")
    func inputsOfBothRevisionsCount() {
        for inputs in [(["pack.metallb.tag"], []), ([], ["pack.metallb.tag"])] {
            var fixture = RevisionFixture()
            fixture.imageInputs = inputs.0
            let changes = fixture.changes {
                $0.imageInputs = inputs.1
                $0["metallb"].values = ["tag": 2]
            }
            #expect(changes.map(\.ruleID) == ["system-uri"])
        }
    }

    @Test("Another name or version for the same image has no impact", arguments: [("1", Impact.noOp), ("2", .repave)])
    func sameImageHasNoImpact(digit: String, impact: Impact) {
        func image(_ name: String, _ digit: String) -> String {
            "\(name)@sha256:\(String(repeating: digit, count: 64))"
        }
        var fixture = RevisionFixture()
        fixture.image = image("r/ubuntu:1", "1")
        let changes = fixture.changes {
            $0.image = image("mirror/ubuntu:2", digit)
            $0["os"].packVersion = "2.1.1"
            $0["os"].values = ["options": ["system": ["registry": "mirror", "uri": .string($0.image)]]]
        }
        #expect(changes.map(\.impact) == [impact, impact, impact])
    }

    @Test("A change of the Kubernetes version causes a repave if the reference contains it")
    func kubernetesVersionAsInputRepaves() {
        var fixture = RevisionFixture()
        fixture.imageInputs = ["system.kubernetes.version"]
        let changes = fixture.changes { $0["k8s"].packVersion = "1.34.0" }
        #expect(changes.map(\.ruleID) == ["system-uri"])
    }
}
