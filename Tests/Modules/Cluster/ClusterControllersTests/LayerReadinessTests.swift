import ControlLoop
import CorbelAPI
import Testing

@testable import ClusterControllers

/// When an object of a layer counts as ready. The expected results match `kubectl rollout status`, except for pods
/// without an available host.
@Suite struct LayerReadinessTests {
    private func blocker(
        _ kind: String, _ spec: JSONValue, _ status: JSONValue, in snapshot: Snapshot = Snapshot()
    ) -> String? {
        let object = Unstructured(json: [
            "apiVersion": "apps/v1", "kind": .string(kind),
            "metadata": ["namespace": "web", "name": "web", "uid": "u", "generation": 2], "spec": spec,
            "status": status,
        ])
        return LayerReadiness.blocker(of: object, in: snapshot)
    }

    @Test(
        "A claim holds up an update until its volume has the requested size",
        arguments: [
            ("1Gi", [], true), ("1Gi", ["Resizing"], true), ("1Gi", ["FileSystemResizePending"], false),
            ("1Gi", ["FileSystemResizePending", "NodeResizeError"], true), ("2048Mi", [], false), (nil, [], false),
        ] as [(String?, [String], Bool)])
    func claims(capacity: String?, conditions: [String], holdsUp: Bool) {
        var claim = Unstructured(json: ["apiVersion": "v1", "kind": "PersistentVolumeClaim"])
        claim.spec = ["resources": ["requests": ["storage": "2Gi"]]]
        claim.status = ["conditions": .array(conditions.map { ["type": .string($0), "status": "True"] })]
        claim.status["capacity"] = capacity.map { ["storage": .string($0)] }
        #expect((LayerReadiness.complaint(of: claim) != nil) == holdsUp)
    }

    @Test("A StatefulSet is recreated before a volume has grown only if its claim is exempt", arguments: [true, false])
    func resizesWithoutExemptClaim(isExempt: Bool) throws {
        func statefulSet(_ size: JSONValue) -> Unstructured {
            let template: JSONValue = [
                "metadata": ["name": "data"], "spec": ["resources": ["requests": ["storage": size]]],
            ]
            return Unstructured(json: [
                "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": ["namespace": "web", "name": "db"],
                "spec": ["selector": [:], "template": [:], "volumeClaimTemplates": [template]],
            ])
        }
        var claim = Unstructured(json: [
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": ["namespace": "web", "name": "data-db-0"],
            "spec": ["resources": ["requests": ["storage": "2Gi"]]], "status": ["capacity": ["storage": "1Gi"]],
        ])
        if isExempt { claim.annotations = ["corbel.dev/skip-readiness": "true"] }
        let snapshot = Snapshot([claim])
        let resize = try #require(VolumeResize(of: statefulSet("1Gi"), to: statefulSet("2Gi"), in: snapshot))
        #expect(resize.hasExpandedClaims == isExempt)
    }

    /// The desired, existing, updated and available pods; the `Available` condition; and the expected blocker.
    private static let deployments: [(Int, Int, Int, Int, Bool, String?)] = [
        (1, 1, 1, 1, true, nil),
        (1, 2, 1, 1, true, "1 of its pods are old replicas"),
        (3, 3, 2, 3, true, "2 of 3 pods run the new version"),
        (3, 3, 3, 2, true, nil),
        (3, 3, 3, 2, false, "2 of 3 pods are available"),
        (1, 1, 1, 0, true, "0 of 1 pods are available"),
        (0, 0, 0, 0, true, nil),
    ]

    @Test(
        "A Deployment is ready when enough of its new pods are available and no old pod is left",
        arguments: deployments)
    func checksDeployment(desired: Int, existing: Int, updated: Int, available: Int, isEnough: Bool, expected: String?)
    {
        let status: JSONValue = [
            "observedGeneration": 2, "replicas": JSONValue(existing), "updatedReplicas": JSONValue(updated),
            "availableReplicas": JSONValue(available),
            "conditions": [["type": "Available", "status": .string(isEnough ? "True" : "False")]],
        ]
        #expect(blocker("Deployment", ["replicas": JSONValue(desired)], status) == expected)
    }

    @Test("The status of an older generation does not count")
    func ignoresStaleStatus() {
        let status: JSONValue = ["observedGeneration": 1, "updatedReplicas": 1, "availableReplicas": 1]
        #expect(blocker("Deployment", ["replicas": 1], status) == "waiting for the spec update to be observed")
    }

    @Test(
        "A StatefulSet needs new pods only where its strategy replaces them",
        arguments: [
            (["type": "RollingUpdate"], 1, "1 of 3 pods run the new version"), (["type": "OnDelete"], 0, nil),
            (["type": "RollingUpdate", "rollingUpdate": ["partition": 2]], 1, nil),
            (["type": "RollingUpdate", "rollingUpdate": ["partition": 1]], 1, "1 of 2 pods run the new version"),
        ] as [(JSONValue, Int, String?)])
    func checksStatefulSet(strategy: JSONValue, updated: Int, expected: String?) {
        let status: JSONValue = ["observedGeneration": 2, "readyReplicas": 3, "updatedReplicas": JSONValue(updated)]
        #expect(blocker("StatefulSet", ["replicas": 3, "updateStrategy": strategy], status) == expected)
    }

    /// Returns the blocker of a DaemonSet on two hosts, of which only one is Ready. `updated` of its pods are of
    /// the new version.
    private func daemonSet(
        updated: Int, ready: Int, lostPodIsEnding: Bool = false, other: Condition.Status = .unknown
    ) -> String? {
        var objects: [Unstructured] = []
        for (name, status) in [("a", .isTrue), ("b", other)] as [(String, Condition.Status)] {
            var (node, pod) = (Node(name: name), Pod(namespace: "web", name: "web-\(name)"))
            node.set(Condition(.ready, status, reason: "Test"), now: Timestamp(seconds: 0))
            pod.set(Condition(.ready, .init(status == .isTrue), reason: "Test"), now: Timestamp(seconds: 0))
            pod.nodeName = name
            pod.json["metadata", "ownerReferences"] = [
                ["apiVersion": "apps/v1", "kind": "DaemonSet", "name": "web", "uid": "u", "controller": true]
            ]
            if name == "b", lostPodIsEnding { pod.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z" }
            objects += [Unstructured(node), Unstructured(pod)]
        }
        let status: JSONValue = [
            "observedGeneration": 2, "desiredNumberScheduled": 2, "updatedNumberScheduled": JSONValue(updated),
            "numberReady": JSONValue(ready),
        ]
        return blocker("DaemonSet", [:], status, in: Snapshot(objects))
    }

    @Test("An unreachable node does not block a DaemonSet, but an unready node or an old pod does")
    func daemonSetIgnoresUnreachableNode() {
        #expect(daemonSet(updated: 2, ready: 1) == nil)
        #expect(daemonSet(updated: 2, ready: 0) == "0 of 2 pods are ready")
        #expect(daemonSet(updated: 2, ready: 1, other: .isFalse) == "1 of 2 pods are ready")
        #expect(daemonSet(updated: 1, ready: 1, lostPodIsEnding: true) == nil)
        // The pod on the host that is off is the new one.
        #expect(daemonSet(updated: 1, ready: 1) == "1 of 2 pods run the new version")
    }
}
