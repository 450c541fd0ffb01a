import CorbelAPI
import WebUI

/// Objects with the status that reconcilers would give them.
enum Samples {
    static func cluster(_ name: String, _ status: JSONValue = [:]) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: "default", name: name)
        cluster.spec = [
            "profiles": [["name": "infra", "version": "1.0.0"]],
            "pools": [["name": "cp", "role": "control-plane", "hosts": [.string("\(name)-a")]]],
        ]
        cluster.json["status"] = [
            "phase": "Running", "observedGeneration": 1, "hosts": 1, "readyHosts": 1, "health": ["level": "Green"],
            "currentRevision": "r1", "latestRevision": "r1",
        ]
        for field in status.objectValue ?? [:] { cluster.json["status", field.key] = field.value }
        return cluster
    }

    static func host(_ name: String, of cluster: String? = nil, isApproved: Bool = true) -> EdgeHost {
        var host = EdgeHost(namespace: "default", name: name)
        host.isApproved = isApproved
        host.consumerCluster = cluster
        host.json["status"] = [
            "address": "10.0.0.1", "os": ["slot": "A", "version": "2.0.0"],
            "publicKeyDigest": .string(String(repeating: "ab", count: 32)),
            "conditions": [
                [
                    "type": "Reachable", "status": "True", "reason": "HeartbeatReceived", "message": "",
                    "lastTransitionTime": "2026-01-01T00:00:00Z",
                ]
            ],
        ]
        return host
    }

    /// An update that waits for approval, with a forecast of two hosts.
    static func update(of cluster: String = "site", downtime: String? = nil) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "default", name: "\(cluster)-1-2-abc")
        update.clusterName = cluster
        update.labels = [WellKnown.clusterName: cluster]
        update.fromRevision = "\(cluster)-1-1-abc"
        update.toRevision = "\(cluster)-1-2-abc"
        update.plan.json = [
            "impact": "Repave",
            "hosts": [
                ["name": "a", "pool": "cp", "role": "control-plane", "impact": "Repave"],
                ["name": "b", "pool": "cp", "role": "control-plane", "impact": "Repave"],
            ],
            "layers": [
                [
                    "layer": "os", "impact": "Repave", "from": "2.0.0", "to": "2.1.0",
                    "changes": [
                        [
                            "path": "options.system.uri", "from": "edge:2.0.0", "to": "edge:2.1.0", "impact": "Repave",
                            "rule": ["id": "system-uri", "text": "another image is written to the other slot"],
                        ]
                    ],
                ]
            ],
        ]
        update.plan.json["downtime"] = downtime.map { .string($0) }
        update.json["spec", "forecast"] = [
            "toRevision": .string(update.toRevision), "safe": true, "ending": "Completes",
            "totalSeconds": span(300), "durations": "Defaults",
            "hosts": [
                ["name": "a", "startSeconds": span(10), "endSeconds": span(140), "downSeconds": span(60)],
                ["name": "b", "startSeconds": span(150), "endSeconds": span(290), "downSeconds": span(60)],
            ],
            "faultScenarios": [
                [
                    "text": "a does not come back", "ending": "HaltsSafely", "apiAvailable": true,
                    "unblockedBy": "a is back",
                ]
            ],
        ]
        return update
    }

    private static func span(_ seconds: Int) -> JSONValue {
        ["typical": JSONValue(seconds), "atLeast": JSONValue(seconds - 5), "atMost": JSONValue(seconds + 5)]
    }
}
