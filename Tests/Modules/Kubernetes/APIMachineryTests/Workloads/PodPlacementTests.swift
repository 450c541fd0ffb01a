import APIMachinery
import CorbelAPI
import Testing

@Suite("Pod placement")
struct PodPlacementTests {
    private static func node(_ labels: [String: String] = [:]) -> Node {
        var node = Node(name: "n1")
        node.labels = labels
        node.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: Timestamp(seconds: 0))
        return node
    }

    private static func pod(_ name: String, _ spec: JSONValue) -> Pod {
        var pod = Pod(namespace: "default", name: name)
        pod.labels = ["app": "web"]
        pod.spec = spec
        return pod
    }

    private static func affinity(_ operation: String, _ values: [String]) -> JSONValue {
        let expression: JSONValue = ["key": "disk", "operator": .string(operation), "values": JSONValue(values)]
        let terms: JSONValue = [["matchExpressions": [expression]]]
        return [
            "affinity": [
                "nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": ["nodeSelectorTerms": terms]]
            ]
        ]
    }

    @Test(
        "A node must have room for the requests of containers, sidecars and init containers",
        arguments: [
            (["containers": [["resources": ["requests": ["cpu": "0.7", "memory": "1Gi"]]]]], nil),
            (["containers": [["resources": ["requests": ["cpu": "701m"]]]]], "cpu"),
            (["containers": [["resources": ["limits": ["memory": "1.1e9"]]]]], "memory"),
            (["containers": [["resources": ["limits": ["cpu": 2], "requests": ["cpu": "1m"]]]]], nil),
            (["containers": [["resources": ["limits": ["example.com/gpu": 1]]]]], "example.com/gpu"),
            (["initContainers": [halfCore], "containers": [halfCore]], nil),
            (["initContainers": [sidecar], "containers": [halfCore]], "cpu"),
            (["overhead": ["cpu": "250m"], "containers": [halfCore]], "cpu"),
        ] as [(JSONValue, String?)])
    func requiresRoom(spec: JSONValue, lacking: String?) {
        var node = Self.node()
        node.json["status", "allocatable"] = ["cpu": "1", "memory": "1048576Ki", "pods": "2"]
        let other = Self.pod("b", ["containers": [["resources": ["requests": ["cpu": "300m"]]]]])
        for spec in [spec, Self.pod("a", spec).schedulingSpec] {
            let reason = PodPlacement(of: Self.pod("a", spec)).unschedulableReason(on: node, beside: [other])
            #expect(reason == lacking.map { "Insufficient \($0)" })
        }
    }

    private static let halfCore: JSONValue = ["resources": ["requests": ["cpu": "500m"]]]
    private static let sidecar: JSONValue = ["restartPolicy": "Always", "resources": ["requests": ["cpu": "500m"]]]

    @Test(
        "A node must satisfy the selector and the required affinity, except for unknown labels",
        arguments: [
            (["nodeSelector": ["disk": "ssd"]], ["disk": "ssd"], nil, true),
            (["nodeSelector": ["disk": "ssd"]], [:], nil, false),
            (["nodeSelector": ["disk": "ssd"]], [:], [], true),
            (["nodeSelector": ["disk": "ssd"]], [:], ["disk"], false),
            (affinity("In", ["ssd", "nvme"]), ["disk": "nvme"], nil, true),
            (affinity("In", ["ssd", "nvme"]), ["disk": "tape"], nil, false),
            (affinity("NotIn", ["tape"]), ["disk": "tape"], nil, false),
            (affinity("Exists", []), [:], nil, false),
            (affinity("Exists", []), [:], ["color"], true),
        ] as [(JSONValue, [String: String], Set<String>?, Bool)])
    func requiresSelectorAndAffinity(
        spec: JSONValue, labels: [String: String], known: Set<String>?, isSchedulable: Bool
    ) {
        let placement = PodPlacement(of: Self.pod("a", spec), knownLabels: known)
        #expect((placement.unschedulableReason(on: Self.node(labels)) == nil) == isSchedulable)
        #expect(placement.requiredLabels == ["disk"])
    }

    private static let port: JSONValue = ["containers": [["ports": [["containerPort": 80, "hostPort": 8080]]]]]
    private static let antiAffinity: JSONValue = [
        "affinity": [
            "podAntiAffinity": [
                "requiredDuringSchedulingIgnoredDuringExecution": [
                    ["topologyKey": "kubernetes.io/hostname", "labelSelector": ["matchLabels": ["app": "web"]]]
                ]
            ]
        ]
    ]

    @Test("Pods cannot share a host port, nor a host if one has anti-affinity to the other")
    func respectsHostPortsAndAntiAffinity() {
        for spec in [Self.port, Self.antiAffinity] {
            let placement = PodPlacement(of: Self.pod("a", spec))
            #expect(placement.unschedulableReason(on: Self.node()) == nil)
            #expect(placement.unschedulableReason(on: Self.node(), beside: [Self.pod("b", spec)]) != nil)
        }
        let other = Self.pod("b", ["containers": [["ports": [["containerPort": 8080]]]]])
        #expect(PodPlacement(of: Self.pod("a", Self.port)).unschedulableReason(on: Self.node(), beside: [other]) == nil)
        let host = Self.pod("b", ["hostNetwork": true, "containers": [["ports": [["containerPort": 8080]]]]])
        #expect(PodPlacement(of: Self.pod("a", Self.port)).unschedulableReason(on: Self.node(), beside: [host]) != nil)
    }
}
