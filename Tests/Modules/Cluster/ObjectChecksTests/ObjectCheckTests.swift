import APIMachinery
import CorbelAPI
import KubeClient
import ObjectChecks
import ResourceClient
import Revisions
import TestKubernetes
import TestSupport
import Testing
import YAML

@Suite("Checks of a revision's objects", .timeLimit(.minutes(3)))
struct ObjectCheckTests {
    private let bases: JSONValue
    private let definition: Unstructured

    init() throws {
        bases = try JSONValue(yaml: ObjectSamples.bases)
        definition = Unstructured(json: try JSONValue(yaml: ObjectSamples.definition))
    }

    private func object(_ base: String, _ patch: JSONValue = [:], in namespace: String = "default") -> Unstructured {
        var object = Unstructured(json: MergePatch.apply(patch, to: bases[base] ?? [:]))
        object.name = base
        object.namespace = base == "class" ? "" : namespace
        return object
    }

    private func revision(_ layers: [Unstructured]..., kubernetes: String = "1.34.3") -> ClusterRevision {
        var revision = ClusterRevision(namespace: "default", name: "shop")
        revision.kubernetesVersion = kubernetes
        revision.layers = layers.enumerated().map { index, objects in
            var layer = RevisionLayer(profile: "apps", name: "layer-\(index)", type: .addon)
            layer.manifests = objects
            return layer
        }
        return revision
    }

    /// Returns the severity and the reason of each finding.
    private func findings(
        from running: ClusterRevision? = nil, to target: ClusterRevision, _ verdicts: [DryRunVerdict] = []
    ) -> [String] {
        ObjectCheck(from: running, to: target).result(after: verdicts).findings.map {
            "\($0.severity.rawValue) \($0.reason?.rawValue ?? "")"
        }
    }

    @Test("The offline check refuses the objects that a real kube-apiserver refuses, and no others")
    func agreesWithAPIServer() async throws {
        let plane = try await TestControlPlane.shared
        let server = KubeClient(
            server: plane.kubeconfig.server, httpClient: try plane.httpClient, registry: .site, discoversKinds: true)
        let namespace = try await server.create(Namespace(name: "object-checks"), by: "test").name
        _ = try await server.apply(definition, by: "test")
        let widget = object("widget", in: namespace)
        try await until { (try? await server.apply(widget, by: "test")) != nil }
        for (index, sample) in try #require(try JSONValue(yaml: ObjectSamples.cases).arrayValue).enumerated() {
            func patched(_ patch: JSONValue) -> Unstructured {
                var object = self.object(sample["base"]?.stringValue ?? "", patch, in: namespace)
                object.name = patch["metadata", "name"]?.stringValue ?? "object-check-\(index)"
                return object
            }
            var new = patched(sample["new"] ?? [:])
            if let container = sample["container"] { new.json["spec", "template", "spec", "containers"] = [container] }
            let existing = sample["old"].map { [patched($0)] } ?? []
            for old in existing { _ = try await server.apply(old, by: "test") }
            let common = [definition, Unstructured(Namespace(name: namespace))]
            let check = ObjectCheck(from: revision(common + existing), to: revision(common + [new]))
            let offline = check.result(after: []).findings
            let verdict = try await verdict(on: new, by: server)
            if let expected = sample["refused"]?.stringValue {
                #expect(verdict != .accepted && verdict != .unknown, "\(sample)")
                #expect(offline.map(\.severity) == [.blocks], "\(sample)")
                #expect(offline.first?.message.contains(expected) == true, "\(sample): \(offline)")
            } else {
                #expect(verdict == .accepted && offline.isEmpty, "\(sample): \(verdict), \(offline)")
            }
        }
    }

    private func verdict(on object: Unstructured, by server: KubeClient) async throws -> DryRunVerdict {
        var options = WriteOptions(fieldManager: "test")
        (options.force, options.isDryRun) = (true, true)
        do {
            _ = try await server.patch(object.key, .apply, object.json, subresource: nil, options)
            return .accepted
        } catch let error as StatusError {
            return DryRunVerdict(error)
        }
    }

    @Test(
        "An unchanged object is refused if the new version of Kubernetes no longer serves it",
        arguments: [("1.31.9", []), ("1.32.1", ["Blocks ObjectRefused"])] as [(String, [String])])
    func upgrade(version: String, expected: [String]) {
        let flows = object("config", ["apiVersion": "flowcontrol.apiserver.k8s.io/v1beta3", "kind": "FlowSchema"])
        let running = revision([flows], kubernetes: "1.31.4")
        #expect(findings(from: running, to: revision([flows], kubernetes: version)) == expected)
    }

    @Test("A newer Kubernetes may have fields and kinds that are not known, but its types are")
    func newerKubernetes() {
        let objects = [object("config", ["future": 1]), object("budget", ["kind": "Future"])]
        #expect(findings(to: revision(objects, kubernetes: "1.99.0")).isEmpty)
        let number = object("config", ["data": ["a": 1]])
        #expect(findings(to: revision([number], kubernetes: "1.99.0")) == ["Blocks ObjectRefused"])
    }

    @Test("A kind or a namespace has to come from the same layer or an earlier one, or to be in use already")
    func missingKindsAndNamespaces() {
        let (widget, config) = (object("widget"), object("config", in: "till"))
        let provided = [definition, Unstructured(Namespace(name: "till"))]
        #expect(findings(to: revision(provided, [widget, config])).isEmpty)
        #expect(findings(to: revision([widget, config], provided)) == ["Risks KindMissing", "Risks NamespaceMissing"])
        let changed = [object("widget", ["spec": ["size": 2]]), object("service", in: "till")]
        #expect(findings(from: revision([widget, config]), to: revision(changed)).isEmpty)
    }

    @Test("The scope of a definition cannot change, and it must keep serving the versions of its objects")
    func changedDefinition() {
        let running = revision([definition, object("widget")])
        let other: JSONValue = ["name": "v2", "served": true, "storage": true]
        for patch: JSONValue in [["scope": "Cluster"], ["versions": [other]]] {
            let changed = Unstructured(json: MergePatch.apply(["spec": patch], to: definition.json))
            #expect(findings(from: running, to: revision([changed, object("widget")])) == ["Blocks ObjectRefused"])
        }
    }

    @Test("Secrets, and objects whose definition or namespace arrives with them, are not sent to the site")
    func dryRunObjects() {
        let secret = JSONValue.string(SecretPlaceholder.text(for: "value-1"))
        let objects = [
            definition, object("widget", ["spec": ["colour": secret]]), Unstructured(Namespace(name: "till")),
            object("claim", in: "till"), object("secret"), object("config"), object("service"), object("budget"),
        ]
        let running = revision([object("config", ["data": ["a": secret]]), object("budget")])
        let check = ObjectCheck(from: running, to: revision(objects))
        #expect(check.dryRunObjects.map(\.kind) == ["CustomResourceDefinition", "Namespace", "Service"])
        let result = check.result(after: [.accepted, .unknown])
        #expect(result.findings.isEmpty)
        #expect(result.sentence == "objects checked: 1 by a dry run at the site, 6 offline")
    }

    @Test(
        "The verdict of the site replaces that of the offline check",
        arguments: [
            (.accepted, []), (.unknown, ["Risks KindMissing"]), (.notFound("no kind"), ["Blocks ObjectRefused"]),
            (.refused("is invalid"), ["Blocks ObjectRefused"]),
            (.refused("admission webhook \"a\" denied the request"), ["Risks ObjectRefused"]),
        ] as [(DryRunVerdict, [String])])
    func siteDecides(verdict: DryRunVerdict, expected: [String]) {
        let received = DryRunVerdict(json: verdict.json)
        #expect(findings(from: revision([]), to: revision([object("widget")]), [received]) == expected)
    }
}
