import CorbelAPI
import Revisions

/// Sample updates, and the objects that they refer to.
enum ForecastSample {
    static func revision(_ sequence: Int) -> ClusterRevision {
        let resolved = ResolvedRevision(spec: [
            "clusterName": "shop", "distribution": "kubeadm", "kubernetesVersion": .string("1.33.\(sequence)"),
            "os": [
                "pack": "edge-os", "version": "5.0.0",
                "image": .string("registry/os:5.0.0@sha256:" + String(repeating: "0", count: 64)),
            ], "layers": [],
        ])
        return ClusterRevision(resolved: resolved, namespace: "default", epoch: 1, sequence: sequence)
    }

    static let cluster = EdgeCluster.sample()

    static func update(_ name: String = "u", hosts: Int = 1) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "default", name: name)
        update.clusterName = "shop"
        (update.fromRevision, update.toRevision) = (revision(1).name, revision(2).name)
        let entries = (0..<hosts).map { number -> JSONValue in
            ["name": .string("m\(number)"), "pool": "masters", "role": "control-plane", "impact": "Reboot"]
        }
        update.plan.json = ["cluster": "shop", "toRevision": .string(update.toRevision), "hosts": .array(entries)]
        return update
    }

    static let forecast: JSONValue = ["toRevision": .string(revision(2).name), "safe": true, "ending": "Completes"]

    /// Whether the update has the sample forecast, apart from findings about its hosts.
    static func isForecast(_ update: ClusterUpdate) -> Bool { update.forecast?.json["ending"] == "Completes" }
}
