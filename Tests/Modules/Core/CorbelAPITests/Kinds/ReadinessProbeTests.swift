import CorbelAPI
import Testing

@Suite("ReadinessProbe")
struct ReadinessProbeTests {
    private static let object = Unstructured(json: [
        "status": [
            "replicas": 3, "pools": [["state": "synced"]], "none": .null,
            "conditions": [["type": "Ready", "status": "False"]],
        ]
    ])

    @Test(
        "Probes, and whether an object satisfies them",
        arguments: [
            ([:], true), (["condition": ["type": "Ready"]], false),
            (["condition": ["type": "Ready", "status": "False"]], true),
            (["condition": ["type": "Other", "status": "False"]], false), (["path": "status.replicas"], true),
            (["path": "status.replicas", "equals": 3], true), (["path": "status.replicas", "equals": 2], false),
            (["path": "status.pools.0.state", "equals": "synced"], true), (["path": "status.pools.1.state"], false),
            (["path": "status.pools.-1.state"], false), (["path": "status.pools.x"], false),
            (["path": "status.none"], false),
            (["path": "status.none", "equals": .null], true), (["path": "status.replicas.x"], false),
            (["path": "status.absent"], false), (["path": "status.absent", "notIn": ["synced"]], true),
            (["path": "status.pools.0.state", "notIn": ["lost", "synced"]], false),
            (["path": "status.replicas", "condition": ["type": "Ready"]], false),
            (["path": "status.none", "condition": ["type": "Ready", "status": "False"]], false),
        ] as [(JSONValue, Bool)])
    func evaluatesProbe(json: JSONValue, expected: Bool) {
        #expect(ReadinessProbe(json: json).isSatisfied(by: Self.object) == expected)
    }

    @Test("A site's API server keeps the null that a probe expects")
    func keepsNull() {
        let layer = ClusterRevision.definition.schema.properties["spec"]?.properties["layers"]?.items?.schema
        let probe = layer?.properties["readyToProceed"]?.items?.schema
        #expect(probe?.properties["equals"]?.isNullable == true)
    }

    @Test("A missing object never satisfies a probe")
    func missingObjectFailsProbe() { #expect(!ReadinessProbe(json: [:]).isSatisfied(by: nil)) }

    @Test(
        "Probes in words",
        arguments: [
            ([:], "Node a exists"), (["condition": ["type": "Ready"]], "Node a is Ready"),
            (["condition": ["type": "Ready", "status": "False"]], "Node a has the condition Ready False"),
            (["path": "status.x", "equals": 3], "Node a has 3 at status.x"),
            (["path": "status.x"], "Node a has status.x"),
        ] as [(JSONValue, String)])
    func describesProbe(json: JSONValue, expected: String) {
        var json = json
        json["object"] = ["apiVersion": "v1", "kind": "Node", "name": "a"]
        #expect(ReadinessProbe(json: json).expectation == expected)
    }

    @Test("A probe names its object")
    func identifiesProbedObject() {
        let probe = ReadinessProbe(json: [
            "object": ["apiVersion": "apps/v1", "kind": "Deployment", "namespace": "n", "name": "a"]
        ])
        #expect(probe.key == ObjectKey(GroupKind("apps", "Deployment"), namespace: "n", name: "a"))
    }
}
