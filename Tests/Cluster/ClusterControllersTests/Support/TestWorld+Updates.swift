import ControlLoop
import CorbelAPI
import ClusterControllers

extension TestWorld {
    /// The phase of each host in the latest update.
    var hostPhases: [String: String] {
        let entries = update?.json["status", "hosts"]?.arrayValue ?? []
        return Dictionary(
            entries.map { ($0["name"]?.stringValue ?? "", $0["phase"]?.stringValue ?? "") }, uniquingKeysWith: { $1 })
    }

    /// The phases of all updates, as the hub has them.
    var updatePhases: [ClusterUpdate.Phase] { hub.snapshot.list(ClusterUpdate.self).map(\.phase) }

    /// Returns the messages of the latest update's waits with a reason.
    func messages(of reason: String) -> [String] {
        let waits = update?.json["status", "waits"]?.arrayValue ?? []
        return waits.filter { $0["reason"]?.stringValue == reason }.compactMap { $0["message"]?.stringValue }
    }

    /// Adds a pool with the worker `w`.
    mutating func addWorker() {
        register("w")
        edit {
            let pool: JSONValue = ["name": "workers", "role": "worker", "hosts": ["w"]]
            $0.json["spec", "pools"] = .array(($0.json["spec", "pools"]?.arrayValue ?? []) + [pool])
        }
    }

    /// Returns a cluster in the middle of an update that cannot drain `b`: a budget holds the pod `held` there.
    static func draining(timeout: String? = nil) -> TestWorld {
        var world = TestWorld.running()
        if let timeout { world.edit { $0.json["spec", "update"] = ["drainTimeout": .string(timeout)] } }
        world.run("held", on: "b")
        world.hold("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.waitReasons.contains("EvictionRefused") }
        return world
    }

    /// Returns a cluster with the only worker `w`, whose drain for an update a budget holds up.
    static func drainingWorker() -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        world.run("held", on: "w")
        world.hold("held")
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 120) { $0.waitReasons.contains("EvictionRefused") }
        return world
    }

    /// Puts a pod of an application on a host.
    mutating func run(
        _ application: String, on host: String, phase: String = "Running", isReady: Bool = true
    ) {
        var pod = Pod(namespace: "web", name: application)
        pod.labels = ["app": application]
        pod.nodeName = host
        pod.json["status", "phase"] = .string(phase)
        pod.set(Condition("Ready", .init(isReady), reason: "Test"), now: now)
        site.put(pod)
    }

    /// Limits how many pods of an application can be evicted.
    mutating func hold(
        _ application: String, disruptionsAllowed: Int = 0, healthy: Int = 1, policy: String? = nil
    ) {
        var budget = PodDisruptionBudget(namespace: "web", name: application)
        budget.json["spec", "selector"] = ["matchLabels": ["app": .string(application)]]
        budget.json["spec", "unhealthyPodEvictionPolicy"] = policy.map { .string($0) }
        budget.json["status"] = [
            "disruptionsAllowed": JSONValue(disruptionsAllowed), "currentHealthy": JSONValue(healthy),
            "desiredHealthy": 1,
        ]
        site.put(budget)
    }
}
