import CorbelAPI

/// Objects with the status that reconcilers would give them.
enum Samples {
    /// Returns a healthy cluster of one host, with changes to its status.
    static func cluster(_ status: JSONValue = [:], generation: Int = 2) -> EdgeCluster {
        var cluster = EdgeCluster(namespace: "default", name: "site")
        cluster.generation = generation
        cluster.spec = ["pools": [["name": "cp", "role": "control-plane", "hosts": ["a"]]]]
        cluster.json["status"] = [
            "phase": "Running", "observedGeneration": 2, "hosts": 1, "readyHosts": 1, "health": ["level": "Green"],
            "currentRevision": "r1", "latestRevision": "r1",
        ]
        for field in status.objectValue ?? [:] { cluster.json["status", field.key] = field.value }
        return cluster
    }

    static func update(plan: JSONValue = ["impact": "Reboot"]) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "default", name: "site-1-2-0123456789")
        update.clusterName = "site"
        update.fromRevision = "site-1-1-aaaaaaaaaa"
        update.toRevision = "site-1-2-0123456789"
        update.plan.json = plan
        return update
    }

    static func update(_ status: JSONValue, spec: JSONValue = [:]) -> ClusterUpdate {
        var update = Samples.update()
        for field in spec.objectValue ?? [:] { update.json["spec", field.key] = field.value }
        update.json["status"] = status
        return update
    }

    /// The approval of the sample update's revision.
    static let approval: JSONValue = ["approval": ["approved": true, "revision": "site-1-2-0123456789"]]
}
