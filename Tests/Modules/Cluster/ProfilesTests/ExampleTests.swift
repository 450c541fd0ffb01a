import CorbelAPI
import Foundation
import Profiles
import Revisions
import TestSupport
import Testing
import YAML

/// Checks the examples as far as possible without their charts and manifests. `make stack` checks the rest.
@Suite("Examples")
struct ExampleTests {
    private static let digest = "sha256:" + String(repeating: "2", count: 64)

    private let profiles: [ClusterProfile]
    private let input: ResolutionInput

    init() throws {
        let root = packageDirectory + "/examples/"
        func objects(in directory: String) throws -> [Unstructured] {
            try FileManager.default.contentsOfDirectory(atPath: root + directory).sorted().flatMap { name in
                let text = try String(contentsOfFile: "\(root)\(directory)/\(name)", encoding: .utf8)
                return try text.split(separator: "\n---\n").map { Unstructured(json: try JSONValue(yaml: "\($0)\n")) }
            }
        }
        let kubernetes = try String(contentsOfFile: packageDirectory + "/Tests/Support/edge-k8s.yaml", encoding: .utf8)
        let sources = try objects(in: "packs") + [Unstructured(json: try JSONValue(yaml: kubernetes))]
        let script = try ["push-manifests", "push-packs"].map { try String(contentsOfFile: root + $0, encoding: .utf8) }
            .joined()
        profiles = try objects(in: "profiles").map { ClusterProfile($0) }
        let external = profiles.flatMap(\.layers).compactMap(\.pack).filter { reference in
            guard let registry = reference.registry else {
                return script.contains("\npush \(reference.name) \(reference.version) ")
                    || script.contains("/\(reference.name)-\(reference.version).tgz\n")
            }
            return sources.contains { $0.name == registry && PackRegistry($0).repositories.contains(reference.name) }
        }
        let site = try JSONValue(yaml: try String(contentsOfFile: root + "site.yaml", encoding: .utf8))
        var cluster = EdgeCluster(json: site)
        cluster.namespace = "default"
        let packs = sources.filter { $0.hasKind(Pack.groupKind) }.map { Pack($0) }
        input = ResolutionInput(cluster: cluster, profiles: profiles, packs: packs + external.map(Self.samplePack))
    }

    /// Returns a pack in place of one that is imported or pushed.
    private static func samplePack(for reference: PackReference) -> Pack {
        var pack = Pack(name: Pack.objectName(reference.name, reference.version))
        pack.spec = reference.json
        pack.layer = reference.name == "portworx" ? .csi : .addon
        if reference.registry != nil || pack.layer == .csi {
            let archive = BlobReference(digest: digest, size: 1)
            pack.spec["charts"] = [["name": .string(reference.name), "archive": archive.json, "valueKeys": ["."]]]
        }
        return pack
    }

    /// Resolves with charts that consist of a ConfigMap with their values.
    private func resolve(_ input: ResolutionInput) throws -> ResolvedRevision {
        switch ProfileResolver().resolve(input) {
        case .resolved(let resolved): return resolved
        case .invalid(let problems): throw try #require(problems.first)
        case .pending(let requests):
            var input = input
            for request in requests {
                input.results[request] = .text(Self.digest)
                guard case .chart(let chart) = request else { continue }
                let object: JSONValue = [
                    "apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": .string(chart.releaseName)],
                    "data": ["values": .string(chart.values.encodedText)],
                ]
                input.results[request] = .objects([Unstructured(json: object)])
            }
            return try resolve(input)
        }
    }

    private func revision(_ input: ResolutionInput, sequence: Int = 1) throws -> ClusterRevision {
        ClusterRevision(resolved: try resolve(input), namespace: "default", epoch: 1, sequence: sequence)
    }

    @Test("The site resolves to its stack, with numbers as numbers and no macro left")
    func resolvesStack() throws {
        let revision = try revision(input)
        #expect(
            revision.layers.map { "\($0.pack ?? $0.name) \($0.packVersion ?? "built in")" } == [
                "edge-native-byoi 2.1.0", "edge-k8s 1.33.6", "cilium 1.18.4", "portworx 8.0.0", "metallb 0.15.2",
                "ingress-nginx 4.14.1", "kube-prometheus-stack 80.4.2", "kubevirt 1.6.3", "multus 4.2.3", "cdi 1.64.0",
                "virt-v2v built in", "metrics-server built in",
            ])
        #expect(revision.osImage == "corbel/system:1.0.0@\(Self.digest)")
        #expect(revision.kubernetesImage == "corbel/edge-k8s:1.33.6@\(Self.digest)")
        let ingress = try #require(revision.layers.first { $0.name == "ingress-nginx" })
        #expect(ingress.values[path: ["charts", "ingress-nginx", "controller", "replicaCount"]] == 2)
        #expect(!revision.layers.flatMap(\.manifests).contains { $0.json.encodedText.contains("{{") })
        #expect(revision.layers.flatMap(\.readyToProceed).map(\.name) == ["virtual-machines-move"])
    }

    @Test("Each base profile resolves with all add-ons, without a warning")
    func resolvesEveryProfile() throws {
        let addOns = profiles.filter { $0.type == .addOn }
        for base in profiles where base.type != .addOn {
            var input = input
            input.cluster.spec["profiles"] = .array(
                ([base] + addOns).map { ["name": .string($0.profileName), "version": .string($0.version)] })
            #expect(try resolve(input).warnings.map(\.message) == [], "\(base.name)")
        }
    }

    struct Update: Sendable, CustomTestStringConvertible {
        var name: String
        var layer: Int
        var from: String
        var to: String
        var impact: Impact
        var testDescription: String { name }
    }

    @Test(
        "Each kind of update has the impact that its comment promises",
        arguments: [
            Update(name: "a value of a chart", layer: 2, from: "false", to: "true", impact: .workloadRollout),
            Update(name: "a value of storage", layer: 3, from: "true", to: "false", impact: .workloadRollout),
            Update(name: "cluster.*", layer: 1, from: "{{ .corbel.var.maxPods }}", to: "200", impact: .serviceRestart),
            Update(
                name: "stages.reconcile.*", layer: 0, from: "name: time servers", to: "name: clocks",
                impact: .configReload),
            Update(name: "stages.initramfs.*", layer: 0, from: "panic: 10", to: "panic: 20", impact: .reboot),
            Update(name: "pack.*", layer: 0, from: "stages:", to: "pack: {drainPods: 'false'}\nstages:", impact: .noOp),
            Update(
                name: "another name for the image", layer: 0, from: "stages:",
                to: "options: {system: {uri: 'corbel/system:1.0.1'}}\nstages:", impact: .noOp),
            Update(
                name: "another image", layer: 0, from: "stages:",
                to: "options: {system: {uri: 'corbel/system:2\(StackFixture.pin)'}}\nstages:", impact: .repave),
            Update(name: "a comment", layer: 0, from: "# Runs at", to: "# Goes at", impact: .noOp),
        ])
    func updatesHaveDocumentedImpact(update: Update) throws {
        var changed = input
        let index = try #require(changed.profiles.firstIndex { $0.profileName == "infrastructure" })
        var layers = changed.profiles[index].json["spec", "layers"]?.arrayValue ?? []
        let values = layers[update.layer]["values"]?.stringValue ?? ""
        layers[update.layer]["values"] = .string(values.replacing(update.from, with: update.to))
        changed.profiles[index].json["spec", "layers"] = .array(layers)
        let plan = UpdatePlan(from: try revision(input), to: try revision(changed, sequence: 2), hosts: [], pools: [])
        #expect(plan.hasChanges)
        #expect(plan.impact == update.impact)
    }
}
