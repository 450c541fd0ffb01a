import CorbelAPI
import Reports
import Revisions
import Testing

/// What a plan shows of the objects that change.
@Suite struct ObjectDiffTests {
    private func workload(_ pod: JSONValue) -> Unstructured {
        Unstructured(json: [
            "apiVersion": "apps/v1", "kind": "Deployment", "metadata": ["name": "till", "namespace": "shop"],
            "spec": ["template": ["spec": pod]],
        ])
    }

    private func secret(_ key: String) -> Unstructured {
        var secret = RevisionFixture.object("Secret", "login", in: "shop")
        secret.json["data", "password"] = .string(SecretPlaceholder.text(for: key))
        return secret
    }

    private func plan(from old: [String: [Unstructured]], to new: [String: [Unstructured]]) -> UpdatePlan {
        var fixture = RevisionFixture()
        for (layer, objects) in old { fixture[layer].manifests = objects }
        let target = fixture.with { for (layer, objects) in new { $0[layer].manifests = objects } }
        return UpdatePlan(from: fixture.revision, to: target.revision, hosts: [], pools: [])
    }

    @Test("A new object is shown in full, and its image, its privileges and a deleted Secret are pointed out")
    func highlights() {
        let container: JSONValue = ["name": "main", "image": "till:2", "securityContext": ["privileged": true]]
        let plan = plan(
            from: ["metallb": [RevisionFixture.object("Secret", "sales", in: "shop")]],
            to: ["metallb": [workload(["hostNetwork": true, "containers": [container]])]])
        #expect(plan.text.contains("image: till:2") && plan.text.contains("- kind: Secret"))
        #expect(
            plan.record.highlights.map { $0.split(separator: " ").dropFirst(2).prefix(5).joined(separator: " ") } == [
                "runs the new image till:2", "runs the container main privileged", "uses the host's network",
                "is deleted, with its passwords",
            ])
    }

    @Test("A plan deletes no volume, and nothing that the layer has not created")
    func tellsOrigins() {
        var fixture = RevisionFixture()
        fixture["metallb"].manifests =
            ["amended", "coredns", "old", "own"].map { RevisionFixture.object("ConfigMap", $0, in: "kube-system") }
            + [RevisionFixture.object("PersistentVolumeClaim", "sales", in: "shop")]
        var status = LayerStatus()
        status.amended = ["ConfigMap kube-system/amended"]
        status.unknownOrigin = ["ConfigMap kube-system/old"]
        let target = fixture.with { $0["metallb"].manifests = [] }.revision
        let plan = UpdatePlan(from: UpdateOrigins(fixture.revision), to: target, hosts: [], pools: [], layers: [status])
        let rules = ["object-amended", "object-amended", "origin-unknown", "object-deleted", "volume-kept"]
        #expect(plan.diff.changes.map(\.ruleID) == rules)
        status.name = "metallb"
        let known = UpdatePlan(from: .init(fixture.revision), to: target, hosts: [], pools: [], layers: [status])
        #expect(known.diff.changes[1].ruleID == "add-on-deleted", "the site knows that the layer has created it")
    }

    @Test("A new cluster has highlights too, and a hook that stays the same has none")
    func highlightsOnlyNews() {
        var hook = workload(["hostPID": true, "containers": [["name": "main", "image": "migrate:1"]]])
        let created = RevisionFixture().with { $0["metallb"].manifests = [hook] }.revision
        let first = UpdatePlan(from: nil, to: created, hosts: [], pools: [])
        #expect(first.highlights == ["Deployment.apps shop/till uses the host's processes"])
        hook.annotations["helm.sh/hook"] = "pre-upgrade"
        let next = plan(from: ["csi": [hook]], to: ["csi": [hook, RevisionFixture.object("Service", "s")]])
        #expect(next.highlights.isEmpty && next.text.contains("till: unchanged -> runs"))
    }

    @Test("A changed Secret is masked, and names the workloads of other layers that restart")
    func masksAndRestarts() {
        let reader = workload(["containers": [["name": "main", "envFrom": [["secretRef": ["name": "login"]]]]]])
        let plan = plan(from: ["csi": [secret("value-a")], "metallb": [reader]], to: ["csi": [secret("value-b")]])
        #expect(plan.text.contains("+   password: (sensitive, changed)") && !plan.text.contains("value-"))
        #expect(plan.record.restarts == ["Deployment.apps shop/till: it reads Secret shop/login"])
    }

    @Test("Long parts are folded, unless the whole plan is requested")
    func folds() {
        let variables = (0..<20_000).map { number -> JSONValue in ["name": .string("V\(number)")] }
        var plan = plan(from: [:], to: ["metallb": [workload(["containers": [["env": .array(variables)]]])]])
        #expect(plan.record.json.encoded.count < 300_000 && plan.text.contains("more lines"))
        plan.isFolded = false
        #expect(plan.text.contains("V19999") && plan.record.json.encodedText.contains("V19999"))
    }
}
